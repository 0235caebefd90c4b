import type { Config } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import { compareInt64, equalInt64 } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import { retryWhileDiskFull } from '../../../storage/disk/retry-while-disk-full.ts';
import { findDataFiles } from '../../../storage/files/data-directories.ts';
import {
  type CheckpointStore,
  type Disk,
  type Garbage,
  type Progress,
  SILENT_PROGRESS,
} from '../../../storage/ports.ts';
import {
  continuesFrom,
  type HistoryTrace,
  type OwnHistory,
} from '../../../storage/recovery/continues-from.ts';
import type { KeptAs } from '../../../storage/recovery/keep-history.ts';
import {
  type LoadedDatabase,
  type LoadOptions,
  loadDatabase,
} from '../../../storage/recovery/load-database.ts';
import { outvotedError } from '../../../storage/recovery/outvoted.ts';
import { replaceHistory } from '../../../storage/recovery/replace-history.ts';
import {
  truncateHistory,
  truncateUncommitted,
} from '../../../storage/recovery/truncate-history.ts';
import { ReplacedFolders } from '../../../storage/retention/replaced-folders.ts';
import { SnapshotCopy } from '../../../storage/snapshot/snapshot-copy.ts';
import type { SnapshotFileOptions } from '../../../storage/snapshot/snapshot-file.ts';
import type { GzipCodec } from '../../../storage/snapshot/snapshot-stream.ts';
import type { Clock } from '../../ports.ts';

export type ReplicaFilesPorts = {
  readonly clock: Clock;
  readonly disk: Disk;
  /** Null if there are no checkpoints. */
  readonly checkpoints: CheckpointStore | null;
  readonly gzip: GzipCodec;
  readonly log: Log;
  readonly memory?: Garbage | null;
  /** Called when the disk is full. The operation is retried until there is free space. */
  readonly onDiskFull: (error: Error) => void;
};

/** A truncation or replacement of the files. */
export type SyncChange = {
  /** Whether the new history is known to have all committed writes of the previous one. */
  readonly isRedundant: boolean;
  readonly progress: Progress;
  /** For a replacement: the file that `copySnapshot` has begun. */
  readonly copy?: SnapshotCopy | undefined;
};

/** What a replacement of the files tells others. */
export type ReplacementReport = SyncChange & {
  /** For people who find the folder with the previous files. */
  readonly reason: string;
};

const DAY_MS = 24 * 3_600_000;
const TRUNC = 'replaced by the history of a leader, which sent TRUNC';

/**
 * Files of a server's history, which a leader can truncate or replace. The previous files are moved
 * to folders, which are purged later if they are redundant. Nothing else may write to the
 * directories during such a change.
 */
export class ReplicaFiles {
  /** The folders with the previous files. The owner starts and stops their purge. */
  readonly replaced: ReplacedFolders;
  readonly #config: Config;
  readonly #loadOptions: Omit<LoadOptions, 'upTo'>;
  readonly #ports: ReplicaFilesPorts;
  #copyCount = 0;

  constructor(config: Config, loadOptions: Omit<LoadOptions, 'upTo'>, ports: ReplicaFilesPorts) {
    this.#config = config;
    this.#loadOptions = loadOptions;
    this.#ports = {
      ...ports,
      onDiskFull: (error) => {
        ports.onDiskFull(error);
        void this.replaced.freeDiskSpace();
      },
    };
    const { replacedRetainDays: days } = config;
    const { directories } = loadOptions;
    const retainMs = days === null ? null : days * DAY_MS;
    this.replaced = new ReplacedFolders({ directories, retainMs }, ports);
  }

  /**
   * Loads the database from everything on disk, as a start does.
   *
   * @throws RecoveryError; the disk's errors
   */
  load(): Promise<LoadedDatabase> {
    // A leader may have sent most of a snapshot.
    this.#ports.memory?.collectGarbage('always');
    const ports = { ...this.#ports, progress: SILENT_PROGRESS };
    return loadDatabase({ ...this.#loadOptions, upTo: null }, ports);
  }

  /**
   * Removes the transactions after `zxid`, and the snapshots and checkpoints that contain them.
   * Resolves with the database at `zxid`.
   *
   * @param lastZxid zxid of the last transaction in the log
   * @throws TruncateError; RecoveryError; the disk's errors
   */
  async truncate(
    zxid: Zxid,
    lastZxid: Zxid,
    { progress, isRedundant }: SyncChange,
  ): Promise<LoadedDatabase> {
    const keep = await this.#keepAs({ reason: TRUNC, lastZxid, isRedundant });
    const ports = { ...this.#ports, progress };
    const loaded = await truncateHistory({ ...this.#loadOptions, zxid, keep }, ports);
    this.replaced.filled();
    return loaded;
  }

  /**
   * Removes the transactions after `zxid`, which no snapshot or checkpoint contains.
   *
   * @param checkpoint zxid of the checkpoint; null if there is none
   * @throws as `truncate`
   */
  async truncateLog(
    zxid: Zxid,
    lastZxid: Zxid,
    checkpoint: Zxid | null,
    { progress, isRedundant }: SyncChange,
  ): Promise<void> {
    if (compareInt64(lastZxid, zxid) <= 0) return;
    const { directories } = this.#loadOptions;
    const { snapshots } = await findDataFiles(directories, this.#ports.disk);
    const states = [...snapshots.map((file) => file.zxid), ...(checkpoint ? [checkpoint] : [])];
    const hasStateAt = states.some((state) => equalInt64(state, zxid));
    const keep = await this.#keepAs({ reason: TRUNC, lastZxid, isRedundant });
    await truncateUncommitted(
      { directories, zxid, hasStateAt, keep },
      { ...this.#ports, progress },
    );
    this.replaced.filled();
  }

  /**
   * Replaces all files by a snapshot of the leader's database. The previous files are moved to a
   * folder, unless the leader is known to have everything that they contain.
   *
   * @param own null if the files cannot be loaded
   * @throws the disk's errors
   */
  async replace(
    database: Database,
    own: OwnHistory | HistoryTrace | null,
    leaderEpoch: number,
    { reason, progress, isRedundant, copy }: ReplacementReport,
  ): Promise<void> {
    const lastZxid = own?.lastZxid ?? null;
    // If the quorum that has outvoted the files is wrong, they have the only right tree.
    const { directories } = this.#loadOptions;
    const isOutvoted =
      own === null && (await outvotedError(directories, this.#ports.disk)) !== null;
    const facts = { reason, lastZxid, isRedundant: isRedundant && !isOutvoted };
    const isKnown = own !== null && continuesFrom(database, own, leaderEpoch);
    const options = {
      ...this.#format,
      copy,
      keep: isKnown ? null : await this.#keepAs(facts),
      lastZxid,
    };
    await retryWhileDiskFull(
      () =>
        replaceHistory(database, directories, options, {
          ...this.#ports,
          progress,
        }),
      this.#ports.clock,
      this.#ports.onDiskFull,
    );
    this.replaced.filled();
  }

  /** Begins a file of the snapshot that a leader is sending; see SnapshotCopy. */
  copySnapshot(onProgress: () => void): SnapshotCopy {
    const dir = this.#loadOptions.directories.snapDir;
    const options = { ...this.#format, dir, id: this.#copyCount++ };
    return new SnapshotCopy(options, { ...this.#ports, onProgress });
  }

  get #format(): Omit<SnapshotFileOptions, 'dir'> {
    const { snapshotCompression, serializeLastProcessedZxid } = this.#config;
    return { compression: snapshotCompression, namesLastZxid: serializeLastProcessedZxid };
  }

  async #keepAs(facts: KeptAs['facts']): Promise<KeptAs> {
    return { folder: await this.replaced.fill(), facts };
  }
}
