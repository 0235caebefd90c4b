import type { Int64 } from 'jute-ts';
import {
  checkpointDirectory,
  type DataDirectories,
  type DataFiles,
  findDataFiles,
} from '../../../storage/files/data-directories.ts';
import type { CheckpointStore } from '../../../storage/ports.ts';
import { EPOCH_FILES } from '../../../storage/recovery/epoch-files.ts';
import { DEFAULT_HOLD_MS, RetentionHold } from '../../../storage/retention/retention-hold.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { type DataSource, namesIn } from '../data-source.ts';
import { dataDirectoriesOf } from '../load-data.ts';

/** Errors of a disk on which no hold can be placed: no permission, or no free space. */
const HOLD_REFUSALS: readonly unknown[] = ['EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT'];
/** Interval of renewals, well before the hold expires. */
const RENEW_MS = DEFAULT_HOLD_MS / 3;

/** A small file of the server that belongs to a backup, beside logs and snapshots. */
export type SmallFile = { readonly name: string; readonly text: string };

/**
 * The data directory of a server, running or not, as a backup reads it. The only file written there
 * is a hold.
 */
export class BackupSource {
  readonly data: DataSource;
  readonly directories: DataDirectories;
  readonly #ports: DiskPorts;
  #hold: RetentionHold | null = null;
  #renewedMs = 0;

  constructor(data: DataSource, ports: DiskPorts) {
    this.data = data;
    this.#ports = ports;
    this.directories = dataDirectoriesOf(data);
  }

  /**
   * Prevents an Okapi server from purging the files after `zxid`, until `release`. Apache's server
   * ignores holds, so none is placed there. Without a hold, files can vanish while they are read.
   */
  async hold(zxid: Int64): Promise<void> {
    const { snapDir, logDir } = this.directories;
    const names = (await namesIn(snapDir, this.#ports)) ?? [];
    const isOurs =
      names.includes('checkpoint') || (await this.#ports.directoryUser(logDir)) !== null;
    if (!isOurs) return;
    const name = `backup-${this.#ports.hashSeed.toString(16)}`;
    try {
      this.#hold = await RetentionHold.place({ snapDir, name, zxid }, this.#ports.disk);
      this.#renewedMs = this.#ports.clock.monotonicMs();
    } catch (error) {
      if (!HOLD_REFUSALS.includes((error as { code?: unknown }).code)) throw error;
      this.#ports.log.warn(
        { directory: snapDir, error: (error as Error).message },
        'cannot prevent the server from purging files during the backup; the backup starts again if files vanish',
      );
    }
  }

  /** Renews the hold if it is time to; call this regularly. */
  async keepHolding(): Promise<void> {
    if (this.#hold === null) return;
    const now = this.#ports.clock.monotonicMs();
    if (now - this.#renewedMs < RENEW_MS) return;
    this.#renewedMs = now;
    await this.#hold.renew();
  }

  /** Removes the hold. If that fails, it expires. */
  async release(): Promise<void> {
    await this.#hold?.release().catch(() => {});
    this.#hold = null;
  }

  files(): Promise<DataFiles> {
    return findDataFiles(this.directories, this.#ports.disk);
  }

  /** Returns the checkpoint store, not opened yet; null if there is none. */
  async checkpoint(): Promise<CheckpointStore | null> {
    const directory = checkpointDirectory(this.data.dataDir);
    if ((await namesIn(directory, this.#ports)) === null) return null;
    const user = await this.#ports.directoryUser(this.directories.logDir);
    return this.#ports.checkpoints(directory, { readOnly: true, isUnused: user === null });
  }

  /** Returns `myid` and the epoch files that exist. */
  async smallFiles(): Promise<{ readonly myid: string | null; readonly epochs: SmallFile[] }> {
    const { readText } = this.#ports;
    const epochs: SmallFile[] = [];
    for (const name of EPOCH_FILES) {
      const text = (await readText(`${this.directories.snapDir}/${name}`))?.text ?? null;
      if (text !== null) epochs.push({ name, text });
    }
    const myid = await readText(`${this.data.dataDir}/myid`);
    return { myid: myid?.text ?? null, epochs };
  }
}
