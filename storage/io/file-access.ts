import { fchmod, fchown, fstat, promises } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { nullIfMissing } from '../../lib/error-code.ts';

/** Mode of a file that only its owner can use. */
export const PRIVATE_MODE = 0o600;

/**
 * Modes of all that a server or a command creates for data or logs, which the umask can only
 * narrow. Other users get nothing, because the files have the values that ACLs protect.
 */
export const FILE_MODE = 0o640;
export const DIRECTORY_MODE = 0o750;

/** Mode of a directory that other users must pass, but in which they may replace nothing. */
export const PARENT_MODE = 0o755;

const DATA_FILE = /(^|\.)(log|snapshot)\.[\da-f]+(\.|$)|^data\.mdb$/;

/** Who may use a file. */
export type FileAccess = { readonly mode: number; readonly uid: number; readonly gid: number };

/** Returns the access to a file or directory; null if it does not exist. */
export async function accessOf(path: string): Promise<FileAccess | null> {
  const stats = await promises.stat(path).catch(nullIfMissing);
  return stats && { mode: stats.mode & 0o777, uid: stats.uid, gid: stats.gid };
}

/**
 * Creates a directory for data that root may give to another user, who must then pass its parents.
 * Resolves with false if it exists.
 */
export async function makeDirectoryForOther(directory: string): Promise<boolean> {
  await promises.mkdir(path.dirname(directory), { recursive: true, mode: PARENT_MODE });
  return (await promises.mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })) !== undefined;
}

/** Whether every user who reaches a data directory can read a log, snapshot or checkpoint in it. */
export async function hasOpenData(dataDir: string): Promise<boolean> {
  // Windows has no such modes.
  if (process.platform === 'win32') return false;
  return (await allowsOthers(dataDir, 0o1)) && hasOpenFile(`${dataDir}/version-2`);
}

/** The same for one file of the directory. */
export async function isOpenFile(dataDir: string, name: string): Promise<boolean> {
  if (process.platform === 'win32') return false;
  return (await allowsOthers(dataDir, 0o1)) && allowsOthers(`${dataDir}/${name}`, 0o4);
}

async function hasOpenFile(directory: string): Promise<boolean> {
  if (!(await allowsOthers(directory, 0o1))) return false;
  for (const entry of await promises.readdir(directory, { withFileTypes: true }).catch(() => [])) {
    const file = `${directory}/${entry.name}`;
    const isOpen = entry.isDirectory()
      ? await hasOpenFile(file)
      : DATA_FILE.test(entry.name) && (await allowsOthers(file, 0o4));
    if (isOpen) return true;
  }
  return false;
}

async function allowsOthers(file: string, bit: number): Promise<boolean> {
  return (((await accessOf(file).catch(() => null))?.mode ?? 0) & bit) !== 0;
}

/**
 * Gives an open file, which was created with `PRIVATE_MODE`, this access as far as the user and the
 * file system allow it. Never rejects: the file then stays private.
 */
export async function applyAccess(fd: number, { mode, uid, gid }: FileAccess): Promise<void> {
  const chown = promisify(fchown);
  try {
    // Only root can give a file away, and other users can choose only among their groups.
    await chown(fd, uid, gid)
      .catch(() => chown(fd, -1, gid))
      .catch(() => {});
    const actual = await promisify(fstat)(fd);
    // With another group, each user has only what both the group and the others had.
    const common = mode & (mode >> 3) & 0o7;
    const rest = actual.gid === gid ? mode & 0o77 : common * 0o11;
    await promisify(fchmod)(fd, (actual.uid === uid ? mode & 0o700 : PRIVATE_MODE) | rest);
  } catch {
    // Some file systems have no modes.
  }
}
