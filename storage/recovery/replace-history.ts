import type { Int64 } from 'jute-ts';
import { listOf, nullable, objectOf, parseShaped, TEXT } from '../../lib/json-shape.ts';
import type { Log } from '../../lib/log.ts';
import { compareInt64, equalInt64, int64FromHex } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import type { Database } from '../database.ts';
import { isLostContent } from '../disk/disk-full.ts';
import { isThere, removeFolder, removeIfThere } from '../disk/disk-promises.ts';
import { readSmallFile } from '../disk/read-file.ts';
import { replaceFile, TEMPORARY_PREFIX, temporaryPath } from '../disk/replace-file.ts';
import { type DataDirectories, findDataFiles, type ZxidFile } from '../files/data-directories.ts';
import {
  makeReplacedFolder,
  newReplacedFolder,
  replacedFolder,
  restoreCommand,
} from '../files/replaced-folder.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import type { CheckpointStore, Disk, LogClock, Progress } from '../ports.ts';
import { RecoveryError } from '../recovery-error.ts';
import type { SnapshotCopy } from '../snapshot/snapshot-copy.ts';
import {
  type SnapshotFileOptions,
  type SnapshotFilePorts,
  writeSnapshotFile,
} from '../snapshot/snapshot-file.ts';
import { snapshotFileName } from '../snapshot/snapshot-format.ts';
import type { KeptAs } from './keep-history.ts';

export type ReplaceHistoryOptions = Omit<SnapshotFileOptions, 'dir'> & {
  /** zxid of the last transaction in the current log; null if it is unknown. */
  readonly lastZxid: Int64 | null;
  /**
   * Folder for the current files. Null to remove them, because the new history is known to contain
   * all their transactions.
   */
  readonly keep: KeptAs | null;
  /** A file of the database that is already being written. */
  readonly copy?: SnapshotCopy | undefined;
};

type CompletionPorts = {
  readonly disk: Disk;
  readonly clock: Pick<LogClock, 'wallMs'>;
  readonly log: Log;
  /**
   * Store of the checkpoints; null if there is none. It must be closed before the call, and is
   * closed afterwards.
   */
  readonly checkpoints: CheckpointStore | null;
};

export type ReplaceHistoryPorts = SnapshotFilePorts &
  CompletionPorts & { readonly progress?: Progress };

/**
 * File that records which files are being replaced. It exists only during the replacement. Apache's
 * server ignores it.
 */
const PLAN_FILE = METADATA.snapDir.replacedBy;
/** Directory of the new snapshot until it is moved into place. */
const STAGE = 'new.history';

/**
 * The order of the steps:
 *
 * - 'snapshot first': the new snapshot has a later zxid than all current files. After it is in
 *   place, Apache's server also starts with it and ignores the old files. Before that, nothing has
 *   changed.
 * - 'logs first': the old history is ahead, so Apache's server would continue with it. Therefore
 *   the old logs are removed before the new snapshot is moved into place, the newest first, so that
 *   the remaining ones are a prefix of the old history.
 */
type Order = 'snapshot first' | 'logs first';

type Plan = {
  readonly order: Order;
  /** File name of the new snapshot. */
  readonly snapshot: string;
  /** Name of the folder for the current files; null to remove them. */
  readonly folder: string | null;
  /** Names of the current files. */
  readonly files: readonly string[];
};

const PLAN = objectOf<Plan>({
  order: (value) => value === 'snapshot first' || value === 'logs first',
  snapshot: TEXT,
  folder: nullable(TEXT),
  files: listOf(TEXT),
});

/**
 * Replaces the history on disk with a database that a leader has sent, atomically: after a crash at
 * any point, the next start finds the old or the new history. The directories must not be written
 * to meanwhile.
 *
 * The old files cannot stay in use beside the new state. They may contain transactions that no
 * quorum ever had, and at the end of an epoch nothing would show a gap between them and the new
 * state. They may also be the only copy of data that the leader never had, so they are moved and
 * not removed.
 *
 * After an error, the function can be called again with the same arguments.
 *
 * @throws the disk's errors
 */
export async function replaceHistory(
  database: Database,
  directories: DataDirectories,
  { keep, lastZxid, copy, ...options }: ReplaceHistoryOptions,
  ports: ReplaceHistoryPorts,
): Promise<void> {
  const { disk } = ports;
  const { snapDir } = directories;
  try {
    // An earlier call may have left only the last steps to do.
    if (await completeReplacement(directories, ports)) return;
  } catch (error) {
    if (!(error instanceof RecoveryError && error.code === 'DAMAGED_REPLACEMENT')) throw error;
    // The damaged plan stays until the new one replaces it, so no start trusts the old files.
    await removeLeftovers(directories, disk);
  }
  const stage = `${snapDir}/${STAGE}`;
  await disk.makeDirectory(stage);
  const zxid = database.lastTxnZxid;
  const snapshot = snapshotFileName({ zxid, compression: options.compression });
  if ((await copy?.moveTo(`${stage}/${snapshot}`, ports.progress)) !== true) {
    await writeSnapshotFile(database, { ...options, dir: stage }, ports);
  }
  if (keep !== null) await makeReplacedFolder(keep.folder, keep.facts, disk);
  const { logs, snapshots } = await findDataFiles(directories, disk);
  const plan: Plan = {
    order: lastZxid !== null && compareInt64(zxid, lastZxid) >= 0 ? 'snapshot first' : 'logs first',
    snapshot,
    folder: keep?.folder.name ?? null,
    files: [...logs, ...snapshots].map(({ name }) => name),
  };
  await replaceFile(disk, `${snapDir}/${PLAN_FILE}`, Buffer.from(JSON.stringify(plan)));
  await carryOut(plan, directories, ports);
}

/**
 * Completes a replacement that a crash has interrupted. Must be called before a start reads the
 * files. If the new state was not complete yet, the old one stays unchanged. Returns whether a
 * replacement was completed.
 *
 * @throws RecoveryError DAMAGED_REPLACEMENT, before any file is changed; the disk's errors
 */
export async function completeReplacement(
  directories: DataDirectories,
  ports: CompletionPorts,
): Promise<boolean> {
  const { disk, log } = ports;
  const { snapDir } = directories;
  const stored = await readPlan(snapDir, disk);
  const plan = stored && ('order' in stored ? stored : await planOf(stored, directories, ports));
  if (plan === null || !(await isBegun(plan, snapDir, disk))) {
    await forget(directories, disk);
    return false;
  }
  const foreignFile = await findForeignFile(plan, directories, disk);
  if (foreignFile === null) {
    // Without its snapshot, the plan would only take the data away.
    const isIn = (dir: string): Promise<boolean> => isThere(disk, `${dir}/${plan.snapshot}`);
    if (!(await isIn(`${snapDir}/${STAGE}`)) && !(await isIn(snapDir))) {
      throw damagedPlan(snapDir, `its snapshot ${plan.snapshot} is missing`);
    }
    await carryOut(plan, directories, ports);
    return true;
  }
  log.warn(
    { file: foreignFile, ...(plan.folder === null ? {} : { folder: `${snapDir}/${plan.folder}` }) },
    'cannot complete the replacement of the history: another server has written to this directory since; its files stay in use',
  );
  await forget(directories, disk);
  return false;
}

/** Returns whether the replacement has changed files in use. */
async function isBegun({ order, snapshot }: Plan, snapDir: string, disk: Disk): Promise<boolean> {
  return order === 'logs first' || !(await isThere(disk, `${snapDir}/${STAGE}/${snapshot}`));
}

/** Remove the plan first: a plan without the new snapshot means that the snapshot is in place. */
async function forget(directories: DataDirectories, disk: Disk): Promise<void> {
  await removeIfThere(disk, `${directories.snapDir}/${PLAN_FILE}`);
  await removeLeftovers(directories, disk);
}

async function carryOut(
  plan: Plan,
  directories: DataDirectories,
  ports: CompletionPorts,
): Promise<void> {
  const { disk, log, checkpoints } = ports;
  const { snapDir } = directories;
  const folder = plan.folder === null ? null : replacedFolder(directories, plan.folder);
  const target = folder?.directories.snapDir ?? null;
  const { logs, snapshots } = await findDataFiles(directories, disk);
  if (plan.order === 'snapshot first') await bringSnapshot(plan, snapDir, target, disk);
  for (const file of logs.toReversed()) {
    await takeAway(file, folder?.directories.logDir ?? null, disk);
  }
  await bringSnapshot(plan, snapDir, target, disk);
  for (const file of snapshots.toReversed()) {
    if (file.name !== plan.snapshot) await takeAway(file, target, disk);
  }
  if (checkpoints !== null) await takeCheckpointAway(checkpoints, target, disk);
  await removeLeftovers(directories, disk);
  await removeIfThere(disk, `${snapDir}/${METADATA.snapDir.outvoted}`);
  await removeIfThere(disk, `${snapDir}/${PLAN_FILE}`);
  const snapshot = `${snapDir}/${plan.snapshot}`;
  if (folder === null) {
    log.info({ snapshot }, 'replaced the history with a snapshot that continues it');
    return;
  }
  log.warn(
    { snapshot, folder: folder.path, restore: restoreCommand(folder) },
    'replaced the history of this server with a snapshot; the folder keeps the old files',
  );
}

/**
 * Moves the new snapshot into place, unless it is there already. If an old snapshot has the same
 * name, it is kept in `target`, unless that is null.
 */
async function bringSnapshot(
  { snapshot }: Plan,
  snapDir: string,
  target: string | null,
  disk: Disk,
): Promise<void> {
  const staged = `${snapDir}/${STAGE}/${snapshot}`;
  if (!(await isThere(disk, staged))) return;
  const path = `${snapDir}/${snapshot}`;
  const isKept = target === null || (await isThere(disk, `${target}/${snapshot}`));
  if (!isKept && (await isThere(disk, path))) await disk.link(path, `${target}/${snapshot}`);
  await disk.rename(staged, path);
}

/**
 * Moves a file to a directory, or removes it.
 *
 * @param target the directory; null to remove the file
 */
async function takeAway(
  { name, path }: ZxidFile,
  target: string | null,
  disk: Disk,
): Promise<void> {
  if (target === null) await disk.remove(path);
  else await disk.rename(path, `${target}/${name}`);
}

async function takeCheckpointAway(
  checkpoints: CheckpointStore,
  target: string | null,
  disk: Disk,
): Promise<void> {
  // The checkpoint was moved before a crash. The current one is new and empty.
  if (target !== null && (await isThere(disk, `${target}/checkpoint`))) return;
  // A checkpoint that cannot be opened must be moved too.
  await checkpoints.open().catch(() => null);
  await checkpoints.setAside(target === null ? null : `${target}/checkpoint`);
  await checkpoints.close();
}

/** Returns a file that is neither in the plan nor the new snapshot; null if there is none. */
async function findForeignFile(
  plan: Plan,
  directories: DataDirectories,
  disk: Disk,
): Promise<string | null> {
  const { logs, snapshots } = await findDataFiles(directories, disk);
  const known = new Set([...plan.files, plan.snapshot]);
  return [...logs, ...snapshots].find(({ name }) => !known.has(name))?.path ?? null;
}

/**
 * Returns the plan of an interrupted replacement; null if there is none. The first release wrote
 * only the zxid of the new snapshot, before that was complete, and removed all other files.
 *
 * @throws RecoveryError DAMAGED_REPLACEMENT; the disk's errors
 */
export async function readPlan(
  snapDir: string,
  disk: Pick<Disk, 'openForReading'>,
): Promise<Plan | Int64 | null> {
  const bytes = await readSmallFile(disk, `${snapDir}/${PLAN_FILE}`).catch((error: unknown) => {
    throw isLostContent(error) ? damagedPlan(snapDir, 'the disk cannot read it (EIO)') : error;
  });
  if (bytes === null) return null;
  const text = bytes.toString();
  const plan = int64FromHex(text) ?? parseShaped(text, PLAN);
  if (plan === null) throw damagedPlan(snapDir, 'this record of it is damaged');
  return plan;
}

function damagedPlan(snapDir: string, why: string): RecoveryError {
  return new RecoveryError({
    code: 'DAMAGED_REPLACEMENT',
    file: `${snapDir}/${PLAN_FILE}`,
    problem: `cannot complete an interrupted replacement of the data: ${why}`,
    remedy:
      'restore a backup; or, to start with the remaining logs and snapshots, which can lack writes, remove this file',
  });
}

/** Returns the plan for a zxid of the first release; null if its snapshot was not complete. */
async function planOf(
  zxid: Int64,
  directories: DataDirectories,
  ports: CompletionPorts,
): Promise<Plan | null> {
  const { logs, snapshots } = await findDataFiles(directories, ports.disk);
  const snapshot = snapshots.find((file) => equalInt64(file.zxid, zxid));
  if (snapshot === undefined) return null;
  // The new snapshot was still being written, so the one with the same zxid is the old one.
  if (await isThere(ports.disk, temporaryPath(snapshot.path))) return null;
  const folder = await newReplacedFolder(directories, ports);
  const reason = `replaced by the snapshot ${zxidToString(zxid)} of a leader`;
  await makeReplacedFolder(folder, { reason, lastZxid: null }, ports.disk);
  const files = [...logs, ...snapshots].map(({ name }) => name);
  return { order: 'logs first', snapshot: snapshot.name, folder: folder.name, files };
}

/**
 * Removes files that a crash left incomplete: a new history, and logs that were being truncated.
 */
async function removeLeftovers({ logDir, snapDir }: DataDirectories, disk: Disk): Promise<void> {
  await removeFolder(disk, `${snapDir}/${STAGE}`);
  await removeIfThere(disk, temporaryPath(`${snapDir}/${PLAN_FILE}`));
  for (const { name } of (await disk.listDirectory(logDir)) ?? []) {
    if (name.startsWith(`${TEMPORARY_PREFIX}log.`)) await removeIfThere(disk, `${logDir}/${name}`);
  }
}
