import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { zxidToString } from '../../protocol/zxid.ts';
import { retryWhileDiskFull } from '../disk/retry-while-disk-full.ts';
import { findDataFiles } from '../files/data-directories.ts';
import { restoreCommand } from '../files/replaced-folder.ts';
import { type PreparedCut, prepareCut, TruncateError } from '../log/truncate-log.ts';
import { retryOnPurge } from '../retention/retry-on-purge.ts';
import { type KeptAs, keepHistory } from './keep-history.ts';
import {
  type LoadedDatabase,
  type LoadOptions,
  type LoadPorts,
  loadDatabase,
} from './load-database.ts';

export type TruncateHistoryOptions = Omit<LoadOptions, 'upTo'> & {
  /** zxid of the last transaction to keep. */
  readonly zxid: Int64;
  readonly keep: KeptAs;
};

export type TruncatePorts = LoadPorts & {
  /** Called if the disk is full. The step is retried until there is free space. */
  readonly onDiskFull: (error: Error) => void;
};

type CutPorts = Pick<TruncatePorts, 'disk' | 'clock' | 'log' | 'onDiskFull'> &
  Partial<Pick<TruncatePorts, 'progress'>>;

/**
 * Removes the transactions above a zxid from a data directory, durably: from the log, and with the
 * states that contain them (snapshots and the checkpoint). Returns the database at that zxid,
 * loaded from the remaining files, so that a server whose tree is ahead can continue with it. The
 * directory must not be written to meanwhile.
 *
 * First, it checks without any change that the remaining files lead to the zxid. Then it keeps the
 * unchanged history in a folder. Then it removes the states, the newest first, and finally the end
 * of the log. So after a crash at any point, a start finds the history up to the zxid or further,
 * and the leader sends TRUNC again.
 *
 * The store of the checkpoints must be closed before the call. It is open afterwards, and empty
 * unless the database was loaded from its checkpoint.
 *
 * @throws TruncateError; RecoveryError; the disk's errors
 */
export async function truncateHistory(
  options: TruncateHistoryOptions,
  ports: TruncatePorts,
): Promise<LoadedDatabase> {
  const { zxid } = options;
  const loaded = await loadDatabase({ ...options, upTo: zxid }, ports);
  const last = loaded.database.lastProcessedZxid;
  if (!equalInt64(last, zxid)) {
    throw new TruncateError(
      `cannot truncate the history after ${zxidToString(zxid)}: the last txn up to there is ${zxidToString(last)}`,
    );
  }
  const cut = await prepare(options, equalInt64(loaded.start.zxid, zxid), ports);
  await removeStatesAbove(options, loaded, ports);
  await cut.carryOut();
  warn(options, ports);
  return loaded;
}

/**
 * Removes the transactions above a zxid from the log, for a server that has not applied any of them
 * and has written no state that contains them. The unchanged history is kept in a folder.
 *
 * @param options `hasStateAt` as in TruncateLogOptions.
 * @throws TruncateError; RecoveryError; the disk's errors
 */
export async function truncateUncommitted(
  options: Pick<TruncateHistoryOptions, 'directories' | 'zxid' | 'keep'> & {
    readonly hasStateAt: boolean;
  },
  ports: CutPorts,
): Promise<void> {
  const cut = await prepare(options, options.hasStateAt, ports);
  await cut.carryOut();
  warn(options, ports);
}

function warn(
  { zxid, keep }: Pick<TruncateHistoryOptions, 'zxid' | 'keep'>,
  { log }: Pick<TruncatePorts, 'log'>,
): void {
  const { folder, facts } = keep;
  log.warn(
    {
      zxid: zxidToString(zxid),
      lastZxid: facts.lastZxid === null ? null : zxidToString(facts.lastZxid),
      folder: folder.path,
      restore: restoreCommand(folder),
    },
    'truncated the history after the zxid, because the leader does not have the later transactions; the folder keeps the whole history',
  );
}

/** Does everything that needs disk space, before anything is changed. */
function prepare(
  { directories, zxid, keep }: Pick<TruncateHistoryOptions, 'directories' | 'zxid' | 'keep'>,
  hasStateAt: boolean,
  ports: CutPorts,
): Promise<PreparedCut> {
  const { disk, clock, onDiskFull } = ports;
  const attempt = async (): Promise<PreparedCut> => {
    const { logs } = await findDataFiles(directories, disk);
    const cut = await prepareCut({ logs, zxid, hasStateAt }, ports);
    await keepHistory({ ...keep, directories, zxid }, disk);
    return cut;
  };
  return retryWhileDiskFull(() => retryOnPurge(attempt), clock, onDiskFull);
}

async function removeStatesAbove(
  { zxid, keep }: TruncateHistoryOptions,
  { files, start }: LoadedDatabase,
  { checkpoints, disk, log }: LoadPorts,
): Promise<void> {
  const what = { zxid: zxidToString(zxid) };
  // A valid checkpoint that is not above the zxid is the state that the load begins with.
  if (checkpoints !== null && start.kind !== 'checkpoint') {
    const movedTo = `${keep.folder.directories.snapDir}/checkpoint`;
    await checkpoints.setAside(movedTo);
    log.info({ movedTo, ...what }, 'moved a checkpoint away, because the leader sent TRUNC');
  }
  const above = files.snapshots.filter((file) => compareInt64(file.zxid, zxid) > 0);
  for (const { path: file } of above.toReversed()) {
    await disk.remove(file);
    log.info({ file, ...what }, 'removed a snapshot, because the leader sent TRUNC');
  }
}
