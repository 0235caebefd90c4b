import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { fileURLToPath } from 'node:url';
import { LOSS_EXPLANATIONS, LockLostError } from '../../../../client/recipes/locks/held.ts';
import { siblingModule } from '../../../../lib/io/sibling-module.ts';
import { CommandError } from '../../../command/exit.ts';
import {
  closeAndName,
  describeProcess,
  FAMILY_FD,
  isInForeground,
  POLL_MS,
  ProcessTree,
  whyNotListable,
} from './process-tree.ts';

/** The lock, as far as the program's end depends on it. */
export type LockLease = {
  /** Aborts when the lock is lost. */
  readonly signal: AbortSignal;
  /** Returns the time that is left. The session outlasts it by a margin for late timers. */
  remainingMs(): number;
};

export type ProgramOptions = {
  /** The program and its arguments. */
  readonly command: readonly string[];
  /** Added to its environment. */
  readonly variables: Readonly<Record<string, string>>;
  readonly lease: LockLease;
  /** Time from SIGTERM to SIGKILL when the lease runs out; less than a healthy lease has left. */
  readonly graceMs: number;
  /** Whether the run lasts until all processes that the program has started have ended. */
  readonly awaitsDescendants: boolean;
  /**
   * Called when these outlast the program for a while, with those that can be seen, and with the
   * error if they cannot be listed.
   */
  readonly onWaiting: (processes: readonly string[], failure: Error | null) => void;
  /** Called before the program is ended because of the lock. */
  readonly onLost: (reason: string) => void;
};

export type ProgramEnd =
  /** `code` is 128 plus the number of a signal that has ended the program. */
  | { readonly kind: 'exited'; readonly code: number }
  | { readonly kind: 'notStarted'; readonly error: NodeJS.ErrnoException }
  /** The program was ended because it could no longer be supervised. */
  | { readonly kind: 'unsupervised'; readonly error: Error }
  | { readonly kind: 'lost' };

/** Longest interval at which the lease is read, and its renewals are passed to the guard. */
const CHECK_MS = 100;
/** Limit of the grace if the lock can have a new holder already, or supervision has failed. */
const LATE_GRACE_MS = 1000;
/** A shorter wait for descendants is not reported, because cron would mail the message. */
const QUIET_WAIT_MS = 1000;
/** A second inherited socket, whose other end this process has. It counts if the guard dies. */
const SPARE_FD = FAMILY_FD - 1;
export const ENDING_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const;
const USER_SIGNALS = ['SIGUSR1', 'SIGUSR2'] as const;

/**
 * Runs a program with the standard streams of this process, and ends it and its descendants before
 * the lease does. A second process, `lock-guard-process.ts`, does so if this one is killed or
 * stopped.
 *
 * As with flock(1), the program inherits a descriptor: a socket whose other end the guard has. So
 * the kernel tells whether a descendant is left, even one that cannot be seen or forks quickly.
 */
export class GuardedProgram {
  readonly #variable = `OKAPI_LOCK_RUN_${randomBytes(8).toString('hex')}`;
  readonly #guard: ChildProcess;
  /** Node.js makes a process group only with a session, which has no controlling terminal. */
  readonly #hasTerminal = [0, 1, 2].some((fd) => isatty(fd));

  /** Starts the guard. `close` must follow. @throws CommandError */
  constructor() {
    const why = whyNotListable();
    if (why !== null) {
      throw new CommandError(
        `cannot supervise the command, so it was not started: ${why}; mount /proc, or put a working ps into PATH`,
      );
    }
    const script = fileURLToPath(siblingModule('./lock-guard-process', import.meta.url));
    const { NODE_OPTIONS: _, ...env } = process.env;
    this.#guard = spawn(process.execPath, [script, this.#variable], {
      stdio: ['pipe', 'pipe', 'ignore', 'pipe'],
      detached: true,
      env,
    });
    this.#guard.stdin?.on('error', () => {});
  }

  /** Resolves when the guard runs; call it at once. @throws CommandError */
  whenReady(): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (why: unknown): void =>
        reject(
          new CommandError(`cannot start the guard process: ${why}; check the process limits`),
        );
      this.#guard.stdout?.once('data', () => resolve());
      this.#guard.on('error', fail).once('exit', (code, signal) => fail(signal ?? `exit ${code}`));
    });
  }

  /**
   * Resolves when the program has ended, and its descendants if they are awaited or killed; or when
   * the lock is lost and they cannot be ended. Rejects only before the program has started.
   */
  async run(options: ProgramOptions): Promise<ProgramEnd> {
    const { command, variables, lease, graceMs, awaitsDescendants, onWaiting, onLost } = options;
    let killAtMs = 0;
    // Only the lease counts the time for which the machine is suspended.
    const isOver = (): boolean => nowMs() >= killAtMs || lease.remainingMs() === 0;
    /** Returns why the program must end; null if it can go on. */
    const check = (): string | null => {
      if (lease.signal.aborted) {
        killAtMs = Math.min(killAtMs, nowMs() + LATE_GRACE_MS);
        return causeOfLoss(lease.signal.reason);
      }
      // The guard has acted on the old deadline, whatever the lease says now.
      if (killAtMs > 0 && nowMs() >= killAtMs) return 'this process was paused for too long';
      const hadTime = killAtMs - nowMs() > graceMs;
      killAtMs = nowMs() + lease.remainingMs();
      this.#tell(`deadline ${killAtMs}`);
      if (hadTime && isOver()) return 'the machine was suspended, or its clock was set forward';
      return killAtMs - nowMs() > graceMs ? null : 'the ensemble does not confirm the session';
    };
    let loss = check();
    if (loss !== null) {
      onLost(loss);
      return { kind: 'lost' };
    }

    this.#checkGuard();
    const inherited = this.#guard.stdio[3] as Socket;
    let isInherited = awaitsDescendants && !inherited.destroyed;
    const further = isInherited
      ? [...Array<'ignore'>(SPARE_FD - 3).fill('ignore'), 'pipe' as const, inherited]
      : [];
    let child: ChildProcess;
    try {
      child = spawn(command[0]!, command.slice(1), {
        stdio: [0, 1, 2, ...further],
        detached: !this.#hasTerminal,
        env: { ...process.env, ...variables, [this.#variable]: '1' },
      });
    } catch (error) {
      return { kind: 'notStarted', error: error as Error };
    }
    const socket = closeAndName(inherited);
    const { pid } = child;
    if (pid === undefined) {
      return { kind: 'notStarted', error: await new Promise((it) => child.once('error', it)) };
    }
    this.#tell(`pid ${pid} ${socket}`);
    const family = new ProcessTree({ pid, variable: this.#variable, socket });

    let code = null as number | null;
    let wake = (): void => {};
    let reportAtMs = Number.POSITIVE_INFINITY;
    const onLateSignal = (name: NodeJS.Signals): void => {
      // The job has not succeeded if its last processes were interrupted.
      if (code === 0) code = 128 + constants.signals[name];
      reportAtMs = nowMs() + QUIET_WAIT_MS;
    };
    const onClosed = (): void => {
      isInherited = false;
      wake();
    };
    this.#guard.stdout?.once('data', onClosed);
    const spare = child.stdio.at(SPARE_FD) as Socket | undefined;
    spare
      ?.on('error', () => {})
      .resume()
      .unref();
    this.#guard.once('exit', () => {
      if (spare?.closed === false) spare.once('close', onClosed);
      else onClosed();
    });
    let left: readonly number[] = [];
    const hasDescendants = (): boolean => {
      const before = left;
      left = family.running();
      if (`${left}` !== `${before}`) this.#tell('changed');
      return left.length > 0 || isInherited || family.failure !== null;
    };
    const whenEnded = async (isTimeUp: () => boolean): Promise<void> => {
      while (!isTimeUp() && (code === null || hasDescendants())) await pause(POLL_MS);
    };
    child.on('error', () => {});
    child.once('exit', (exitCode, signal) => {
      code = exitCode ?? 128 + constants.signals[signal!];
      reportAtMs = nowMs() + QUIET_WAIT_MS;
      wake();
    });
    const onAbort = (): void => {
      // The znode is deleted when this call has returned, which can be before any timer runs.
      if (lease.remainingMs() === 0) family.signal('SIGKILL');
      wake();
    };
    lease.signal.addEventListener('abort', onAbort, { once: true });
    try {
      family.follow();
      this.#passSignals(child, family, onLateSignal);
      while (loss === null) {
        await new Promise<void>((resolve) => {
          wake = resolve;
          setTimeout(resolve, Math.min(CHECK_MS, graceMs / 4));
        });
        this.#checkGuard();
        if (code !== null && !(awaitsDescendants && hasDescendants())) {
          // A program that has ended before the deadline had the lock all the time.
          if (!lease.signal.aborted && !isOver()) {
            lease.signal.removeEventListener('abort', onAbort);
            return { kind: 'exited', code };
          }
        } else if (code !== null && nowMs() >= reportAtMs) {
          reportAtMs = Number.POSITIVE_INFINITY;
          onWaiting(left.map(describeProcess), family.failure);
        }
        loss = check();
      }
      this.#tell(`deadline ${killAtMs}`);
      family.signal(isOver() ? 'SIGKILL' : 'SIGTERM');
      onLost(loss);
      await whenEnded(isOver);
      await family.kill();
      return { kind: 'lost' };
    } catch (error) {
      killAtMs = Math.min(killAtMs, nowMs() + LATE_GRACE_MS);
      family.signal('SIGTERM');
      await whenEnded(() => nowMs() >= killAtMs);
      // What cannot be killed or listed keeps the lock.
      do {
        await family.kill();
        await pause(CHECK_MS);
      } while (!lease.signal.aborted && (code === null || hasDescendants()));
      return { kind: 'unsupervised', error: error as Error };
    }
  }

  /** Ends the guard, which leaves the descendants of an ended program alone. */
  close(): void {
    this.#guard.kill('SIGKILL');
  }

  /**
   * The listeners stay, so that a late signal does not prevent the release of the lock.
   *
   * @param onLate called for a signal that comes after the end of the program's first process
   */
  #passSignals(
    child: ChildProcess,
    family: ProcessTree,
    onLate: (name: NodeJS.Signals) => void,
  ): void {
    for (const name of USER_SIGNALS) process.on(name, () => child.kill(name));
    for (const name of ENDING_SIGNALS) {
      process.on(name, () => {
        const isLate = child.exitCode !== null || child.signalCode !== null;
        if (isLate) onLate(name);
        // Ctrl-C and Ctrl-\ have reached the program already.
        const isKey = name === 'SIGINT' || name === 'SIGQUIT';
        if (!(isKey && this.#hasTerminal && isInForeground())) family.signal(name);
        else if (isLate) family.signalBackground(name);
      });
    }
  }

  /** @throws CommandError if nothing would end the program after a kill of this process */
  #checkGuard(): void {
    const { exitCode, signalCode } = this.#guard;
    if (exitCode === null && signalCode === null) return;
    throw new CommandError(
      `the guard process has ended with ${signalCode ?? `exit code ${exitCode}`}; check what has ended it, such as a lack of memory`,
    );
  }

  #tell(line: string): void {
    this.#guard.stdin?.write(`${line}\n`);
  }
}

/** Returns why a lock was lost. */
export function causeOfLoss(error: Error): string {
  return error instanceof LockLostError ? LOSS_EXPLANATIONS[error.reason] : error.message;
}

/** Monotonic time that all processes of this machine share. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
