import { hasCode } from '../lib/error-code.ts';
import { INT64_ZERO } from '../protocol/int64.ts';
import { RecoveryError } from '../storage/recovery-error.ts';
import { BackupError, isBackupError } from './backup-error.ts';
import type { CopyContext, Damage, JobPorts, KnownSnapshot } from './copy/copy-context.ts';
import { type Claim, standingOf } from './copy/ownership.ts';
import { Shipment } from './copy/shipment.ts';
import { takeBack } from './copy/take-back.ts';
import type { ServerFiles, SourceServer } from './ports.ts';
import { expire, findExpired, type RetentionOptions } from './retention.ts';
import { BackupWriter, type IndexLimits } from './store/backup-writer.ts';
import {
  type BackupFile,
  type BackupManifest,
  newestRestorable,
  newestZxid,
} from './store/manifest.ts';
import type { BackupStore } from './store/store.ts';
import type { WriterName } from './store/writer-lock.ts';
import { findDamage, needsRepair, sweep } from './upkeep.ts';

export type JobOptions = {
  /** Returns the servers, any of which has the history. */
  readonly servers: () => Promise<readonly SourceServer[]>;
  readonly claim: Claim;
  readonly store: BackupStore;
  readonly writer: WriterName;
  readonly retention: RetentionOptions;
  /** Interval of the runs of a continuous job; null for a single run. */
  readonly everyMs: number | null;
  /** What the servers are told for their metrics; null for nothing. */
  readonly report: { readonly destination: string; readonly maxAgeMs: number | null } | null;
  /**
   * Whether each run stores a fresh snapshot, and no logs; only over the network. Default false.
   */
  readonly isSnapshotsOnly?: boolean;
  readonly limits?: Partial<JobLimits>;
};

export type JobLimits = IndexLimits & {
  readonly segmentBytes: number;
  /** Number of commits after which a bucket is searched for leftovers. Listings cost money. */
  readonly sweepCommits: number;
};

/** Result of a run. */
export type BackupRun = {
  readonly manifest: BackupManifest;
  /** Files that are new or have grown. */
  readonly copied: readonly BackupFile[];
  readonly removed: readonly BackupFile[];
  /** Gaps of history that this run found. */
  readonly gaps: readonly string[];
  /** Truncations, new generations and new owners that it found. */
  readonly notes: readonly string[];
  /** Damaged files of the server or of the backup. */
  readonly problems: readonly string[];
  /** Whether the backup can restore all that the server had. */
  readonly isComplete: boolean;
  /** Why the server may have lacked committed txns, so that the age is not renewed; else null. */
  readonly doubt: string | null;
};

type Findings = Pick<CopyContext, 'problems' | 'gaps' | 'notes'>;

const LIMITS: JobLimits = {
  manifestFiles: 64,
  pageFiles: 2048,
  segmentBytes: 4 << 20,
  sweepCommits: 64,
};
/** Limit of attempts in a row at which the server purged a file before it was read. */
const MAX_ATTEMPTS = 10;
/** Interval at which a continuous job checks that the store still has the newest state. */
const CHECK_MS = 600_000;

/**
 * Keeps a backup up to date. All that it needs is in the store, so another job can continue at any
 * time; what it remembers only saves work.
 */
export class BackupJob {
  readonly #options: JobOptions;
  readonly #limits: JobLimits;
  readonly #ports: JobPorts;
  readonly #writer: BackupWriter;
  readonly #known: Map<string, KnownSnapshot> = new Map();
  /** Damage that the newest state still depends on. */
  readonly #damage: Damage[] = [];
  #preferred: string | null = null;
  #checkedMs = -Infinity;
  /** Whether an earlier run may have been interrupted. */
  #isUntidy = true;
  #hasWarned = false;
  /** The cursor of an idle run, which is not worth a commit. */
  #hint: Pick<BackupManifest, 'sequence' | 'cursor'> | null = null;

  constructor(options: JobOptions, ports: JobPorts) {
    this.#options = options;
    this.#limits = { ...LIMITS, ...options.limits };
    this.#ports = ports;
    this.#writer = new BackupWriter(options.store, options.writer, this.#limits, ports.clock);
  }

  /**
   * Updates the backup from the first server that can continue it; if possible, without a gap.
   *
   * @throws BackupError; RecoveryError; the disk's errors
   */
  async run(): Promise<BackupRun> {
    const servers = await this.#options.servers();
    const start = Math.max(
      0,
      servers.findIndex(({ name }) => name === this.#preferred),
    );
    const queue = [...servers.slice(start), ...servers.slice(0, start)];
    const serverNames = servers.map(({ name }) => name);
    const findings = { problems: new Set<string>(), gaps: [], notes: [] };
    const failures: Error[] = [];
    this.#writer.written.clear();
    for (const [index, server] of queue.entries()) {
      // An error of the store is no reason to try another server.
      await this.#load();
      try {
        const run = await this.#tryServer(
          server,
          { serverNames, mayLeaveGap: index >= servers.length - 1 },
          findings,
        );
        if (run !== null) return run;
        queue.push(server);
      } catch (error) {
        this.#isUntidy = true;
        if (!mayBeOfServer(error)) throw error;
        failures.push(error);
      }
    }
    if (failures.length === 1) throw failures[0];
    const code = failures.some((it) => isBackupError(it, 'OTHER_HISTORY'))
      ? 'OTHER_HISTORY'
      : 'UNAVAILABLE';
    throw new BackupError(code, [...new Set(failures.map(({ message }) => message))].join('\n'));
  }

  /** Lets another job write the backup, until the next `run`. Never rejects. */
  close(): Promise<void> {
    return this.#writer.close();
  }

  async #load(): Promise<void> {
    const writer = this.#writer;
    await writer.load(this.#options.everyMs === null ? 'if needed' : 'now');
    if (this.#hint?.sequence === writer.manifest.sequence) writer.set(this.#hint);
    // What is known of snapshots can depend on the state of the backup.
    else for (const known of this.#known.values()) delete known.isRelated;
    this.#hint = { sequence: writer.manifest.sequence, cursor: writer.manifest.cursor };
  }

  /** Returns null if the server could continue only after a gap, which is not wanted yet. */
  async #tryServer(
    server: SourceServer,
    wish: { readonly serverNames: readonly string[]; readonly mayLeaveGap: boolean },
    findings: Findings,
  ): Promise<BackupRun | null> {
    const writer = this.#writer;
    for (let attempt = 1; ; attempt++) {
      const files = await server.open(newestZxid(writer.manifest) ?? INT64_ZERO);
      const state = { writer, known: this.#known, damage: this.#damage, ports: this.#ports };
      const { segmentBytes } = this.#limits;
      const contextNow = (): CopyContext => {
        const standing = standingOf(this.#options.claim, wish.serverNames, writer.manifest);
        return { ...state, ...findings, segmentBytes, serverName: server.name, standing, files };
      };
      try {
        return await this.#update(contextNow(), wish).catch(async (error: unknown) => {
          if (!isBackupError(error, 'OTHER_HISTORY')) throw error;
          await this.#load();
          if (!(await takeBack(contextNow()))) throw error;
          await this.#load();
          return this.#update(contextNow(), { ...wish, isTakenBack: true });
        });
      } catch (error) {
        if (!hasCode(error, 'ENOENT') || attempt === MAX_ATTEMPTS) throw error;
      } finally {
        await files.close();
      }
      this.#isUntidy = true;
      await this.#load();
    }
  }

  async #update(
    context: CopyContext,
    wish: { readonly mayLeaveGap: boolean; readonly isTakenBack?: true },
  ): Promise<BackupRun | null> {
    const { writer, files, standing, gaps, notes, problems } = context;
    const hasNewNames = writer.manifest.owners.at(-1)?.names.join() !== standing.names.join();
    // Nothing is committed before the server has passed the checks.
    writer.set({ owners: standing.nextOwners });
    const withLogs = this.#options.isSnapshotsOnly !== true;
    const shipment = new Shipment(context, {
      everyMs: withLogs ? this.#options.everyMs : null,
      onUpToDate: (asOfMs) => this.#report(files, asOfMs),
    });
    if (!withLogs) await shipment.copyState();
    const stop = withLogs ? await shipment.copyLogs() : null;
    if (stop !== null && !wish.mayLeaveGap) {
      if (writer.hasNewFiles) await writer.commit();
      return null;
    }
    const hasAll = stop === null || (await shipment.bridge(stop));
    if (withLogs) await shipment.copyNewestSnapshot();
    const removed = await this.#retain(problems, () => shipment.renewSnapshot({ withLogs }));
    await this.#finish({ hasNewOwner: hasNewNames || wish.isTakenBack === true });
    if (standing.otherOwner !== null) {
      notes.push(
        `the backup has passed from ${standing.otherOwner} to ${standing.names.join(', ')}`,
      );
    }
    // A snapshot of Apache's server is of no use until the logs complete it.
    const isComplete = hasAll && newestRestorable(writer.manifest) === newestZxid(writer.manifest);
    const { doubt } = shipment;
    if (isComplete && doubt === null) await this.#report(files, writer.manifest.asOfMs!);
    const manifest = await this.#collectGarbage(shipment, problems);
    this.#hint = { sequence: manifest.sequence, cursor: manifest.cursor };
    this.#preferred = context.serverName;
    const copied = [...writer.written.values()];
    return { manifest, copied, removed, gaps, notes, problems: [...problems], isComplete, doubt };
  }

  /** Applies the retention, but only if the store has the newest state whole; else repairs that. */
  async #retain(
    problems: Set<string>,
    repair: () => Promise<void>,
  ): Promise<readonly BackupFile[]> {
    const { catalog } = this.#writer;
    const { time, clock } = this.#ports;
    const expiry = await findExpired(catalog, this.#options.retention, time.nowMs());
    if (expiry !== null || clock.monotonicMs() - this.#checkedMs >= CHECK_MS) {
      const readsAll = expiry !== null && catalog.store.isFolder;
      if (readsAll && this.#writer.hasNewFiles) await this.#writer.commit();
      this.#damage.push(...(await findDamage(catalog, readsAll ? 'content' : 'sizes')));
      this.#checkedMs = clock.monotonicMs();
    }
    const isBroken = await needsRepair(catalog, this.#damage);
    if (isBroken) {
      await repair();
      await this.#writer.commit();
    } else if (expiry !== null) {
      await expire(expiry, this.#writer);
    }
    const found = [
      ...this.#damage.splice(0).map(({ problem }) => problem),
      ...catalog.lostPages.values(),
    ];
    for (const problem of found) {
      problems.add(isBroken ? `${problem}. A new snapshot has the newest state` : problem);
    }
    return isBroken ? [] : (expiry?.files ?? []);
  }

  /**
   * An idle run writes nothing to a bucket, unless the owner has changed. In a folder it records
   * the time, which scripts read.
   */
  async #finish({ hasNewOwner }: { readonly hasNewOwner: boolean }): Promise<void> {
    const writer = this.#writer;
    const { isFolder } = this.#options.store;
    if (!isFolder && !writer.hasNewFiles && !writer.hasCommitted && !hasNewOwner) return;
    const { sequence, sweptSequence } = writer.manifest;
    const isDue = isFolder
      ? this.#isUntidy
      : writer.hasCommitted || sequence - sweptSequence >= this.#limits.sweepCommits;
    await writer.acquire();
    if (isDue) await sweep(writer);
    writer.set({ finishedMs: this.#ports.time.nowMs() });
    await writer.commit();
    this.#isUntidy = false;
  }

  /** Returns the last committed manifest. */
  async #collectGarbage(shipment: Shipment, problems: Set<string>): Promise<BackupManifest> {
    const writer = this.#writer;
    const { manifest, hasCommitted } = writer;
    try {
      await writer.collectGarbage(() => shipment.keepUp());
      // Otherwise the next job would remove it all again.
      if (hasCommitted && manifest.garbage.length > this.#limits.manifestFiles)
        await writer.commit();
      return writer.manifest;
    } catch (error) {
      // Another server would have nothing to add, and its idle run would hide the error.
      if (!isBackupError(error, 'UNAVAILABLE')) throw error;
      problems.add(
        `the new txns are stored, but old files remain until a later run: ${error.message}`,
      );
      return manifest;
    }
  }

  async #report(files: ServerFiles, asOfMs: number): Promise<void> {
    const { report } = this.#options;
    if (report === null) return;
    try {
      await files.report({ ...report, ageMs: Math.max(0, this.#ports.time.nowMs() - asOfMs) });
      this.#hasWarned = false;
    } catch (error) {
      if (!this.#hasWarned) {
        this.#ports.log.warn(
          { error: (error as Error).message },
          "cannot tell the server the backup's age, so its metrics do not show this run",
        );
      }
      this.#hasWarned = true;
    }
  }
}

function mayBeOfServer(error: unknown): error is Error {
  return (
    isBackupError(error, 'UNAVAILABLE') ||
    isBackupError(error, 'OTHER_HISTORY') ||
    error instanceof RecoveryError
  );
}
