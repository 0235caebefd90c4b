import { BackupError } from '../../../backup/backup-error.ts';
import { BackupJob, type BackupRun } from '../../../backup/backup-job.ts';
import { piecesText } from '../../../backup/store/manifest.ts';
import { type BackupStore, LOCK_NAME } from '../../../backup/store/store.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { TEMPORARY_PREFIX } from '../../../storage/disk/replace-file.ts';
import { RecoveryError } from '../../../storage/recovery-error.ts';
import { Violation } from '../checkers/violation.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { BackupAudit } from './checkers/backup-audit.ts';
import { leadsTo, nameOf, type Point } from './checkers/sim-history.ts';
import type { Destination } from './destination.ts';
import type { Site } from './site.ts';
import { sourceOf } from './sources.ts';
import type { Outcome, ToolProcess } from './tool-process.ts';

/**
 * Runs `okapi backup` as cron or a service manager does, interrupts it, and judges each run.
 *
 * - StrangersAreRefused: a run on an empty, older or foreign server fails, and writes nothing.
 * - SuccessIsTrue: a run that succeeds has stored what was committed when it began.
 * - ErrorsAreClear: a run fails only with an error that the command can explain.
 */
export class Jobs {
  /** Start of the last run that was complete and found no problem. */
  goodAtMs = -1;
  lastResult = 'no run has ended';
  isSuspended = false;
  takeOverAt: Zxid | null = null;
  readonly #site: Site;
  readonly #destination: Destination;
  readonly #audit: BackupAudit;
  /** The machine of a job that reads a directory. */
  readonly #machine: SimMember | null;
  readonly #running = new Set<ToolProcess>();

  constructor(site: Site, destination: Destination, audit: BackupAudit) {
    this.#site = site;
    this.#destination = destination;
    this.#audit = audit;
    this.#machine = site.profile.source === 'directory' ? site.ensemble.member(1) : null;
  }

  /** Never resolves. */
  async schedule(): Promise<void> {
    for (;;) {
      await this.#site.sleep(this.#site.profile.everyMs);
      await this.runProcess(this.#site.profile.isContinuous);
    }
  }

  killAll(): void {
    for (const process of this.#running) process.end();
  }

  async runProcess(isContinuous: boolean): Promise<void> {
    if (this.isSuspended) return;
    const site = this.#site;
    const { everyMs, retention, limits, source } = site.profile;
    const process = site.spawn('job', this.#machine);
    const members = this.#machine === null ? site.members : [this.#machine];
    const writes: string[] = [];
    const job = new BackupJob(
      {
        servers: async () => members.map((member) => sourceOf(member, process, site)),
        claim: { names: ['production'], takeOverAt: this.takeOverAt },
        store: watched(this.#destination.storeFor(process), writes),
        writer: { id: process.random.next().toString(16), host: 'job' },
        retention,
        limits,
        everyMs: isContinuous ? everyMs : null,
        report: { destination: 'backup', maxAgeMs: 60_000 },
        isSnapshotsOnly: source === 'snapshots',
      },
      { ...site.ports, clock: process.clock, time: { nowMs: process.clock.wallMs } },
    );
    this.#running.add(process);
    do {
      if (site.isFaulty && process.random.chance(20)) this.#interruptSoon(process);
      await this.#run(job, process, { members, writes });
      if (isContinuous) await process.run(() => process.sleep(everyMs));
    } while (isContinuous && !process.isOver);
    await process.run(() => job.close());
    process.end();
    this.#running.delete(process);
  }

  async #run(
    job: BackupJob,
    process: ToolProcess,
    { members, writes }: { readonly members: readonly SimMember[]; readonly writes: string[] },
  ): Promise<void> {
    const { histories, world } = this.#site;
    const startMs = world.nowMs;
    const sources = members.map((member) => histories.of(member));
    const { tip } = histories.current;
    writes.length = 0;
    const outcome = await process.run(() => job.run());
    this.#record(process.name, outcome);
    const isSame = members.every((member, at) => histories.of(member) === sources[at]);
    if (isSame && !sources.some((it) => histories.generations.includes(it))) {
      if (outcome.kind === 'done' || writes.length > 0) {
        throw new Violation('StrangersAreRefused', `${this.lastResult}; it wrote [${writes}]`);
      }
      world.count('stranger refused');
    }
    const newest = await this.#audit.check();
    if (outcome.kind !== 'done' || !outcome.value.isComplete || outcome.value.doubt !== null)
      return;
    if (outcome.value.problems.length === 0) this.goodAtMs = startMs;
    if (isSame) checkHas(newest, tip);
  }

  #record(name: string, outcome: Outcome<BackupRun>): void {
    const { world } = this.#site;
    if (outcome.kind === 'killed') return;
    if (outcome.kind === 'done') {
      const { manifest, gaps, notes, problems, removed } = outcome.value;
      this.lastResult = [...piecesText(manifest), ...gaps, ...notes, ...problems].join('; ');
      world.count('run');
      if (gaps.length > 0) world.count('gap');
      if (removed.length > 0) world.count('retention');
      if (problems.length > 0) world.count('run with a problem');
      if (notes.some((it) => it.includes('uncommitted'))) world.count('tail set aside');
    } else {
      const { error } = outcome;
      const { code } = error as { code?: string };
      const isOfDisk = code === 'ENOSPC' || code === 'ENOENT';
      if (!(error instanceof BackupError || error instanceof RecoveryError || isOfDisk)) {
        throw new Violation('ErrorsAreClear', error.message, error);
      }
      this.lastResult = `${code}: ${error.message}`;
      world.count(`run failed: ${code}`);
    }
    world.tell(name, this.lastResult);
  }

  #interruptSoon(process: ToolProcess): void {
    const site = this.#site;
    const { random } = process;
    process.trap(random.below(random.pick([20, 60, 200])), () => {
      const how = random.pick(['job killed', 'job without power', 'job paused'] as const);
      site.note(process.name, how);
      if (how === 'job without power') this.#destination.cutPower();
      if (how !== 'job paused') return process.end();
      // The longer pause lets a second writer take over.
      process.pause(random.pick([1500, 1500, 11_000]));
      this.runProcess(false).catch((error) => site.world.fail(error));
    });
  }
}

function checkHas(newest: Point | null, committed: Point): void {
  if (committed.txn === null || (newest !== null && leadsTo(committed, newest))) return;
  throw new Violation(
    'SuccessIsTrue',
    `the backup has ${nameOf(newest)}, not ${nameOf(committed)}`,
  );
}

/** Adds the names of everything but the lock to `writes` when it is changed. */
export function watched(store: BackupStore, writes: string[]): BackupStore {
  for (const method of ['writeRecord', 'write', 'trim', 'remove'] as const) {
    const change = store[method].bind(store) as (...args: unknown[]) => never;
    store[method] = (name: string, ...rest: unknown[]) => {
      // Locking a folder removes the temporary files of a killed job.
      const isLeftover = method === 'remove' && name.startsWith(TEMPORARY_PREFIX);
      if (name !== LOCK_NAME && !isLeftover) writes.push(name);
      return change(name, ...rest);
    };
  }
  return store;
}
