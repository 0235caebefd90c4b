import type { Int64 } from 'jute-ts';
import { hasCode } from '../../lib/error-code.ts';
import { compareInt64, incrementInt64 } from '../../protocol/int64.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import {
  makeReplacedFolder,
  type ReplacedFacts,
  type ReplacedFolder,
} from '../files/replaced-folder.ts';
import { logsFrom } from '../log/log-search.ts';
import type { Disk } from '../ports.ts';
import { listFileSizes } from '../retention/file-listing.ts';

/** The folder that keeps a history, and the reason. */
export type KeptAs = { readonly folder: ReplacedFolder; readonly facts: ReplacedFacts };

export type KeepHistoryOptions = KeptAs & {
  readonly directories: DataDirectories;
  /** zxid of the last transaction that stays in use. */
  readonly zxid: Int64;
};

/**
 * Keeps a copy of a history before its end is removed. Creates hard links in a folder to all files
 * that are needed to load the history as it is; they take no disk space as long as the files are
 * also in use. These are the snapshots and logs above `zxid`, the newest snapshot that is not above
 * it, and the logs from there on. A checkpoint must be moved instead.
 *
 * After an error, the function can be called again with the same arguments.
 *
 * @throws the disk's errors
 */
export async function keepHistory(
  { directories, folder, facts, zxid }: KeepHistoryOptions,
  disk: Disk,
): Promise<void> {
  const { logs, snapshots } = await listFileSizes(directories, disk);
  await makeReplacedFolder(folder, facts, disk);
  const base = snapshots.findLast((file) => file.isWhole && compareInt64(file.zxid, zxid) <= 0);
  for (const { name, path, zxid: ofFile } of snapshots) {
    if (compareInt64(ofFile, base?.zxid ?? zxid) < 0) continue;
    await link(path, `${folder.directories.snapDir}/${name}`, disk);
  }
  for (const { name, path } of base ? logsFrom(logs, incrementInt64(base.zxid)) : logs) {
    await link(path, `${folder.directories.logDir}/${name}`, disk);
  }
}

async function link(from: string, to: string, disk: Disk): Promise<void> {
  try {
    await disk.link(from, to);
  } catch (error) {
    // The link was created by an earlier call.
    if (!hasCode(error, 'EEXIST')) throw error;
  }
}
