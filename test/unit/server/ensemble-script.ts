import assert from 'node:assert/strict';
import { toServerId } from '../../../election/membership/server-id.ts';
import type { Link } from '../../../election/ports.ts';
import type { ConnectResponse } from '../../../protocol/client-codec.ts';
import { Ensemble, type EnsembleOptions, QUIET_ENSEMBLE } from '../../sim/ensemble/ensemble.ts';
import { hostName, type MemberObserver } from '../../sim/ensemble/sim-member.ts';
import { CLIENT_PORT } from '../../sim/ensemble/sim-process.ts';
import { World } from '../../sim/ensemble/world.ts';
import { type Received, ReceivedFrames, type Reply } from '../../sim/network-client.ts';
import {
  type HandshakeOptions,
  handshakeFrame,
  requestFrame,
  type SentOperation,
} from '../../support/frames.ts';
import { Random } from '../../support/random.ts';

/** Upper limit in ms of the time that an election or a reply takes without faults. */
const PATIENCE_MS = 60_000;

type OnRecovered = MemberObserver['onRecovered'];

/** Runs a whole ensemble in this process and in virtual time, with clients that a test controls. */
export class EnsembleScript {
  readonly ensemble: Ensemble;
  readonly #world: World;
  #clientCount = 0;

  private constructor(options: EnsembleOptions, seed: number, onRecovered: OnRecovered) {
    this.#world = new World(new Random(seed));
    const observer = { onRecovered, onTurn: () => {}, onEnded: () => {} };
    this.ensemble = new Ensemble(options, this.#world, observer);
  }

  /** Creates the machines without starting a server. */
  static make(
    options: Partial<EnsembleOptions> = {},
    seed = 1,
    onRecovered: OnRecovered = () => {},
  ): EnsembleScript {
    return new EnsembleScript({ ...QUIET_ENSEMBLE, ...options }, seed, onRecovered);
  }

  /** Starts all servers, and waits until all of them serve. */
  static async start(options: Partial<EnsembleOptions> = {}, seed = 1): Promise<EnsembleScript> {
    const script = EnsembleScript.make(options, seed);
    script.ensemble.start();
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
    return script;
  }

  /** Virtual time in ms since the machines were created. */
  get nowMs(): number {
    return this.#world.nowMs;
  }

  /** The clock of the network and of clients. */
  get clock(): World['clock'] {
    return this.#world.clock;
  }

  /** The last events, with the logs of the servers. */
  get narrative(): readonly string[] {
    return this.#world.narrative.lines;
  }

  get sids(): readonly number[] {
    return this.ensemble.members.map(({ sid }) => sid);
  }

  /** Returns the `Mode:` of srvr. Null while the server does not serve. */
  modeOf(sid: number): string | null {
    return this.ensemble.member(sid).peer?.mode ?? null;
  }

  /** Returns the id of the first server in a mode. */
  inMode(mode: string): number {
    const sid = this.sids.find((each) => this.modeOf(each) === mode);
    assert(sid !== undefined, `there is no ${mode}`);
    return sid;
  }

  run(ms: number): Promise<void> {
    return this.#world.run(ms);
  }

  async until(isSo: () => boolean): Promise<void> {
    if (await this.#world.runUntil(isSo, PATIENCE_MS)) return;
    assert.fail(`it does not come to that:\n${this.#world.narrative.lines.join('\n')}`);
  }

  /** Connects a client to a server without a handshake. */
  client(sid: number): ScriptClient {
    this.#clientCount += 1;
    const host = this.ensemble.network.startHost(`client-${this.#clientCount}`);
    return new ScriptClient(this, (events) =>
      host.dial({ host: hostName(toServerId(sid)), port: CLIENT_PORT }, PATIENCE_MS, events),
    );
  }

  /** Connects a client with a new session. */
  async session(sid: number, options: HandshakeOptions = {}): Promise<ScriptClient> {
    const client = this.client(sid);
    const response = await client.handshake(options);
    assert(response !== null && response.timeOut > 0, 'no session was opened');
    return client;
  }
}

type Dial = (events: {
  onOpen(): void;
  onData(chunk: Buffer): void;
  onClosed(reason: string): void;
}) => Link;

/** Credentials that resume the session on another connection. */
export type Credentials = {
  readonly sessionId: ConnectResponse['sessionId'];
  readonly passwd: Buffer;
};

/** One connection of a client, at the level of frames. */
export class ScriptClient {
  readonly #script: EnsembleScript;
  readonly #link: Link;
  readonly #frames = new ReceivedFrames();
  /** Received packets that no caller has taken yet. */
  readonly received: Received[] = [];
  #isClosed = false;
  #isOpen = false;
  #xid = 0;
  #text = '';
  #credentials: Credentials | null = null;

  constructor(script: EnsembleScript, dial: Dial) {
    this.#script = script;
    this.#link = dial({
      onOpen: () => {
        this.#isOpen = true;
      },
      onData: (chunk) => {
        this.#text += chunk.toString('latin1');
        this.received.push(...this.#frames.push(chunk));
      },
      onClosed: () => {
        this.#isClosed = true;
      },
    });
  }

  /** Whether the server has closed the connection. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  get credentials(): Credentials {
    assert(this.#credentials !== null, 'there is no session');
    return this.#credentials;
  }

  /** Sends a ConnectRequest and returns the response. Null if the server closes the connection. */
  async handshake(options: HandshakeOptions = {}): Promise<ConnectResponse | null> {
    await this.#script.until(() => this.#isOpen || this.#isClosed);
    this.sendHandshake(options);
    const frame = await this.#next(({ kind }) => kind === 'connected');
    if (frame?.kind !== 'connected') return null;
    const { response } = frame;
    if (response.timeOut > 0) {
      const passwd = Buffer.from(response.passwd ?? []);
      this.#credentials = { sessionId: response.sessionId, passwd };
    }
    return response;
  }

  /** Sends a ConnectRequest on an open connection, without waiting for the response. */
  sendHandshake(options: HandshakeOptions): void {
    this.#link.write(handshakeFrame(options));
  }

  /** Returns the answer to a four-letter word, which is sent instead of a handshake. */
  async word(word: string): Promise<string> {
    await this.#script.until(() => this.#isOpen);
    this.#link.write(Buffer.from(word));
    await this.#script.until(() => this.#isClosed);
    return this.#text;
  }

  /** Sends a request without waiting for the reply. */
  send(operation: SentOperation): number {
    this.#xid += 1;
    this.#link.write(requestFrame(operation, this.#xid));
    return this.#xid;
  }

  /** Sends requests in one write. */
  sendTogether(operations: readonly SentOperation[]): void {
    this.#link.write(Buffer.concat(operations.map((it) => requestFrame(it, ++this.#xid))));
  }

  /** Sends a request and returns its reply. Null if the server closes the connection. */
  async ask(operation: SentOperation): Promise<Reply | null> {
    const xid = this.send(operation);
    const frame = await this.#next((each) => each.kind === 'reply' && each.xid === xid);
    return frame?.kind === 'reply' ? frame : null;
  }

  /** Returns the error code of the reply to a request. Null if the server closes the connection. */
  async errorOf(operation: SentOperation): Promise<number | null> {
    return (await this.ask(operation))?.err ?? null;
  }

  /** Disconnects the client without closeSession. */
  disconnect(): void {
    this.#link.destroy();
  }

  async #next(isWanted: (frame: Received) => boolean): Promise<Received | null> {
    await this.#script.until(() => this.#isClosed || this.received.some(isWanted));
    const index = this.received.findIndex(isWanted);
    return index < 0 ? null : this.received.splice(index, 1)[0]!;
  }
}
