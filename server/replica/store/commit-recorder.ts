import type { CommittedWrite, EpochIds } from '../../../election/membership/lineage.ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { RecordFile } from '../../../storage/disk/record-file.ts';
import type { WatchedDisk } from '../../../storage/disk/watched-disk.ts';
import { encodeCommitRecord } from '../../../storage/metadata/commit-record.ts';
import { METADATA } from '../../../storage/metadata/metadata-names.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { Clock } from '../../ports.ts';

type CurrentEpoch = { readonly current: number; readonly ids: EpochIds };
export type CommitRecorderPorts = {
  readonly disk: Disk & Partial<Pick<WatchedDisk, 'inTurn'>>;
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly log: Log;
  /** Resolves when the log has everything up to `zxid` on disk; rejects if it never will. */
  readonly logged?: (zxid: Zxid) => Promise<void>;
};

/** Time between two writes of the file, and so the age of the commits that a crash can hide. */
const PAUSE_MS = 100;

/**
 * The last write that a server knows to be committed. The log does not show it, because its end may
 * be lost, or never have reached a quorum.
 *
 * The file is not synced, and no request waits for it. A record that is too old or missing protects
 * fewer writes, but never keeps a server out. It is written after the log, so a log that ends
 * before it is damaged.
 */
export class CommitRecorder {
  readonly #file: RecordFile;
  readonly #epochs: CurrentEpoch;
  readonly #ports: CommitRecorderPorts;
  #kind: 'member' | 'running' | 'stopped';
  #zxid: Zxid | null;
  #isStored = true;
  /** The last write of the file, until the pause after it has ended; else null. */
  #writing: Promise<void> | null = null;
  #pause: Timer | null = null;
  #isClosed = false;
  #hasWarned = false;

  constructor(
    start: { readonly snapDir: string; readonly zxid: Zxid | null; readonly isStandalone?: true },
    epochs: CurrentEpoch,
    ports: CommitRecorderPorts,
  ) {
    this.#file = new RecordFile(`${start.snapDir}/${METADATA.snapDir.committed}`, ports.disk);
    this.#kind = start.isStandalone ? 'running' : 'member';
    this.#zxid = start.zxid;
    this.#epochs = epochs;
    this.#ports = ports;
  }

  /** Undefined if no write is known to be committed. */
  get write(): CommittedWrite | undefined {
    return this.#zxid === null ? undefined : { zxid: this.#zxid, byEpoch: this.#epochs.current };
  }

  /** Stores a first record durably, so that `advance` needs a single write. Never rejects. */
  open(zxid: Zxid): Promise<void> {
    this.#zxid = zxid;
    return this.#storeAfterLog();
  }

  advance(zxid: Zxid): void {
    this.#zxid = zxid;
    this.#isStored = false;
    if (this.#writing === null) this.#storeAndPause();
  }

  /** Stores the last record, and closes the file. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
    this.#pause?.cancel();
    if (this.#kind === 'running' && this.#zxid !== null) {
      this.#kind = 'stopped';
      this.#isStored = false;
    }
    if (!this.#isStored) await this.#storeAfterLog();
    await this.#file.close().catch((error) => this.#warn(error));
  }

  #storeAndPause(): void {
    this.#writing = null;
    if (this.#isStored || this.#isClosed) return;
    this.#writing = this.#storeAfterLog().then(() => {
      this.#pause = this.#ports.clock.setTimer(PAUSE_MS, () => this.#storeAndPause());
    });
  }

  /** After an error, the next commit tries again. */
  async #storeAfterLog(): Promise<void> {
    const { disk, logged } = this.#ports;
    const { current: epoch, ids } = this.#epochs;
    const record = { kind: this.#kind, epoch, id: ids.get(epoch), zxid: this.#zxid! } as const;
    const store = (): Promise<void> => this.#file.write(encodeCommitRecord(record));
    this.#isStored = true;
    try {
      // A quorum can commit before this log has the txn.
      await logged?.(record.zxid);
      await (disk.inTurn?.(this.#file.path, store) ?? store());
    } catch (error) {
      this.#warn(error);
    }
  }

  #warn(error: unknown): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#ports.log.warn(
      { file: this.#file.path, error: String(error) },
      'cannot record the last commit: after a restart, this server may not notice that it is lost; check the disk',
    );
  }
}
