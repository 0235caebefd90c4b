/**
 * Runs one seed: several lives of a server's storage on a simulated disk, in virtual time. Each
 * life starts with recovery from the previous one, and the result is compared with the acknowledged
 * transactions. The server then logs transactions, writes checkpoints and snapshots, and purges
 * files. A power failure, a kill, a disk error or an orderly stop ends the life.
 */
import { int64ToHex } from '../../../protocol/int64.ts';
import type { Recovery } from '../../../storage/recovery/recovery.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import { PAUSE_MS } from '../../../storage/time-slices.ts';
import { Random } from '../../support/random.ts';
import { checkApacheView, checkLogs } from '../checkers/apache-view.ts';
import { History } from '../checkers/history.ts';
import { rareShapesIn } from '../checkers/txn-shapes.ts';
import { Violation } from '../checkers/violation.ts';
import { SimCheckpointStore } from '../checkpoint-store.ts';
import { SimClock } from '../clock.ts';
import { ConstantCompaction } from '../constant-compaction.ts';
import { diskError, SimDisk } from '../disk.ts';
import { RunFailure } from '../runner.ts';
import { Counts } from './counts.ts';
import { NarratedLog, Narrative, narratedDisk, narratedStore } from './narrative.ts';
import { Operator } from './operator.ts';
import { drawProfile, type Faults, type Profile } from './profile.ts';
import { Rot } from './rot.ts';
import type { Sabotage } from './sabotage.ts';
import { StopAnywhere } from './stop-anywhere.ts';
import {
  DATA_DIR,
  LOG_DIR,
  recoverStack,
  type StackPorts,
  StorageStack,
  treeOptions,
} from './storage-stack.ts';
import { Workload } from './workload.ts';

export type StorageRunOptions = {
  readonly seed: number;
  /** By default, the seed determines the faults. */
  readonly faults?: Faults | undefined;
  readonly sabotage?: Sabotage;
  /** Whether to test a stop before each disk operation; see StopAnywhere. Defaults to false. */
  readonly stopsAnywhere?: boolean;
};

/** Number of turns without any activity after which a promise counts as never settled. */
const MAX_IDLE_TURNS = 100;
const ACTIONS_PER_COMPACTION_STEP = 2;
const MINUTE_MS = 60_000;

/** Ways to end a life. */
type End = 'crash' | 'kill' | 'stop';

/** Relative speeds of clients, disk and checkpoint store for some time. */
type Mood = 'busy' | 'idle' | 'slow disk' | 'slow checkpoint';

export class StorageRun {
  readonly seed: number;
  readonly profile: Profile;
  readonly counts: Counts = new Counts();
  readonly narrative: Narrative;
  readonly history: History;
  readonly #random: Random;
  readonly #clock: SimClock = new SimClock();
  readonly #sabotage: Sabotage;
  readonly #stopAnywhere: StopAnywhere | null;
  readonly #operator: Operator | null;
  readonly #compaction: ConstantCompaction;
  #disk: SimDisk;
  #store: SimCheckpointStore;
  #isRefused = false;

  constructor(options: StorageRunOptions) {
    this.seed = options.seed;
    this.#random = new Random(options.seed);
    this.profile = drawProfile(this.#random.fork(), options.faults);
    this.#compaction = new ConstantCompaction(options.seed, ACTIONS_PER_COMPACTION_STEP);
    this.#sabotage = options.sabotage ?? {};
    this.#stopAnywhere =
      options.stopsAnywhere === true ? new StopAnywhere(this.profile, options.seed) : null;
    this.narrative = new Narrative(() => this.#clock.monotonicMs());
    this.history = new History(treeOptions(this.profile));
    const { tearMode, faults } = this.profile;
    this.#operator =
      faults === 'operator'
        ? new Operator(this.#random.fork(), this.history, this.narrative)
        : null;
    this.#disk = new SimDisk({ random: this.#random.fork(), tearMode }, ['', DATA_DIR, LOG_DIR]);
    this.#store = new SimCheckpointStore(this.#random.fork());
  }

  /** @throws RunFailure */
  async run(): Promise<Record<keyof Counts, number>> {
    try {
      for (let life = 0; life < this.profile.lives && !this.#isRefused; life++) await this.#live();
      // The result of the last life is checked too.
      if (!this.#isRefused) await this.#begin();
    } catch (error) {
      const { faults: filter, ...profile } = this.profile;
      const settings = { life: this.counts.lives, ...profile };
      const narrative = this.narrative.lines;
      throw new RunFailure({ seed: this.seed, filter, settings, narrative }, error);
    }
    return this.counts;
  }

  async #live(): Promise<void> {
    this.counts.lives++;
    const recovery = await this.#begin();
    if (recovery === null) return;
    this.#sabotage.tree?.(recovery.database.tree);
    const stack = new StorageStack(recovery, this.profile, this.#ports(), {
      history: this.history,
      counts: this.counts,
      sabotage: this.#sabotage,
    });
    stack.start();
    const { removalCount } = this.#store;
    await this.#work(stack, recovery);
    this.counts.rebuilds += this.#store.removalCount - removalCount;
    if (this.#operator !== null && this.#random.chance(60))
      await this.#cleanUp(this.#operator, stack);
    else await this.#end(stack);
  }

  #ports(): StackPorts {
    const { disk, store } = this.#sabotage;
    return {
      disk: narratedDisk(disk?.(this.#disk) ?? this.#disk, this.narrative),
      store: narratedStore(store?.(this.#store) ?? this.#store, this.narrative),
      clock: this.#clock,
      log: new NarratedLog(this.narrative),
      random: this.#random,
    };
  }

  // --- recovery ---

  /**
   * Recovers and checks the data. Returns null if the server rejected the data for a valid reason.
   */
  async #begin(): Promise<Recovery | null> {
    if (this.#operator !== null) return this.#beginWith(this.#operator);
    const rot = new Rot(this.#disk, this.#store, this.#random, this.narrative);
    if (this.#random.chance(this.profile.rotPercent)) this.counts.rotted += rot.strike(LOG_DIR);
    while (this.#random.chance(15)) await this.#dieInRecovery();
    rot.disk = this.#disk;
    rot.store = this.#store;
    const mayLookBefore = this.profile.tearMode === 'prefix' && !rot.isThere;
    if (mayLookBefore && this.#random.chance(25)) await this.#checkApacheView(true);
    const recovery = await this.#recover(rot);
    if (recovery === null) return null;
    if (!rot.isThere) checkWhole(recovery);
    await this.#check(recovery);
    rot.heal();
    checkLogs(this.#disk, this.history, DATA_DIR);
    await this.#checkApacheView(false);
    return recovery;
  }

  async #recover(rot: Rot): Promise<Recovery | null> {
    const before = rot.fingerprint();
    this.narrative.add('--- recovery');
    try {
      return await this.#drive(recoverStack(this.profile, this.#ports()));
    } catch (error) {
      if (!(error instanceof RecoveryError)) throw error;
      this.narrative.add(`refused: ${error.message}`);
      if (rot.fingerprint() !== before) {
        throw new Violation('a refusal changes nothing', error.message, error);
      }
      if (rot.isThere) {
        this.counts.refusedForRot++;
        rot.heal();
        return await this.#drive(recoverStack(this.profile, this.#ports()));
      }
      // Sectors that were stored out of order look like damage (docs/guarantees.md#failure-model).
      if (this.profile.tearMode === 'sectors' && isLogDamage(error)) {
        this.counts.refusedForSectors++;
        this.#isRefused = true;
        return null;
      }
      throw error;
    }
  }

  async #dieInRecovery(): Promise<void> {
    this.counts.diedInRecovery++;
    this.narrative.add('--- recovery, which will not come to its end');
    const recovering = recoverStack(this.profile, this.#ports());
    recovering.catch(() => {});
    for (let steps = this.#random.below(8); steps > 0; steps--) {
      await settle();
      this.#step();
    }
    this.#stopAt(this.#random.chance(60) ? 'crash' : 'kill');
  }

  async #check(recovery: Recovery): Promise<void> {
    const { database, start, checkpoint, tornTail, digestMismatchCount } = recovery;
    if (checkpoint !== null) this.counts.fromCheckpoint++;
    if (start.kind === 'snapshot') this.counts.fromSnapshot++;
    if (tornTail !== null) this.counts.tornTails++;
    const count = this.history.check(database, 'what was recovered');
    if (digestMismatchCount > 0) {
      throw new Violation('digests agree', `${digestMismatchCount} of the log differ`);
    }
    this.narrative.add(`recovered ${count} txns, to ${int64ToHex(recovery.lastZxid)}`);
    this.history.goOnFrom(count);
  }

  async #checkApacheView(mayBeTorn: boolean): Promise<void> {
    const options = { dataDir: DATA_DIR, dataLogDir: DATA_DIR, tree: treeOptions(this.profile) };
    const isThere = await checkApacheView(this.#disk, this.history, { ...options, mayBeTorn });
    if (isThere) this.counts.apacheViews++;
  }

  // --- the operator ---

  async #beginWith(operator: Operator): Promise<Recovery> {
    this.#pass(1000);
    const isRestored = this.#random.chance(40);
    if (isRestored) {
      this.counts.restores++;
      await this.#drive(operator.restore(this.#disk));
    }
    while (this.#random.chance(15)) await this.#dieInRecovery();
    const start = (): Promise<Recovery> => this.#drive(recoverStack(this.profile, this.#ports()));
    const recovery = await start().catch((error: Error) => {
      // A newer checkpoint must be removed by hand (docs/guarantees.md#operations).
      if (!isRestored || !/remove the directory \S+checkpoint/.test(error.message)) throw error;
      this.counts.refusedForRestore++;
      this.#store = new SimCheckpointStore(this.#random.fork());
      return start();
    });
    await asFilesRule(isRestored ? 'after a restore' : 'after a start', async () => {
      await this.#check(recovery);
      await this.#checkApacheView(false);
    });
    await operator.backUp(this.#disk);
    return recovery;
  }

  /** Runs a cleanup job beside the server, and ends the life. */
  async #cleanUp(operator: Operator, stack: StorageStack): Promise<void> {
    const random = this.#random;
    // Keeping two of each kind is harmless. Removing by age can take any number, at any time.
    const isByAge = random.chance(50);
    if (!isByAge) await this.#comeToRest(stack);
    const count = (): number => (isByAge ? random.below(3) : 2);
    const keep = { logs: count(), snapshots: count() };
    this.counts.cleaned += await this.#drive(operator.cleanUp(this.#disk, keep));
    if (isByAge) await this.#comeToRest(stack);
    await asFilesRule(`after a cleanup by ${isByAge ? 'age' : 'count'}`, async () => {
      const before = this.counts.apacheViews;
      await this.#checkApacheView(false);
      if (this.counts.apacheViews === before) throw new Error('there is no snapshot');
    });
    await this.#end(stack);
  }

  /** Lets time pass until the server has done nothing for ten seconds. */
  async #comeToRest(stack: StorageStack): Promise<void> {
    stack.txnLog.flush();
    for (let quietMs = 0; quietMs < 10_000;) {
      await settle();
      if (this.#step()) {
        quietMs = 0;
        continue;
      }
      const nextMs = (this.#clock.nextTimerMs ?? Infinity) - this.#clock.monotonicMs();
      const ms = Math.max(0, Math.min(nextMs, 1000));
      this.#pass(ms);
      quietMs += ms;
    }
  }

  // --- work ---

  async #work(stack: StorageStack, recovery: Recovery): Promise<void> {
    const random = this.#random;
    const { digestEnabled, maxValueBytes } = this.profile;
    const workload = new Workload(random.fork(), this.history, {
      zxid: recovery.lastZxid,
      digestEnabled,
      maxValueBytes,
    });
    if (random.chance(this.profile.errorPercent)) this.#planError();
    let mood: Mood = 'busy';
    for (let action = 30 + random.below(250); action > 0 && stack.failure === null; action--) {
      if (action % 25 === 0) mood = this.#nextMood();
      if (action % 40 === 0 && this.seed % 3 === 0) this.#bloatStore();
      if (action % 15 === 0 && random.chance(this.profile.fullPercent)) this.#fillOrClear();
      const what = random.weighted(ACTIONS[mood]);
      if (what === 'append') {
        for (let count = random.pick([1, 1, 2, 5]); count > 0; count--) {
          const logged = workload.next(this.#clock.wallMs());
          for (const shape of rareShapesIn(logged.txn)) this.counts[shape]++;
          stack.append(logged);
        }
        if (random.chance(60)) stack.txnLog.flush();
      } else if (what === 'disk') {
        await this.#tryStops();
        this.#stepDisk();
      } else if (what === 'store') {
        await this.#tryStops();
        this.#store.step();
      } else {
        // The time until a checkpoint continues, so that runs that try each step make many of them.
        const slice = this.#stopAnywhere === null ? 1 : PAUSE_MS;
        const ms = { slice, second: 1000, minutes: random.pick([0.5, 10, 100]) * MINUTE_MS };
        this.#pass(ms[what]);
        stack.txnLog.flush();
      }
      await settle();
      if (this.#compaction.afterEvent(recovery.database.tree)) this.counts.compactions++;
    }
  }

  /** Makes the checkpoint oversized, so that the server rebuilds it. */
  #bloatStore(): void {
    if (this.#store.recordCount > 0) this.#store.fileBytes = 2 ** 30;
  }

  #nextMood(): Mood {
    return this.#random.weighted([
      [6, 'busy'],
      [1, 'idle'],
      [1, 'slow disk'],
      [1, 'slow checkpoint'],
    ] as const);
  }

  /** Lets other programs fill the disk, except for a few bytes, or free the space again. */
  #fillOrClear(): void {
    const disk = this.#disk;
    if (disk.alienBytes > 0) {
      disk.alienBytes = 0;
      this.narrative.add('--- others make room on the disk');
      return;
    }
    const room = this.#random.pick([0, this.#random.below(300), this.#random.below(5000)]);
    disk.alienBytes = disk.freeBytes - room;
    this.narrative.add(`--- others leave ${room} bytes of the disk`);
  }

  #planError(): void {
    const code = this.#random.pick(['EIO', 'ENOSPC'] as const);
    if (this.#random.chance(30)) this.#store.failure = diskError(code, 'checkpoint');
    else this.#disk.failAt(this.#disk.steps + this.#random.below(60), diskError(code, 'injected'));
  }

  async #end(stack: StorageStack): Promise<void> {
    const end: End =
      stack.failure === null && this.#random.chance(20)
        ? 'stop'
        : this.#random.pick(['crash', 'crash', 'kill']);
    if (end === 'stop') {
      // A disk error may occur during the stop; the stop is then not orderly.
      await this.#drive(stack.stop());
      this.counts.stops++;
      const { acknowledgedCount, txns } = this.history;
      const isWhole = stack.failure === null && !stack.hasAbandoned;
      if (isWhole && acknowledgedCount < txns.length) {
        throw new Violation('a stop loses nothing', `${txns.length - acknowledgedCount} txns`);
      }
      // The error planned for this life may not have occurred.
      this.#disk.failNoMore();
      this.narrative.add('--- stopped');
      return;
    }
    this.#stopAt(end);
  }

  #stopAt(end: 'crash' | 'kill'): void {
    this.counts.steps += this.#disk.steps;
    if (end === 'crash') this.counts.powerCuts++;
    else this.counts.kills++;
    this.narrative.add(end === 'crash' ? '--- power cut' : '--- kill');
    this.#disk = end === 'crash' ? this.#disk.crash() : this.#disk.kill();
    this.#store = this.#store.crash();
    // The timers of the process end with it.
    this.#clock.cancelTimers();
  }

  // --- the world ---

  /** Runs disk, store and clock until the promise is settled. */
  async #drive<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    for (let idle = 0; ; idle++) {
      await settle();
      if (isSettled) return promise;
      if (idle > MAX_IDLE_TURNS) throw new Violation('everything comes to an end', 'it hangs');
      await this.#tryStops();
      if (this.#step()) idle = 0;
      else if (this.#clock.nextTimerMs !== undefined) this.#passToTimer();
    }
  }

  #step(): boolean {
    const stepped = this.#stepDisk();
    return this.#store.step() || stepped;
  }

  async #tryStops(): Promise<void> {
    const stopAnywhere = this.#stopAnywhere;
    if (stopAnywhere === null || (this.#disk.pendingCount === 0 && !this.#store.isCommitting))
      return;
    await stopAnywhere.try({ disk: this.#disk, store: this.#store, history: this.history });
    this.counts.stopsTried = stopAnywhere.count;
  }

  #stepDisk(): boolean {
    return this.#disk.step();
  }

  #passToTimer(): void {
    const atMs = this.#clock.nextTimerMs ?? 0;
    this.#pass(Math.max(0, atMs - this.#clock.monotonicMs()));
  }

  #pass(ms: number): void {
    this.#clock.pass(ms);
    this.#clock.fireTimers();
  }
}

const ACTIONS = {
  busy: [
    [8, 'append'],
    [16, 'disk'],
    [6, 'slice'],
    [3, 'store'],
    [1, 'minutes'],
  ],
  idle: [
    [1, 'append'],
    [16, 'disk'],
    [6, 'second'],
    [3, 'store'],
    [2, 'minutes'],
  ],
  'slow disk': [
    [8, 'append'],
    [2, 'disk'],
    [6, 'slice'],
    [3, 'store'],
    [1, 'second'],
  ],
  'slow checkpoint': [
    [8, 'append'],
    [16, 'disk'],
    [2, 'slice'],
    [0.3, 'store'],
    [1, 'minutes'],
  ],
} as const satisfies Record<
  Mood,
  readonly (readonly [number, 'append' | 'disk' | 'store' | 'slice' | 'second' | 'minutes'])[]
>;

/** Reports the failure of a check as a violation of the rule for snapshots and logs. */
async function asFilesRule(when: string, check: () => Promise<void>): Promise<void> {
  await check().catch((error: Error) => {
    throw new Violation('snapshots and logs are the data', `${when}: ${error.message}`, error);
  });
}

/** Checks that recovery used the newest data, because only damage may prevent that. */
function checkWhole({ skipped }: Recovery): void {
  const [first] = skipped;
  if (first === undefined) return;
  throw new Violation('what is on disk is whole', `${first.path} is ${first.kind}`, first.error);
}

/** Runs promise callbacks until all of them wait for disk, store or clock. */
function settle(): Promise<void> {
  return new Promise(setImmediate);
}

/** Returns whether an error can be the result of torn sectors. */
function isLogDamage({ code }: RecoveryError): boolean {
  return code === 'DAMAGED_LOG' || code === 'BAD_LOG_HEADER' || code === 'MISSING_TXNS';
}
