import { hasCode } from '../../lib/error-code.ts';
import { withOpenFile } from '../../storage/disk/read-file.ts';
import type { Disk } from '../../storage/ports.ts';
import { compressionOfBytes } from '../../storage/snapshot/snapshot-format.ts';

/** Kind of a file according to its first bytes, not its name. */
export type FileKind = 'txn log' | 'snapshot' | 'compressed' | 'other' | 'directory' | 'missing';

const LONGEST_MAGIC_BYTES = 8;

/** Determines the kind of a file from its first bytes. */
export async function fileKindOf(path: string, disk: Disk): Promise<FileKind> {
  const start = Buffer.alloc(LONGEST_MAGIC_BYTES);
  try {
    await withOpenFile(disk, path, (file) => file.read(start, 0, start.length, 0));
  } catch (error) {
    if (hasCode(error, 'EISDIR')) return 'directory';
    if (hasCode(error, 'ENOENT', 'ENOTDIR')) return 'missing';
    throw error;
  }
  if (start.toString('latin1', 0, 4) === 'ZKLG') return 'txn log';
  if (start.toString('latin1', 0, 4) === 'ZKSN') return 'snapshot';
  return compressionOfBytes(start) === 'none' ? 'other' : 'compressed';
}
