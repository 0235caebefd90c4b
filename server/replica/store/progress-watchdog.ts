import type { Config } from '../../../config/config-type.ts';
import { isWitness } from '../../../config/read-witnesses.ts';
import type { MonotonicClock, Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { equalInt64 } from '../../../protocol/int64.ts';
import { LOG_WORKS } from '../../../protocol/word-replies.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { isVolumeFailure } from '../../../storage/disk/disk-full.ts';
import type { WatchedDisk } from '../../../storage/disk/watched-disk.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';

export type ProgressWatchdogOptions = {
  /** Time after which pending work counts as stalled, in ms. */
  readonly limitMs: number;
  /** Directory that each acknowledgement needs. For a witness, it is `snapDir`. */
  readonly logDir: string;
  readonly snapDir: string;
  /** Whether both are probed, so that an idle server has pending work, too. */
  readonly isProbing: boolean;
};

export type ProgressWatchdogPorts = {
  readonly disk: WatchedDisk;
  readonly clock: MonotonicClock;
  readonly log: Log;
  /** Returns the time for which the log or a witness has been waiting for space, in ms; else 0. */
  readonly logPausedMs: () => number;
  /** Returns the last committed zxid if this server serves and has later proposals; else null. */
  readonly waitsAfter: () => Zxid | null;
  /** Called at each step, after the times were updated. */
  readonly onStep: () => void;
  /** Called when the disk of the log has lost a write. */
  readonly onFatal: (error: Error) => void;
};

/** A disk is clearly faster than another one if its operations take at most this part as long. */
export const FASTER_PART: number = 1 / 4;

/** A standalone server has no `syncLimit`; this is the usual one. */
const STANDALONE_LIMIT_TICKS = 5;
/** A busy disk may take this long, however short the ticks are. */
const MIN_LIMIT_MS = 4000;
const STEPS_OF_LIMIT = 20;
/**
 * If all disks stall at once, each server has waited for half of the limit when the first one
 * reaches it, so that none is clearly faster.
 */
const STEPS_OF_PROBE = STEPS_OF_LIMIT / 2;
/** Interval at which a lasting stall is logged again. */
const REPEAT_MS = 60_000;

/** Returns the options for a server with this configuration. */
export function progressOptionsOf(config: Config): ProgressWatchdogOptions {
  const ticks = config.ensemble?.syncLimitTicks ?? STANDALONE_LIMIT_TICKS;
  const { logDir, snapDir } = dataDirectories(config);
  return {
    limitMs: Math.max(MIN_LIMIT_MS, ticks * config.tickTimeMs),
    logDir: isWitness(config) ? snapDir : logDir,
    snapDir,
    isProbing: config.forceSync,
  };
}

/**
 * Judges a server by the age of its pending work: disk operations, and proposals without a commit.
 * Durations of finished work cannot show work that never ends.
 *
 * Ages count the steps of a timer. A pause of the process, however long, is therefore one step.
 */
export class ProgressWatchdog {
  readonly #options: ProgressWatchdogOptions;
  readonly #ports: ProgressWatchdogPorts;
  readonly #probed = new Set<string>();
  /** Failed probes by directory, oldest first. They age as pending ones, until one succeeds. */
  readonly #failures = new Map<string, { readonly error: NodeJS.ErrnoException; ageMs: number }>();
  /** `diskWaitMs` at each step within the limit. */
  readonly #waitsMs: number[] = Array(STEPS_OF_LIMIT).fill(0);
  readonly #waiters = new Set<(result: null) => void>();
  #stepCount = 0;
  #timer: Timer | null = null;
  #commit: { readonly after: Zxid; readonly waitMs: number } | null = null;
  /** Time at which each lasting stall was last logged. */
  readonly #loggedMs = new Map<keyof typeof MESSAGES, number>();

  constructor(options: ProgressWatchdogOptions, ports: ProgressWatchdogPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  get limitMs(): number {
    return this.#options.limitMs;
  }

  /** Time for which this server has been waiting for its disk, or for space on it, in ms. */
  get diskWaitMs(): number {
    const { disk, logPausedMs } = this.#ports;
    const [failure] = this.#failures.values();
    return Math.max(disk.slowest?.lateMs ?? 0, failure?.ageMs ?? 0, logPausedMs());
  }

  /** Highest `diskWaitMs` within the limit. It stays high between the operations of a slow disk. */
  get recentDiskWaitMs(): number {
    return Math.max(this.diskWaitMs, ...this.#waitsMs);
  }

  /** Whether the disk is not clearly faster than a stalled one at present. */
  get isDiskSlow(): boolean {
    return this.diskWaitMs > this.#options.limitMs * FASTER_PART;
  }

  get isDiskStalled(): boolean {
    return this.diskWaitMs >= this.#options.limitMs;
  }

  /** `diskWaitMs` while the disk is stalled or full; else 0. */
  get heldMs(): number {
    return this.isDiskStalled ? this.diskWaitMs : this.#ports.logPausedMs();
  }

  /** Time for which proposals have been waiting without any commit, in ms. */
  get commitWaitMs(): number {
    const after = this.#ports.waitsAfter();
    const commit = this.#commit;
    return after !== null && commit !== null && equalInt64(after, commit.after) ? commit.waitMs : 0;
  }

  /** Why this server cannot acknowledge writes; else null. */
  get logProblem(): string | null {
    const { logDir, snapDir, limitMs } = this.#options;
    const { disk, logPausedMs } = this.#ports;
    const isLogAffected =
      logDir === snapDir ||
      logPausedMs() > 0 ||
      this.#failures.has(logDir) ||
      (disk.slowestBelow(logDir)?.lateMs ?? 0) > limitMs * FASTER_PART;
    return isLogAffected ? this.diskProblem : null;
  }

  /** What is wrong with any of the disks; else null. Anyone can read it, so it names no path. */
  get diskProblem(): string | null {
    const pausedMs = this.#ports.logPausedMs();
    if (pausedMs > 0) {
      return `writes have waited ${seconds(pausedMs)} for space on the disk of the transaction log; free some`;
    }
    const [failure] = this.#failures.values();
    if (failure !== undefined) {
      return `a data directory cannot be written (${failure.error.code}); check the volumes of this server`;
    }
    if (!this.isDiskStalled) return null;
    return `a disk operation has been pending for ${seconds(this.diskWaitMs)}; check the volumes of this server`;
  }

  /** Why writes do not complete although there is a leader; else null. */
  get commitProblem(): string | null {
    const ms = this.commitWaitMs;
    if (ms < this.#options.limitMs) return null;
    return `writes have waited ${seconds(ms)} for a commit; check the disks and the network of the voters`;
  }

  /** Why this server makes no progress; null if it does. */
  get problem(): string | null {
    const disk = this.diskProblem;
    return this.logProblem ?? this.commitProblem ?? (disk && `${LOG_WORKS}${disk}`);
  }

  /** Resolves with the result of work on the disk, or with null as soon as the disk is stalled. */
  async unlessStalled<T>(work: () => Promise<T>): Promise<T | null> {
    if (this.isDiskStalled) return null;
    return new Promise((resolve, reject) => {
      this.#waiters.add(resolve);
      void work()
        .then(resolve, reject)
        .then(() => this.#waiters.delete(resolve));
    });
  }

  start(): void {
    this.#timer = this.#ports.clock.setTimer(this.#stepMs, () => {
      this.start();
      this.#step();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  get #stepMs(): number {
    return Math.ceil(this.#options.limitMs / STEPS_OF_LIMIT);
  }

  #step(): void {
    const { disk, waitsAfter, onStep } = this.#ports;
    const { logDir, snapDir, isProbing, limitMs } = this.#options;
    const isDue = ++this.#stepCount % STEPS_OF_PROBE === 0 && isProbing;
    for (const dir of isDue ? [logDir, snapDir] : this.#failures.keys()) this.#probe(dir);
    for (const failure of this.#failures.values()) failure.ageMs += this.#stepMs;
    disk.advance(this.#stepMs);
    this.#waitsMs[this.#stepCount % STEPS_OF_LIMIT] = this.diskWaitMs;
    const [after, before] = [waitsAfter(), this.#commit];
    const isSame = after !== null && before !== null && equalInt64(after, before.after);
    const waitMs = isSame ? before.waitMs + this.#stepMs : 0;
    this.#commit = after && { after, waitMs };
    const { action, path, ageMs, lateMs = 0 } = disk.slowest ?? {};
    this.#report('disk', lateMs >= limitMs ? { action, path, ms: ageMs } : null);
    const [failed] = this.#failures;
    this.#report('probe', failed ? { path: failed[0], error: failed[1].error.message } : null);
    this.#report('commit', waitMs >= limitMs ? { ms: waitMs } : null);
    if (this.isDiskStalled) for (const resolve of this.#waiters) resolve(null);
    onStep();
  }

  #probe(dir: string): void {
    if (this.#probed.has(dir)) return;
    this.#probed.add(dir);
    void this.#ports.disk
      .probe(dir)
      .then(
        () => this.#failures.delete(dir),
        (error) => this.#onProbeError(dir, error),
      )
      .then(() => this.#probed.delete(dir));
  }

  #onProbeError(dir: string, error: NodeJS.ErrnoException): void {
    // The system may report a lost write only once, and it can be the name of a new log file.
    if (dir === this.#options.logDir && error.code === 'EIO' && error.syscall === 'fsync') {
      this.#ports.onFatal(error);
    } else if (isVolumeFailure(error) && !this.#failures.has(dir)) {
      this.#failures.set(dir, { error, ageMs: 0 });
    }
  }

  /** Logs the start and the end of a stall. @param facts null if there is no such stall */
  #report(what: keyof typeof MESSAGES, facts: Record<string, unknown> | null): void {
    const { log, clock } = this.#ports;
    if (facts === null) {
      if (this.#loggedMs.delete(what)) log.info({}, MESSAGES[what].ended);
    } else if (clock.monotonicMs() - (this.#loggedMs.get(what) ?? -Infinity) >= REPEAT_MS) {
      this.#loggedMs.set(what, clock.monotonicMs());
      log.error(facts, MESSAGES[what].stalled);
    }
  }
}

const MESSAGES = {
  disk: {
    stalled:
      'the disk is stalled: an operation is still pending; check the volume and the log of the kernel',
    ended: 'the disk responds again',
  },
  probe: {
    stalled:
      'cannot write a data directory: its volume is damaged, read-only or gone; repair it, and restart this server if it was mounted again',
    ended: 'the data directories can be written again',
  },
  commit: {
    stalled:
      'writes are stalled: no quorum has acknowledged them; okapi status shows which members fail',
    ended: 'writes no longer wait for a commit',
  },
} as const;

function seconds(ms: number): string {
  return `${Math.ceil(ms / 1000)} s`;
}
