import { basename } from 'node:path';
import type { Disk, Progress } from '../ports.ts';

/** The part of a disk that reads files. */
export type ReadingDisk = Pick<Disk, 'openForReading'>;

/**
 * Returns a disk that reports how far each file was read.
 *
 * @param verb what is done with the files, as in `searching`
 */
export function reportingReads(disk: ReadingDisk, progress: Progress, verb: string): ReadingDisk {
  return {
    openForReading: async (path) => {
      const file = await disk.openForReading(path);
      progress.begin(`${verb} ${basename(path)}`, file.bytes);
      return {
        bytes: file.bytes,
        read: async (target, offset, length, position) => {
          const count = await file.read(target, offset, length, position);
          progress.advance(position + count);
          return count;
        },
        close: () => {
          progress.end();
          return file.close();
        },
      };
    },
  };
}
