import { basename } from 'node:path';
import { isDiskFull } from '../disk/disk-full.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { firstBytes, writeNewFile } from '../disk/new-file.ts';
import { withOpenFile } from '../disk/read-file.ts';
import { type StartWritePorts, writeAtStart } from '../disk/retry-while-disk-full.ts';
import type { DataDirectories } from '../files/data-directories.ts';
import {
  makeReplacedFolder,
  newReplacedFolder,
  type ReplacedFacts,
  type ReplacedFolder,
} from '../files/replaced-folder.ts';
import type { LogReplay } from '../log/log-replay.ts';
import type { CheckpointStore, Disk, LogClock, StoragePorts } from '../ports.ts';
import type { SkippedFile } from './starting-point.ts';

/**
 * Moves the states that a start has skipped into a folder, where they can be examined. If they
 * stayed, each start would try them again, and they would cause harm:
 *
 * - A purge reads only a few bytes of a snapshot, and does not detect that it is damaged. It would
 *   keep the damaged snapshot, and remove the state that was used instead, with the logs after it.
 * - A snapshot that is ahead of the logs contains parts of transactions that are no longer in the
 *   history. After the logs contain other transactions with those zxids, nothing would show that
 *   the snapshot belongs to another history.
 *
 * A snapshot that was not written completely stays, because nothing uses it.
 *
 * @throws the disk's errors
 */
export async function setAside(
  skipped: readonly SkippedFile[],
  directories: DataDirectories,
  ports: StoragePorts & { readonly checkpoints: CheckpointStore | null },
): Promise<void> {
  const { disk, log, checkpoints } = ports;
  // A checkpoint that cannot be opened here may be intact, and may be readable later.
  const states = skipped.filter(({ kind }) => kind === 'damaged' || kind === 'outdated');
  if (states.length === 0) return;
  const folder = await newReplacedFolder(directories, ports);
  const reason = states.map(({ error }) => `${error.file}: ${error.problem}`).join('; ');
  // The start has loaded the content of a corrupt state from other files. An outdated one, or one
  // that is ahead of the logs, may have writes that they lack.
  const isRedundant = states.every(({ error }) => error.code.startsWith('DAMAGED_'));
  const hasFolder = await tryMakeFolder(folder, { reason, lastZxid: null, isRedundant }, disk);
  for (const { path } of states) {
    const name = basename(path);
    // A new name takes no room: a full disk must not keep a server from starting.
    const movedTo = hasFolder ? `${folder.directories.snapDir}/${name}` : `${folder.path}.${name}`;
    if (path === checkpoints?.path) await checkpoints.setAside(movedTo);
    else await disk.rename(path, movedTo);
    log.warn({ file: path, movedTo }, 'moved away a file that the start could not use');
  }
}

/**
 * Copies the logs of a damaged member that the start is about to cut or remove. What looks like a
 * torn write there can be the remains of acknowledged transactions. Waits on a full disk.
 *
 * @throws the disk's errors
 */
export async function copyUncleanEnd(
  { tornTail, emptyFiles }: LogReplay['uncleanEnd'],
  directories: DataDirectories,
  ports: StartWritePorts & { readonly disk: Disk; readonly clock: LogClock },
): Promise<void> {
  const { disk, log } = ports;
  const paths = [...(tornTail === null ? [] : [tornTail.file]), ...emptyFiles];
  if (paths.length === 0) return;
  const folder = await newReplacedFolder(directories, ports);
  const reason = 'the end of the log was damaged';
  const facts = { reason, lastZxid: null };
  await writeAtStart(folder.path, () => makeReplacedFolder(folder, facts, disk), ports);
  for (const path of paths) {
    const copy = `${folder.directories.logDir}/${basename(path)}`;
    await writeAtStart(copy, () => copyLog(path, copy, disk), ports);
    log.warn({ file: path, copy }, 'kept a copy of a log whose end is damaged');
  }
}

/** Leaves out the preallocated zeros, which take no space in the log, but would in the copy. */
async function copyLog(path: string, copy: string, disk: Disk): Promise<void> {
  return withOpenFile(disk, path, async (file) => {
    let [readBytes, usedBytes] = [0, 0];
    for await (const chunk of firstBytes(file, file.bytes)) {
      readBytes += chunk.length;
      if (!chunk.equals(Buffer.alloc(chunk.length))) usedBytes = readBytes;
    }
    // A creation that fails on a full disk can leave the name.
    await removeIfThere(disk, copy);
    await writeNewFile(copy, firstBytes(file, usedBytes), disk, path);
  });
}

/** Returns whether the folder could be made. */
async function tryMakeFolder(
  folder: ReplacedFolder,
  facts: ReplacedFacts,
  disk: Disk,
): Promise<boolean> {
  try {
    await makeReplacedFolder(folder, facts, disk);
    return true;
  } catch (error) {
    if (!isDiskFull(error as Error)) throw error;
    return false;
  }
}
