import {
  accessSync,
  constants,
  copyFileSync,
  existsSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hasCode } from '../../lib/error-code.ts';
import { lackingSize } from './lmdb-file.ts';

/**
 * How a checkpoint is opened:
 *
 * - 'write': by the server to which it belongs.
 * - 'read': for reading, possibly while that server is running. The reader registers in `lock.mdb`
 *   according to LMDB's rules, so that the server does not reuse the pages that the reader sees.
 *   The data is never changed, and no files are created.
 * - 'read unshared': for reading while no other process has it open. Not even `lock.mdb` is
 *   changed.
 */
export type LmdbAccess = 'write' | 'read' | 'read unshared';

/** The place where LMDB opens a checkpoint for reading. */
export type LmdbView = {
  readonly directory: string;
  /** Removes the files that were created for the view. Must be called after closing it. */
  remove(): void;
};

/**
 * Prepares for reading a checkpoint without changing its directory; returns null if there is none.
 * LMDB always uses or creates a `lock.mdb` beside the file that it opens. If that is not allowed,
 * the view is a temporary directory with a link to the file.
 *
 * @throws DamagedFileError; the system's errors
 */
export function viewForReading(
  directory: string,
  access: 'read' | 'read unshared',
): LmdbView | null {
  const file = join(directory, 'data.mdb');
  if (!existsSync(file) || statSync(file).size === 0) return null;
  const neededBytes = lackingSize(file);
  // A process that has the checkpoint open has created this file, and has made sure that the data
  // file is complete.
  if (access === 'read' && canEnter(join(directory, 'lock.mdb')))
    return { directory, remove: () => {} };
  const own = mkdtempSync(join(tmpdir(), 'okapi-checkpoint-'));
  const ownFile = join(own, 'data.mdb');
  const remove = (): void => rmSync(own, { recursive: true, force: true });
  try {
    // On Windows, a symbolic link needs a privilege.
    if (neededBytes === null && process.platform !== 'win32') {
      symlinkSync(realpathSync(file), ownFile);
    } else {
      copyFileSync(file, ownFile, constants.COPYFILE_FICLONE);
      if (neededBytes !== null) truncateSync(ownFile, neededBytes);
    }
  } catch (error) {
    remove();
    throw error;
  }
  return { directory: own, remove };
}

/**
 * Returns whether readers can register in the lock file. They cannot if the file does not exist or
 * the file system is read-only; then no server has the checkpoint open. A missing permission is an
 * error: LMDB would read anyway, and the server would not know about the reader.
 *
 * @throws the system's errors
 */
function canEnter(lockFile: string): boolean {
  try {
    // To close the file would release the locks of every other reader in this process.
    accessSync(lockFile, constants.R_OK | constants.W_OK);
    return true;
  } catch (error) {
    if (hasCode(error, 'ENOENT', 'EROFS')) return false;
    throw error;
  }
}
