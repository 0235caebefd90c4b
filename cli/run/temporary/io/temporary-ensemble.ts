import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import timers from 'node:timers';
import { fileURLToPath } from 'node:url';
import { siblingModule } from '../../../../lib/io/sibling-module.ts';
import type { ServerState } from '../../../../server/server-state.ts';
import { DIRECTORY_MODE, FILE_MODE } from '../../../../storage/io/file-access.ts';
import { CommandError } from '../../../command/exit.ts';
import type { StateMessage } from '../../server/io/state-listener.ts';
import { SWEEP_REFUSED } from '../sweep-refused.ts';
import {
  type ServerPorts,
  type TemporaryLayout,
  type TemporaryServer,
  temporaryLayout,
} from '../temporary-layout.ts';
import { ReservedPorts } from './reserved-ports.ts';

export type TemporaryOptions = {
  /** Number of members; null for a standalone server. */
  readonly memberCount: number | null;
  /** First client port. Free ports are used if it is null, or if one of the range is in use. */
  readonly firstPort: number | null;
  /** Arguments of Node.js that run `okapi`: its options, and the entry file. */
  readonly program: readonly string[];
  /** Options of `okapi server` for each member, such as `-Dkey=value`. */
  readonly serverOptions: readonly string[];
  /** Values of `zoo.cfg` by key, which replace the defaults. */
  readonly settings?: ReadonlyMap<string, string>;
  /** Environment of the processes; by default that of this process. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Receives each change of a member until the ensemble is removed. */
  readonly onChange?: (id: number, state: MemberState) => void;
  /** Ends the wait of `start`. */
  readonly signal?: AbortSignal;
};

/** `cause` is as in `signal SIGKILL` or `exit code 2`. */
export type MemberState = ServerState | { readonly kind: 'ended'; readonly cause: string };

/** Limit for a start or an election, which take less than a second on an idle machine. */
const WAIT_TIMEOUT_MS = 120_000;
const REASON_LINES = 3;
/** A test may replace the timers later. */
const { setTimeout, clearTimeout } = timers;

/**
 * Servers in processes of their own, on the loopback interface and in a private directory. It
 * prints nothing, and keeps this process running only while a method waits. If this process ends in
 * any way, `sweeper-process.ts` removes all of it.
 */
export class TemporaryEnsemble {
  readonly layout: TemporaryLayout;
  readonly #options: TemporaryOptions;
  readonly #ports: ReservedPorts;
  readonly #sweeper: ChildProcess;
  readonly #swept: Promise<unknown>;
  readonly #running = new Map<number, { child: ChildProcess; ended: Promise<unknown> }>();
  readonly #states = new Map<number, MemberState>();
  readonly #waiters = new Set<() => void>();
  #isRemoved = false;

  private constructor(layout: TemporaryLayout, options: TemporaryOptions, ports: ReservedPorts) {
    this.layout = layout;
    this.#options = options;
    this.#ports = ports;
    const sweeper = fileURLToPath(siblingModule('./sweeper-process', import.meta.url));
    this.#sweeper = spawn(process.execPath, [sweeper, layout.directory], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
      env: options.environment,
    });
    this.#sweeper.unref();
    (this.#sweeper.stdin as Socket | null)?.unref();
    // If it has been killed, `remove` does its work.
    this.#sweeper.stdin?.on('error', () => {});
    this.#swept = endOf(this.#sweeper);
  }

  /**
   * Starts the members, and resolves when all serve. After a failure nothing remains.
   *
   * @throws CommandError; the reason of `signal`
   */
  static async start(options: TemporaryOptions): Promise<TemporaryEnsemble> {
    const reserved = new ReservedPorts();
    let ensemble: TemporaryEnsemble | null = null;
    try {
      const ports = await choosePorts(options, reserved);
      const password = randomBytes(16).toString('hex');
      const layout = temporaryLayout(makeDirectory(), ports, password, options.settings);
      ensemble = new TemporaryEnsemble(layout, options, reserved);
      for (const [file, text] of layout.files) {
        mkdirSync(path.dirname(file), { recursive: true, mode: DIRECTORY_MODE });
        writeFileSync(file, text, { mode: 0o600 });
      }
      for (const member of layout.members) ensemble.#spawn(member);
      await ensemble.untilServing(layout.members.map(({ id }) => id));
      return ensemble;
    } catch (error) {
      await ensemble?.remove();
      reserved.release();
      throw error;
    }
  }

  /** Returns the process of a member; null if it has ended. */
  pidOf(id: number): number | null {
    return this.#running.get(id)?.child.pid ?? null;
  }

  /** Returns the last state of a member; null before its first. */
  stateOf(id: number): MemberState | null {
    return this.#states.get(id) ?? null;
  }

  /** Kills a member, and resolves when its process has ended. Its data remains. */
  async kill(id: number): Promise<void> {
    const running = this.#running.get(id);
    running?.child.ref();
    running?.child.kill('SIGKILL');
    await running?.ended;
  }

  /** Starts a member on its data, unless it runs. */
  revive(id: number): void {
    assert(!this.#isRemoved, 'a removed ensemble starts no process');
    if (!this.#running.has(id)) this.#spawn(this.layout.members[id - 1]!);
  }

  /**
   * Resolves when each of these members serves, or is in a state that `isEnough` accepts.
   *
   * @throws CommandError if one ends, or takes too long; the reason of the option `signal`
   */
  async untilServing(
    ids: readonly number[],
    isEnough: (state: MemberState | null) => boolean = () => false,
  ): Promise<void> {
    const waiting = (): readonly number[] =>
      ids.filter((id) => this.stateOf(id)?.kind !== 'serving' && !isEnough(this.stateOf(id)));
    const ended = (): number | undefined => ids.find((id) => this.stateOf(id)?.kind === 'ended');
    await this.until(() => waiting().length === 0 || ended() !== undefined);
    const failed = ended() ?? waiting()[0];
    if (failed !== undefined) throw this.#failure(this.layout.members[failed - 1]!);
  }

  /**
   * Resolves when a condition on the states of the members holds, when the ensemble is removed, or
   * after two minutes.
   *
   * @throws the reason of the option `signal`
   */
  async until(condition: () => boolean): Promise<void> {
    const { signal } = this.#options;
    let check = (): void => {};
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      check = () => {
        if (this.#isRemoved || signal?.aborted || condition()) resolve();
      };
      timer = setTimeout(resolve, WAIT_TIMEOUT_MS);
      this.#waiters.add(check);
      signal?.addEventListener('abort', check);
      check();
    });
    clearTimeout(timer);
    this.#waiters.delete(check);
    signal?.removeEventListener('abort', check);
    signal?.throwIfAborted();
  }

  /**
   * Kills all servers that use the directory, also those that others have started, and deletes it.
   *
   * @throws CommandError if such a server may be left
   */
  async remove(): Promise<void> {
    this.#isRemoved = true;
    await Promise.all([...this.#running.keys()].map((id) => this.kill(id)));
    for (const check of this.#waiters) check();
    this.#sweeper.ref();
    this.#sweeper.stdin?.end();
    await this.#swept;
    this.#ports.release();
    if (this.#sweeper.exitCode === SWEEP_REFUSED) {
      throw new CommandError(
        `cannot remove ${this.layout.directory}: a server that cannot be identified or ended may use it; stop that server, and remove the directory`,
      );
    }
    rmSync(this.layout.directory, { recursive: true, force: true });
  }

  /**
   * Kills the members and deletes the directory, for a process that is exiting. The sweeper alone
   * would finish after the exit. Servers that others have started are not found after this.
   */
  removeAtExit(): void {
    if (this.#sweeper.exitCode === SWEEP_REFUSED) return;
    for (const { child } of this.#running.values()) child.kill('SIGKILL');
    try {
      rmSync(this.layout.directory, { recursive: true, force: true });
    } catch {
      // A server has created a file meanwhile, which the sweeper removes.
    }
  }

  #spawn({ id, configFile, logFile }: TemporaryServer): void {
    assert(!this.#running.has(id), 'a member has one process');
    const { program, serverOptions, environment = process.env } = this.#options;
    const log = openSync(logFile, 'a', FILE_MODE);
    // In a session of its own, Ctrl-C does not reach it, and its end is never reported as a fault.
    const child = spawn(process.execPath, [...program, 'server', ...serverOptions, configFile], {
      detached: true,
      stdio: ['ignore', log, log, 'ipc'],
      env: { ...environment, NOTIFY_SOCKET: '' },
    });
    closeSync(log);
    child.unref();
    this.#states.delete(id);
    child.on('message', (message) => {
      if (this.#running.get(id)?.child !== child) return;
      this.#change(id, (message as StateMessage).okapiState);
    });
    child.channel?.unref();
    const ended = endOf(child).then((cause) => {
      this.#running.delete(id);
      this.#tellSweeper();
      this.#change(id, { kind: 'ended', cause });
    });
    this.#running.set(id, { child, ended });
    this.#tellSweeper();
  }

  #tellSweeper(): void {
    const pids = [...this.#running.values()].flatMap(({ child }) => child.pid ?? []);
    this.#sweeper.stdin?.write(`${pids.join(' ')}\n`);
  }

  #change(id: number, state: MemberState): void {
    this.#states.set(id, state);
    if (this.#isRemoved) return;
    this.#options.onChange?.(id, state);
    for (const check of this.#waiters) check();
  }

  /** The log is about to be deleted, so the error has the sentence with which the server ended. */
  #failure({ id, logFile }: TemporaryServer): CommandError {
    const state = this.stateOf(id);
    const what =
      state?.kind === 'ended'
        ? `has ended with ${state.cause}`
        : `does not serve after ${WAIT_TIMEOUT_MS / 1000} s`;
    const log = existsSync(logFile) ? readFileSync(logFile, 'utf8').trim() : '';
    const reason =
      /^okapi: ([\s\S]*)$/m.exec(log)?.[1] ?? log.split('\n').slice(-REASON_LINES).join('\n');
    return new CommandError(`cannot start: server ${id} ${what}${reason && `: ${reason}`}`);
  }
}

/** Resolves with the cause when a process has ended, or could not be started. */
function endOf(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.on('error', ({ message }) => resolve(message));
    child.on('exit', (code, signal) => resolve(signal ? `signal ${signal}` : `exit code ${code}`));
  });
}

/** Returns a new directory that only this user can enter. @throws CommandError */
function makeDirectory(): string {
  try {
    return mkdtempSync(path.resolve(tmpdir(), 'okapi-'));
  } catch (error) {
    throw new CommandError(
      `cannot create a directory in ${tmpdir()}: ${(error as NodeJS.ErrnoException).code}; set TMPDIR to a writable directory`,
    );
  }
}

/** Returns the ports of the members and of the spare server, or those of a standalone server. */
async function choosePorts(
  { memberCount, firstPort }: TemporaryOptions,
  reserved: ReservedPorts,
): Promise<readonly ServerPorts[]> {
  const wanted = firstPort === null ? null : await reserved.range(firstPort, memberCount ?? 1);
  const clients = [...(wanted ?? (await reserved.anyRange(memberCount ?? 1)))];
  if (memberCount !== null) {
    const spare = (await reserved.range(clients.at(-1)! + 1, 1)) ?? (await reserved.anyRange(1));
    clients.push(...spare);
  }
  const ports: ServerPorts[] = [];
  for (const client of clients) {
    const [quorum = 0, election = 0] = await reserved.anyRange(2);
    ports.push({ client, quorum, election });
  }
  return ports;
}
