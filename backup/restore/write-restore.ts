import type { Database } from '../../storage/database.ts';
import { replaceFile } from '../../storage/disk/replace-file.ts';
import { dataDirectories } from '../../storage/files/data-directories.ts';
import { type Epochs, writeEpoch } from '../../storage/metadata/epoch-files.ts';
import { METADATA } from '../../storage/metadata/metadata-names.ts';
import { formatRestoreRecord } from '../../storage/metadata/restore-record.ts';
import type { Disk } from '../../storage/ports.ts';
import type { SnapshotFile } from '../../storage/snapshot/snapshot-file.ts';
import { snapshotFileName } from '../../storage/snapshot/snapshot-format.ts';
import { type WritePorts, writeFirstState } from './checked-snapshot.ts';
import {
  beginNewHistory,
  branchEpochOf,
  type NewHistory,
  type NewHistoryOptions,
} from './new-history.ts';
import { type RestoreTarget, withFreeTarget } from './restore-target.ts';

export type RestoreOptions = RestoreTarget & {
  /** See `RestoreRecord`. */
  readonly request: string;
  /** Content of the backup's `myid`, for a target without an id; null if it has none. */
  readonly originalMyid: string | null;
  readonly history:
    | (NewHistoryOptions & {
        readonly kind: 'new';
        /** Time of the newest txn in the whole backup; null if no log has it. */
        readonly newestMs: number | null;
      })
    | { readonly kind: 'exact'; readonly epochs: Epochs };
};

export type WrittenRestore = {
  readonly file: SnapshotFile;
  /** Null for an exact copy. */
  readonly history: NewHistory | null;
  /** The id in the target's `myid`; null if there is none. */
  readonly myid: string | null;
  /** Names of the files that were taken over from the backup. */
  readonly copied: readonly string[];
};

/**
 * Writes a data directory on which Okapi and Apache ZooKeeper start. After an interruption at any
 * step, it can be called again, also for another state.
 *
 * @param database is changed for a new history, so each call needs one of its own
 * @throws BackupError; the disk's errors
 */
export async function writeRestore(
  database: Database,
  options: RestoreOptions,
  ports: WritePorts,
): Promise<WrittenRestore> {
  const { disk } = ports;
  const { request, history: wanted } = options;
  const { snapDir: dir, logDir } = dataDirectories(options);
  const history = wanted.kind === 'new' ? beginNewHistory(database, wanted) : null;
  const newestMs = wanted.kind === 'new' ? wanted.newestMs : null;
  const zxid = database.lastTxnZxid;
  const record = formatRestoreRecord({
    version: 1,
    request,
    snapshot: snapshotFileName({ zxid, compression: 'none' }),
    history: history && { epoch: history.epoch, backupMs: newestMs ?? history.changedMs },
  });
  for (const it of new Set([logDir, dir])) await disk.makeDirectory(it);
  return withFreeTarget(options, disk, async (free) => {
    // Only the previous record shows that these files are leftovers.
    for (const path of free.leftovers) await disk.remove(path);
    await replaceFile(disk, `${dir}/${METADATA.snapDir.pendingRestore}`, record);
    const ownId = options.myid === null ? free.myid : `${options.myid}\n`;
    const myid = ownId ?? options.originalMyid;
    const copied = myid === ownId ? [] : ['myid'];
    if (myid !== null && myid.trim() !== free.myid) {
      await replaceFile(disk, `${options.dataDir}/myid`, Buffer.from(myid));
    }
    const epochs = history && { ...history, earlier: [branchEpochOf(history.epoch)] };
    const file = await writeFirstState(database, { dir, epochs }, ports);
    if (wanted.kind === 'exact')
      copied.push(...(await copyEpochs(dir, wanted.epochs, zxid.hi, disk)));
    await disk.rename(
      `${dir}/${METADATA.snapDir.pendingRestore}`,
      `${dir}/${METADATA.snapDir.completeRestore}`,
    );
    return { file, history, myid: myid?.trim() ?? null, copied };
  });
}

/**
 * Writes the epochs that a backup has, and returns the names of their files. No server starts with
 * epochs below that of its data, so those are raised.
 */
async function copyEpochs(
  dir: string,
  { accepted, current }: Epochs,
  ofData: number,
  disk: Disk,
): Promise<readonly string[]> {
  const least = Math.max(ofData, current ?? 0);
  const names: string[] = [];
  for (const [name, epoch] of [
    ['acceptedEpoch', accepted],
    ['currentEpoch', current],
  ] as const) {
    if (epoch === null) continue;
    await writeEpoch(dir, name, Math.max(epoch, least), disk);
    names.push(name);
  }
  return names;
}
