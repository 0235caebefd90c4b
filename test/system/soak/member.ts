import { spawn } from 'node:child_process';
import {
  closeSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { ChildHandle } from '../../support/child-handle.ts';
import { BaseMember, type Layout } from '../../support/ensemble-base.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { type Config, zooCfgOf } from '../../support/test-server.ts';
import { Violation } from './checks/violation.ts';
import { PASSES_FILE } from './programs.ts';

/** The parent of the data directory gets zoo.cfg and `server.log`. */
export type SecureLayout = Layout & { readonly ports: { readonly secure: number } };

export type Wrap = (
  sid: number,
  program: string,
  args: readonly string[],
) => readonly [program: string, args: readonly string[]];

export type MemberOptions = {
  /** Arguments of Node.js, up to the main file. */
  readonly program: readonly string[];
  /** Returns the command that starts a member, for instance in a cgroup. */
  readonly wrap?: Wrap | undefined;
  /** Errors in the log that are no failure. */
  readonly expectedErrors: readonly RegExp[];
  readonly onViolation: (violation: Violation) => void;
};

export type OpenFiles = {
  readonly all: number;
  /** Sockets other than those between the members. */
  readonly sockets: number;
};

/** Several times the server's own limit for a stop. */
const STOP_LIMIT_MS = 60_000;
const MINUTE_MS = 60_000;
const SAMPLE_MS = 2000;

/**
 * A server of the busy ensemble. Unlike other servers of tests, it is watched all the time: each
 * line of its log, its memory, and its end.
 */
export class Member extends BaseMember<SecureLayout> {
  readonly logFile: string;
  /** The least resident memory in each minute of the present process, in bytes. */
  memoryByMinute: number[] = [];
  readonly #options: MemberOptions;
  readonly #folder: string;
  #child: ChildHandle | null = null;

  constructor(layout: SecureLayout, options: MemberOptions) {
    super(layout);
    const { dataDir, ports } = layout;
    this.config = { dataDir, clientPort: `${ports.client}`, secureClientPort: `${ports.secure}` };
    this.#options = options;
    this.#folder = path.dirname(dataDir);
    this.logFile = path.join(this.#folder, 'server.log');
  }

  get isRunning(): boolean {
    return this.#child !== null;
  }

  get pid(): number {
    if (this.#child === null) throw new Error(`server ${this.sid} does not run`);
    return this.#child.pid;
  }

  /** The most resident memory that the present process has had, in bytes. */
  get peakBytes(): number {
    const status = readFileSync(`/proc/${this.pid}/status`, 'latin1');
    return Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1]) * 1024;
  }

  /** Passes of constant compaction, in all its processes. */
  get passCount(): number {
    const file = path.join(this.#folder, PASSES_FILE);
    return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  }

  /** Starts the process, unless it runs. */
  async start(config: Config): Promise<void> {
    if (this.#child !== null) return;
    writeFileSync(path.join(this.#folder, 'zoo.cfg'), zooCfgOf(config));
    const { program, wrap } = this.#options;
    const plain = [process.execPath, [...program, 'server', 'zoo.cfg']] as const;
    const [command, args] = wrap?.(this.sid, ...plain) ?? plain;
    const spawned = spawn(command, args, { cwd: this.#folder, stdio: ['ignore', 'pipe', 'pipe'] });
    const child = new ChildHandle(spawned);
    this.#child = child;
    const log = openSync(this.logFile, 'a');
    spawned.on('close', () => closeSync(log));
    for (const input of [spawned.stdout, spawned.stderr]) {
      input.on('data', (text: string) => writeSync(log, text));
      createInterface({ input }).on('line', (line) => this.#checkLine(line));
    }
    const startedMs = performance.now();
    this.memoryByMinute = [];
    const sampler = setInterval(() => {
      if (child.ended) return;
      const minute = Math.floor((performance.now() - startedMs) / MINUTE_MS);
      const at = Math.min(minute, this.memoryByMinute.length);
      this.memoryByMinute[at] = Math.min(this.memoryByMinute[at] ?? Infinity, memoryOf(child.pid));
    }, SAMPLE_MS).unref();
    spawned.on('exit', () => {
      clearInterval(sampler);
      if (this.#child !== child) return;
      this.#child = null;
      this.#fail(new Violation('Process', `it has ended by itself, with ${child.exitText}`));
    });
  }

  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    await child?.kill('SIGKILL');
  }

  /** Suspends the process by SIGSTOP for a time. */
  freeze(ms: number): Promise<void> {
    return this.freezeDuring(() => delay(ms));
  }

  async freezeDuring(work: () => Promise<void>): Promise<void> {
    const child = this.#child;
    await child?.kill('SIGSTOP');
    await work();
    await child?.kill('SIGCONT');
  }

  /** Sends SIGTERM. The process must end with the exit code 0. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child === null) return;
    this.#child = null;
    const force = setTimeout(() => void child.kill('SIGKILL'), STOP_LIMIT_MS);
    await child.kill('SIGTERM');
    clearTimeout(force);
    if (child.exitText === 'exit code 0') return;
    const what =
      child.exitText === 'SIGKILL'
        ? `still ran ${STOP_LIMIT_MS / 1000} s after SIGTERM`
        : `has ended with ${child.exitText} after SIGTERM`;
    throw new Violation('Stop', `server ${this.sid} ${what}`);
  }

  /** Returns the values of `mntr`; none if the member does not serve. */
  async figures(): Promise<ReadonlyMap<string, string>> {
    const text = await fourLetterWord(this.ports.client, 'mntr').catch(() => '');
    return new Map([...text.matchAll(/^(\S+)\t(.*)$/gm)].map(([, key, value]) => [key!, value!]));
  }

  /** @param peerPorts the quorum and election ports of all members */
  openFiles(peerPorts: readonly number[]): OpenFiles {
    const folder = `/proc/${this.pid}`;
    const peerSockets = new Set<string>();
    for (const line of readFileSync(`${folder}/net/tcp`, 'latin1').split('\n')) {
      const [, local = '', remote = '', , , , , , , inode] = line.trim().split(/\s+/);
      const ports = [local, remote].map((address) => Number.parseInt(address.slice(9), 16));
      if (ports.some((port) => peerPorts.includes(port))) peerSockets.add(`socket:[${inode}]`);
    }
    const files = readdirSync(`${folder}/fd`).flatMap((fd) => {
      try {
        return [readlinkSync(`${folder}/fd/${fd}`)];
      } catch {
        // It was closed meanwhile.
        return [];
      }
    });
    const sockets = files.filter((file) => file.startsWith('socket:') && !peerSockets.has(file));
    return { all: files.length, sockets: sockets.length };
  }

  #checkLine(line: string): void {
    const isRoutine = /^\{.*"level":"(trace|debug|info|warn)"/.test(line);
    if (isRoutine || this.#options.expectedErrors.some((pattern) => pattern.test(line))) return;
    this.#fail(new Violation('Log', `it has logged ${line}`));
  }

  #fail({ check, message }: Violation): void {
    this.#options.onViolation(new Violation(check, `server ${this.sid}: ${message}`));
  }
}

/** Resident memory without mapped files, which grow with the checkpoints that were read. */
function memoryOf(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1');
  return Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1] ?? Infinity) * 1024;
}
