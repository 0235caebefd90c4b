import { spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { apacheMemberCommand } from '../../support/apache-server.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';

export type MemberPlace = {
  readonly id: number;
  readonly dataDir: string;
  /** Lines of zoo.cfg, including the ensemble. */
  readonly config: Readonly<Record<string, string>>;
  /** Whether later starts use the zoo.cfg that the server has changed. Default false. */
  readonly keepsConfigFile?: boolean;
  /** Whether this is a server of Apache ZooKeeper. Default false. */
  readonly isApache?: boolean;
  /** The command that runs a program on the member's machine. */
  readonly commandFor: (program: string, args: readonly string[]) => readonly string[];
};

/** Mode of a member according to its log. Null while it has no quorum or does not run. */
export type MemberMode = 'leader' | 'follower' | 'observer' | 'witness' | null;

type MemberEvents = { mode: [] };

/**
 * A server of an ensemble, as a process on its own machine. It can be killed and started
 * repeatedly.
 */
export class Member extends EventEmitter<MemberEvents> {
  readonly #place: MemberPlace;
  #child: ChildHandle | null = null;
  #mode: MemberMode = null;
  #isPaused = false;
  #hasStarted = false;
  /** Logs of earlier processes. */
  readonly #logs: string[] = [];

  constructor(place: MemberPlace) {
    super();
    this.#place = place;
  }

  get id(): number {
    return this.#place.id;
  }

  get isApache(): boolean {
    return this.#place.isApache === true;
  }

  get mode(): MemberMode {
    return this.#mode;
  }

  get isRunning(): boolean {
    return this.#child !== null && !this.#child.ended;
  }

  /** State as text, for the output of a test. */
  get state(): string {
    if (this.isRunning) return this.#mode ?? 'looks for a leader';
    return this.#child?.exitText ?? 'killed';
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** The log of all its processes. */
  get log(): string {
    return [...this.#logs, this.#child?.log ?? ''].join('\n--- started again ---\n');
  }

  /** Starts the process. `mode` changes later. */
  async start(): Promise<void> {
    const { dataDir, config, id, commandFor } = this.#place;
    await mkdir(dataDir, { recursive: true });
    await writeFile(path.join(dataDir, 'myid'), `${id}\n`);
    const configFile = path.join(dataDir, 'zoo.cfg');
    if (!(this.#place.keepsConfigFile === true && this.#hasStarted)) {
      const lines = Object.entries({ dataDir, ...config }).map(
        ([key, value]) => `${key}=${value}\n`,
      );
      await writeFile(configFile, lines.join(''));
    }
    this.#hasStarted = true;
    const [command = '', ...options] = this.isApache
      ? apacheMemberCommand(configFile)
      : [process.execPath, OKAPI_MAIN, 'server', configFile];
    const [program = '', ...args] = commandFor(command, options);
    const spawned = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    const child = new ChildHandle(spawned);
    this.#child = child;
    this.#isPaused = false;
    createInterface({ input: spawned.stdout }).on('line', (line) => {
      if (this.#child === child && !child.ended) this.#onLine(line);
    });
    spawned.on('exit', () => {
      if (this.#child === child || this.#child === null) this.#setMode(null);
    });
  }

  /** Resolves when the process has ended. */
  async kill(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    await child.kill('SIGKILL');
    this.#logs.push(child.log);
    this.#child = null;
  }

  /** Pauses the process. All its connections stay open. */
  async pause(): Promise<void> {
    this.#isPaused = true;
    await this.#child?.kill('SIGSTOP');
  }

  async resume(): Promise<void> {
    this.#isPaused = false;
    await this.#child?.kill('SIGCONT');
  }

  async stop(): Promise<void> {
    await this.#child?.end();
  }

  /**
   * Resolves when the member serves clients. Rejects if its process ends before, or if `signal` is
   * aborted.
   */
  async whenServing(signal: AbortSignal): Promise<void> {
    while (this.#mode === null) {
      if (!this.isRunning) throw new Error(`server ${this.id} has ended: ${this.state}`);
      await this.whenMode(signal);
    }
  }

  /** Resolves when `mode` changes, also because the process ends. */
  async whenMode(signal: AbortSignal): Promise<void> {
    await once(this, 'mode', { signal });
  }

  #onLine(line: string): void {
    if (/"msg":"(serving clients|voting without data)"/.test(line)) {
      this.#setMode((JSON.parse(line) as { readonly mode: MemberMode }).mode);
    } else if (line.includes('"msg":"looking for a leader again"')) {
      this.#setMode(null);
    } else if (this.isApache) {
      this.#onApacheLine(line);
    }
  }

  #onApacheLine(line: string): void {
    const [, state] = /QuorumPeer (LOOKING|Peer state changed: \w+ - broadcast)$/.exec(line) ?? [];
    if (state === undefined) return;
    if (state === 'LOOKING') this.#setMode(null);
    else this.#setMode(state.includes('leading') ? 'leader' : 'follower');
  }

  #setMode(mode: MemberMode): void {
    this.#mode = mode;
    this.emit('mode');
  }
}
