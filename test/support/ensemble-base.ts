/**
 * The harness of all ensembles of real processes: ports, `myid`, server lines, starting, waiting
 * for a leader, and stopping. A subclass defines how a member's process runs and is observed.
 * Most tests need only `Ensemble` of `ensemble.ts`.
 */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fourLetterWord } from './four-letter-word.ts';
import { freePort } from './free-port.ts';
import type { Config } from './test-server.ts';

export type Ports = { readonly client: number; readonly quorum: number; readonly election: number };

/** What a member keeps over restarts. */
export type Layout = {
  readonly sid: number;
  readonly dataDir: string;
  readonly host: string;
  readonly ports: Ports;
  /** Value of its `server.N` key. */
  readonly line: string;
};

/** Returns why a wait must continue; null if it is over. */
export type Complain = () => Promise<string | null> | string | null;

/** Creates a data directory with `myid`. By default, the member gets free ports of 127.0.0.1. */
export async function layOut(
  sid: number,
  dataDir: string,
  fixed: Partial<Ports & { readonly host: string }> = {},
): Promise<Layout> {
  await mkdir(dataDir, { recursive: true });
  await writeFile(path.join(dataDir, 'myid'), `${sid}\n`);
  const { host = '127.0.0.1', client = await freePort() } = fixed;
  const { quorum = await freePort(), election = await freePort() } = fixed;
  const line = `${host}:${quorum}:${election}`;
  return { sid, dataDir, host, ports: { client, quorum, election }, line };
}

/** Returns the `server.N` keys of zoo.cfg. */
export function serverLines(members: readonly Pick<Layout, 'sid' | 'line'>[]): Config {
  return Object.fromEntries(members.map(({ sid, line }) => [`server.${sid}`, line]));
}

/** A server of an ensemble. */
export abstract class BaseMember<L extends Layout = Layout> {
  readonly sid: number;
  readonly dataDir: string;
  readonly ports: L['ports'];
  /** Lines of zoo.cfg that only this member has. */
  config: Config = {};
  readonly #layout: Layout;

  constructor(layout: L) {
    this.#layout = layout;
    this.sid = layout.sid;
    this.dataDir = layout.dataDir;
    this.ports = layout.ports;
  }

  abstract get isRunning(): boolean;
  abstract start(config: Config): Promise<unknown>;
  /** Sends SIGTERM if the process runs, and resolves when it has ended. */
  abstract stop(): Promise<void>;
  /** The same with SIGKILL. */
  abstract kill(): Promise<void>;

  /** Client address, as `host:port`. */
  get address(): string {
    return `${this.#layout.host}:${this.ports.client}`;
  }

  get line(): string {
    return this.#layout.line;
  }

  /** State as text, for messages. */
  get state(): string {
    return this.isRunning ? 'running' : 'stopped';
  }

  /** Resolves with the mode, such as `leader`; null if the member does not serve. */
  async probeMode(): Promise<string | null> {
    const reply = await fourLetterWord(this.ports.client, 'srvr').catch(() => '');
    return /^Mode: (.+)$/m.exec(reply)?.[1] ?? null;
  }
}

export abstract class BaseEnsemble<M extends BaseMember> {
  readonly all: readonly M[];
  readonly #config: Config;

  /** @param config lines of every zoo.cfg */
  protected constructor(all: readonly M[], config: Config) {
    this.all = all;
    this.#config = config;
  }

  /** Resolves when `complain` returns null. Rejects with its complaint if that takes too long. */
  protected abstract wait(complain: Complain): Promise<void>;

  member(sid: number): M {
    return this.all.find((it) => it.sid === sid) ?? assert.fail(`there is no server ${sid}`);
  }

  get running(): readonly M[] {
    return this.all.filter(({ isRunning }) => isRunning);
  }

  /** Connect string with all servers. */
  get connectString(): string {
    return this.all.map(({ address }) => address).join();
  }

  /** The ports on which the members listen for each other. */
  get peerPorts(): readonly number[] {
    return this.all.flatMap(({ ports }) => [ports.quorum, ports.election]);
  }

  /** Returns the settings of a member whose zoo.cfg lists `servers`; by default, all. */
  configOf(sid: number, servers?: readonly number[]): Config {
    return { ...this.#config, ...this.member(sid).config, ...serverLines(this.#select(servers)) };
  }

  /**
   * Starts members concurrently. Among voters with the same history, the one with the largest sid
   * becomes leader if it runs when a quorum is reached. To choose the leader, first start it with
   * only enough other voters for a quorum, and start the rest later.
   */
  async startAll(sids?: readonly number[]): Promise<void> {
    await Promise.all(this.#select(sids).map((it) => it.start(this.configOf(it.sid))));
  }

  /** Stops all running members. */
  async endAll(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    await Promise.all(this.running.map((it) => (signal === 'SIGKILL' ? it.kill() : it.stop())));
  }

  /** Resolves with the leader when there is exactly one. */
  leader(): Promise<M> {
    return this.#untilLeader(() => true);
  }

  /** Resolves when one member leads and all others follow it. Rejects if one does not run. */
  async whenWhole(): Promise<{ readonly leader: M; readonly others: readonly M[] }> {
    const leader = await this.#untilLeader((modes) => {
      for (const it of this.all) assert(it.isRunning, `server ${it.sid} has ended: ${it.state}`);
      return modes.filter((mode) => mode === 'follower').length === modes.length - 1;
    });
    return { leader, others: this.all.filter((it) => it !== leader) };
  }

  async #untilLeader(isEnough: (modes: readonly (string | null)[]) => boolean): Promise<M> {
    let leaders: readonly M[] = [];
    await this.wait(async () => {
      const modes = await Promise.all(this.all.map((it) => (it.isRunning ? it.probeMode() : null)));
      leaders = this.all.filter((_, at) => modes[at] === 'leader');
      if (isEnough(modes) && leaders.length === 1) return null;
      const texts = this.all.map(({ sid }, at) => `${sid}: ${modes[at] ?? 'none'}`);
      return `the modes are ${texts.join(', ')}`;
    });
    return leaders[0]!;
  }

  #select(sids?: readonly number[]): readonly M[] {
    return sids?.map((sid) => this.member(sid)) ?? this.all;
  }
}
