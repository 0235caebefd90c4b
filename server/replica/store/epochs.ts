import assert from 'node:assert';
import {
  type EpochIds,
  epochIdsUpTo,
  formatEpochIds,
  NO_EPOCH_IDS,
  parseEpochIds,
} from '../../../election/membership/lineage.ts';
import type { Log } from '../../../lib/log.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { temporaryCause } from '../../../storage/disk/disk-full.ts';
import { RecordFile } from '../../../storage/disk/record-file.ts';
import { replaceFile } from '../../../storage/disk/replace-file.ts';
import { retryWhileDiskFull } from '../../../storage/disk/retry-while-disk-full.ts';
import { encodeCommitRecord } from '../../../storage/metadata/commit-record.ts';
import {
  type EpochFile,
  encodeEpochRecord,
  lowerCurrentEpoch,
  type StartEpochs,
  writeEpoch,
  writeEpochIds,
  writeSpareEpoch,
} from '../../../storage/metadata/epoch-files.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { Clock } from '../../ports.ts';
import { CommitRecorder, type CommitRecorderPorts } from './commit-recorder.ts';

export type EpochsPorts = {
  readonly disk: Disk;
  readonly clock: Pick<Clock, 'setTimer' | 'monotonicMs'>;
  readonly log: Log;
  readonly onFatal: (error: Error) => void;
};

export type OpenedEpochs = StartEpochs & {
  /** See `Epochs.skipped`. */
  readonly skipped?: number;
  /** See `Epochs.source`. Absent if the current epoch is stored. */
  readonly source?: 'none' | 'files';
  /** See `Epochs.standalone`. */
  readonly standalone?: number | undefined;
  /** The last write that is known to be committed; see `CommitRecorder`. */
  readonly committed?: Zxid | null;
  /** Whether the epochs are derived from other files, so that `acceptedEpoch` must be written. */
  readonly isSalvaged?: boolean;
  /** Whether `epochIds` is damaged or has no checksum, so that even the same ids are written. */
  readonly areIdsUnchecked?: boolean;
};

/**
 * Accepted and current epoch of a member of an ensemble. All values that can be read here are on
 * disk.
 */
export class Epochs {
  /** Highest epoch that an earlier restore of the same backup may have used; else 0. */
  readonly skipped: number;
  /** The last epoch that this server has begun as a standalone server, if there is one. */
  readonly standalone: number | undefined;
  readonly commitRecorder: CommitRecorder;
  readonly #snapDir: string;
  readonly #ports: EpochsPorts;
  #accepted: number;
  #isAcceptedStored: boolean;
  #current: number;
  #source: 'none' | 'files' | 'stored';
  #ids: EpochIds;
  /** Content of the file with the ids once all pending writes are complete; null if unchecked. */
  #idsText: string | null;
  #written: Promise<void> = Promise.resolve();
  readonly #record: RecordFile;
  /** The writes of the epoch record, for which no election waits; null after `close`. */
  #recorded: Promise<void> | null = Promise.resolve();
  /**
   * Current epoch in the spare file, which Apache's server reads if the history has later epochs;
   * null if it is unknown.
   */
  #spare: number | null = null;

  /** @param snapDir the `version-2` directory of the snapshots */
  constructor(
    snapDir: string,
    start: OpenedEpochs,
    ports: EpochsPorts & Pick<CommitRecorderPorts, 'logged'>,
  ) {
    this.standalone = start.standalone;
    this.skipped = start.skipped ?? 0;
    this.commitRecorder = new CommitRecorder(
      { snapDir, zxid: start.committed ?? null },
      this,
      ports,
    );
    this.#snapDir = snapDir;
    this.#ports = ports;
    this.#accepted = start.accepted;
    this.#isAcceptedStored = start.isSalvaged !== true;
    this.#current = start.current;
    this.#source = start.source ?? 'stored';
    this.#idsText = start.areIdsUnchecked === true ? null : (start.ids ?? '');
    this.#record = new RecordFile(`${snapDir}/${METADATA.snapDir.epochs}`, ports.disk);
    // The ids are incomplete if Apache's server has run on this directory since, and may have
    // replaced the history.
    this.#ids = epochIdsUpTo(parseEpochIds(start.ids ?? '') ?? NO_EPOCH_IDS, start.current);
  }

  /** Highest epoch that this server has promised to follow (`acceptedEpoch`). */
  get accepted(): number {
    return this.#accepted;
  }

  /** Epoch of the last leader whose history this server has (`currentEpoch`). */
  get current(): number {
    return this.#current;
  }

  /**
   * Where the current epoch is from. `none`: this server has never had the whole history of a
   * leader. `files`: it has znodes from elsewhere, and has taken part in no election with them.
   */
  get source(): 'none' | 'files' | 'stored' {
    return this.#source;
  }

  /** Ids of the epochs in this history, as far as they are known. */
  get ids(): EpochIds {
    return this.#ids;
  }

  /**
   * Promises to follow no leader of an earlier epoch; the promise of a later epoch remains. All
   * writes are executed one after the other, in the order of the calls; `done` is called when they
   * are durable.
   *
   * @param ids as for `enter`; written now because that takes no additional time, and valid from
   *   `enter` on
   */
  accept(epoch: number, ids: EpochIds, done: () => void): void {
    this.#then(async () => {
      const accepted = Math.max(epoch, this.#accepted);
      // The leader of the epoch may send transactions of epochs after the current one.
      await Promise.all([
        this.#writeSpare(),
        this.#write('acceptedEpoch', accepted),
        this.#writeIds(ids),
      ]);
      this.#accepted = accepted;
      this.#writeRecord();
    }, done);
  }

  /**
   * Records that this server has the history of the leader of `epoch`.
   *
   * @param ids of the epochs in this history; none if the leader does not send them
   */
  enter(epoch: number, ids: EpochIds, done: () => void): void {
    this.#then(async () => {
      assert(epoch <= this.#accepted, 'an epoch must be accepted before its history');
      if (!this.#isAcceptedStored) await this.#write('acceptedEpoch', this.#accepted);
      this.#isAcceptedStored = true;
      await this.#writeIds(ids);
      await (epoch < this.#current ? this.#lower(epoch) : this.#write('currentEpoch', epoch));
      this.#current = epoch;
      this.#source = 'stored';
      this.#ids = ids;
      this.#writeRecord();
    }, done);
  }

  /** Records that the current epoch has no other voter, like that of a standalone server. */
  recordAlone(): void {
    const { current: epoch, ids } = this;
    const record = { kind: 'standalone', epoch, id: ids.get(epoch)!, previous: epoch } as const;
    const name = METADATA.snapDir.standaloneEpoch;
    const write = (disk: Disk): Promise<void> =>
      replaceFile(disk, `${this.#snapDir}/${name}`, encodeCommitRecord(record));
    this.#then(
      () => this.#retryWhileDiskFull(name, write),
      () => {},
    );
  }

  /** Resolves when all pending writes are complete. */
  settled(): Promise<void> {
    return this.#written;
  }

  /** Completes the commit record and the epoch record, and closes their files. Never rejects. */
  async close(): Promise<void> {
    const closed = this.#recorded?.then(() => this.#record.close());
    this.#recorded = null;
    await Promise.allSettled([closed, this.commitRecorder.close()]);
  }

  #then(write: () => Promise<void>, done: () => void): void {
    this.#written = this.#written
      .then(write)
      .then(done, (error: Error) => this.#ports.onFatal(error))
      // Written now, when nothing waits for it, and not when the next leader does.
      .then(() => this.#writeSpare());
  }

  async #writeIds(ids: EpochIds): Promise<void> {
    const text = formatEpochIds(ids);
    if (text === this.#idsText) return;
    await this.#retryWhileDiskFull('epochIds', (disk) => writeEpochIds(this.#snapDir, text, disk));
    this.#idsText = text;
  }

  async #lower(epoch: number): Promise<void> {
    await this.#recorded;
    await this.#record.close();
    await this.#retryWhileDiskFull('currentEpoch', (disk) =>
      lowerCurrentEpoch(this.#snapDir, epoch, disk),
    );
  }

  #writeRecord(): void {
    if (this.#recorded === null) return;
    // An epoch that is derived from the data is not in `currentEpoch` yet.
    const current = this.#source === 'stored' ? this.#current : 0;
    const record = encodeEpochRecord({ accepted: this.#accepted, current });
    this.#recorded = this.#recorded
      .then(() => this.#record.write(record))
      .catch((error: unknown) =>
        this.#ports.log.warn(
          { file: this.#record.path, error: String(error) },
          'cannot record the epochs: the next start may not notice damage to them; check the disk',
        ),
      );
  }

  async #writeSpare(): Promise<void> {
    const epoch = this.#current;
    if (this.#spare === epoch) return;
    const { disk, log } = this.#ports;
    try {
      await writeSpareEpoch(this.#snapDir, epoch, disk);
      this.#spare = epoch;
    } catch (error) {
      // This server does not need the file.
      log.warn({ error: String(error) }, 'cannot write currentEpoch.tmp');
    }
  }

  #write(file: EpochFile, epoch: number): Promise<void> {
    return this.#retryWhileDiskFull(file, (disk) => writeEpoch(this.#snapDir, file, epoch, disk));
  }

  /**
   * Writes a file. If the disk is full, waits and retries, as the transaction log does; until then,
   * the file keeps its previous content.
   */
  #retryWhileDiskFull(file: string, write: (disk: Disk) => Promise<void>): Promise<void> {
    const { disk, clock, log } = this.#ports;
    return retryWhileDiskFull(
      () => write(disk),
      clock,
      (error) =>
        log.error(
          { file, error: error.message },
          `cannot write an epoch yet: ${temporaryCause(error)}`,
        ),
    );
  }
}
