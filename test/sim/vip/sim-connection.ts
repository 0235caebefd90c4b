import type { ACL } from '../../../client/index.ts';
import { sessionTiming } from '../../../client/session/session-timing.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { ListResult, NodeChange, ReadResult, WriteResult } from '../../../vip/lease/ports.ts';
import type {
  ChangeResult,
  ConnectionLimits,
  NewNode,
  ServerConnection,
} from '../../../vip/lease/server-connection.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';
import type { SimEnsemble } from './sim-ensemble.ts';
import type { SimProcess } from './sim-process.ts';

/** First retransmission timeout of TCP. It doubles with each attempt. */
const RETRANSMIT_MS = 200;
/** Longest pause of the client between two attempts to connect. */
const RECONNECT_MS = 250;

const UNKNOWN = { kind: 'unknown' } as const;
const REFUSED = { kind: 'refused' } as const;

/** The network between an agent and one server. */
export type ServerLink = {
  readonly clock: SimClock;
  readonly random: Random;
  readonly ensemble: SimEnsemble;
  readonly process: SimProcess;
  readonly password: string | null;
  readonly limits: ConnectionLimits;
  /** Time until which no packet passes. */
  readonly cutUntilMs: () => number;
  /** Shortest and longest way to the server or back, in ms. */
  readonly latencyMs: () => readonly [number, number];
  /** Time after which the client closes a connection with a request in flight. */
  readonly requestTimeoutMs: number;
};

type Call = {
  readonly fail: () => void;
  readonly timeout: Timer;
  /** Passes the reply to the agent; null while the server has no reply. */
  deliver: (() => void) | null;
};

/** One TCP connection. Each direction delivers in order. */
type Socket = {
  /** Requests without a reply at the client, oldest first. */
  readonly calls: Set<Call>;
  /** Requests whose reply the server has not sent, oldest first. */
  readonly unanswered: Call[];
  readonly toServer: (() => void)[];
  readonly toClient: (() => void)[];
};

/**
 * A client with a session at one server, as `ClientConnection` behaves: it reconnects by itself,
 * and closes a connection that is silent for two thirds of the session timeout.
 */
export class SimConnection implements ServerConnection {
  readonly #link: ServerLink;
  readonly #onState: (state: 'connected' | 'disconnected') => void;
  #socket: Socket | null = null;
  /** Next step of an attempt to connect, or next check of an open connection. */
  #timer: Timer | null = null;
  #hasSession = false;
  isConnected = false;
  isDialing = false;

  constructor(link: ServerLink, onState: (state: 'connected' | 'disconnected') => void) {
    this.#link = link;
    this.#onState = onState;
    this.#after(0, () => this.#dial());
  }

  probe(onResult: (isAnswered: boolean) => void): void {
    this.#call<boolean>((reply) => reply(true), { onResult, lost: false });
  }

  read(path: string, onResult: (result: ReadResult) => void, onChanged: () => void): void {
    const { ensemble, password } = this.#link;
    const socket = this.#open;
    const notify = (): void => this.#toClient(socket, onChanged);
    const read = (): ReadResult =>
      ensemble.admits(path, password) ? ensemble.read(path, notify) : REFUSED;
    this.#call<ReadResult>(
      (reply) => this.#whenLed(socket, () => ensemble.sync(() => reply(read()))),
      { onResult, lost: UNKNOWN },
    );
  }

  /** The simulation tells agents of those of an earlier release, so that none lists reports. */
  list(_path: string, onResult: (result: ListResult) => void): void {
    this.#call<ListResult>((reply) => reply({ kind: 'missing' }), { onResult, lost: UNKNOWN });
  }

  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    const { ensemble, password } = this.#link;
    const isAdmitted = (): boolean => changes.every(({ path }) => ensemble.admits(path, password));
    this.#transact<WriteResult>(() => (isAdmitted() ? ensemble.write(changes) : REFUSED), onResult);
  }

  create({ path, data, acl }: NewNode, onResult: (result: ChangeResult) => void): void {
    const { ensemble } = this.#link;
    this.#transact<ChangeResult>(() => {
      if (ensemble.versionOf(path) === null && !ensemble.acls.has(path))
        ensemble.acls.set(path, acl);
      return ensemble.create(path, data);
    }, onResult);
  }

  setAcl(_path: string, _acl: readonly ACL[], onResult: (result: ChangeResult) => void): void {
    this.#transact<ChangeResult>(() => ({ kind: 'done' }), onResult);
  }

  close(onClosed: () => void): void {
    if (this.#hasSession) this.#link.ensemble.log(() => {});
    this.#timer?.cancel();
    for (const call of this.#socket?.calls ?? []) call.timeout.cancel();
    this.#socket = null;
    this.isConnected = false;
    this.#link.process.setTimer(0, onClosed);
  }

  get #open(): Socket {
    if (this.#socket === null || !this.isConnected) throw new Error('the agent sends too early');
    return this.#socket;
  }

  get #isCut(): boolean {
    return this.#link.cutUntilMs() > this.#link.clock.monotonicMs();
  }

  #dial(): void {
    const { ensemble, clock, limits, process } = this.#link;
    this.isDialing = this.#isCut;
    if (this.isDialing) {
      // The kernel repeats a SYN after a second.
      this.#after(1000, () => this.#dial());
      return;
    }
    const socket: Socket = { calls: new Set(), unanswered: [], toServer: [], toClient: [] };
    this.#socket = socket;
    const accept = (): void => {
      this.#hasSession = true;
      this.#toClient(socket, () => {
        this.isConnected = true;
        this.#ping(socket, clock.monotonicMs());
        this.#onState('connected');
      });
    };
    const onHandshake = (): void => {
      if (ensemble.downUntilMs > clock.monotonicMs()) this.#reset(socket);
      else if (this.#hasSession) accept();
      else ensemble.log(accept);
    };
    this.#after(limits.handshakeTimeoutMs, () => this.#disconnect(socket));
    process.send(() => this.#pass(socket.toServer, onHandshake));
  }

  /** Closes a connection on which the pings have had no reply for the read timeout. */
  #ping(socket: Socket, heardMs: number): void {
    const { clock, limits } = this.#link;
    const { pingIntervalMs, readTimeoutMs } = sessionTiming({ ...limits, hostCount: 1 });
    this.#after(pingIntervalMs, () => {
      const nowMs = clock.monotonicMs();
      if (!this.#isCut) this.#ping(socket, nowMs);
      else if (nowMs - heardMs < readTimeoutMs - 1) this.#ping(socket, heardMs);
      else this.#disconnect(socket);
    });
  }

  #disconnect(socket: Socket): void {
    if (socket !== this.#socket) return;
    const wasConnected = this.isConnected;
    this.#socket = null;
    this.isConnected = false;
    const delayMs = this.#link.random.between(0, wasConnected ? 20 : RECONNECT_MS);
    this.#after(delayMs, () => this.#dial());
    for (const call of socket.calls) {
      call.timeout.cancel();
      call.fail();
    }
    if (wasConnected) this.#onState('disconnected');
  }

  #transact<T>(apply: () => T, onResult: (result: T | typeof UNKNOWN) => void): void {
    const socket = this.#open;
    this.#call<T | typeof UNKNOWN>(
      (reply) => this.#whenLed(socket, () => this.#link.ensemble.log(() => reply(apply()))),
      { onResult, lost: UNKNOWN },
    );
  }

  #call<T>(
    execute: (reply: (result: T) => void) => void,
    { onResult, lost }: { readonly onResult: (result: T) => void; readonly lost: T },
  ): void {
    const { process, requestTimeoutMs } = this.#link;
    const socket = this.#open;
    const timeout = process.setTimer(requestTimeoutMs, () => this.#disconnect(socket));
    const call: Call = { fail: () => onResult(lost), timeout, deliver: null };
    socket.calls.add(call);
    socket.unanswered.push(call);
    const reply = (result: T): void => {
      call.deliver = () => {
        timeout.cancel();
        socket.calls.delete(call);
        onResult(result);
      };
      this.#sendReplies(socket);
    };
    process.send(() => this.#pass(socket.toServer, () => execute(reply)));
  }

  /** Sends the replies that are ready, in the order of the requests. */
  #sendReplies(socket: Socket): void {
    const { random, ensemble } = this.#link;
    for (let next = socket.unanswered[0]; next?.deliver; next = socket.unanswered[0]) {
      socket.unanswered.shift();
      // Half of the replies are those to probes.
      if (random.chance(ensemble.lossPercent / 2)) this.#reset(socket);
      this.#toClient(socket, next.deliver);
    }
  }

  /** Executes a request now; without a leader, by the next one or never, and without a reply. */
  #whenLed(socket: Socket, run: () => void): void {
    const { clock, ensemble, random } = this.#link;
    const downMs = ensemble.downUntilMs - clock.monotonicMs();
    if (downMs <= 0) {
      run();
      return;
    }
    clock.setTimer(downMs, () => {
      this.#reset(socket);
      if (random.chance(50)) run();
    });
  }

  /** Closes the connection at the server. */
  #reset(socket: Socket): void {
    this.#toClient(socket, () => this.#disconnect(socket));
  }

  #toClient(socket: Socket, run: () => void): void {
    this.#pass(socket.toClient, () =>
      this.#link.process.receive(() => {
        if (socket === this.#socket) run();
      }),
    );
  }

  /** Passes the network. A packet that meets a cut is retransmitted with the backoff of TCP. */
  #pass(direction: (() => void)[], run: () => void): void {
    const { clock, random, latencyMs } = this.#link;
    direction.push(run);
    const transmit = (backoffMs: number): void => {
      if (this.#isCut) clock.setTimer(backoffMs, () => transmit(2 * backoffMs));
      else clock.setTimer(random.between(...latencyMs()), () => direction.shift()?.());
    };
    // Also the packets of a connection that the client has closed may still arrive.
    transmit(RETRANSMIT_MS);
  }

  #after(delayMs: number, run: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#link.process.setTimer(delayMs, run);
  }
}
