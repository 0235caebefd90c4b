import type { Disk, WritableFile } from '../ports.ts';
import { closeFile, createFile, removeIfThere, writeBytes } from './disk-promises.ts';
import { temporaryPath } from './replace-file.ts';

/**
 * A file with one record of a fixed size, which is overwritten in place without a sync. After a
 * power failure it can have an earlier record or a torn one, so records need a checksum.
 */
export class RecordFile {
  readonly path: string;
  readonly #disk: Disk;
  #file: WritableFile | null = null;

  constructor(path: string, disk: Disk) {
    this.path = path;
    this.#disk = disk;
  }

  /**
   * The first record replaces the file of an earlier process, atomically and durably. One call at a
   * time.
   *
   * @throws the disk's errors
   */
  async write(record: Buffer): Promise<void> {
    if (this.#file !== null) return writeBytes(this.#file, record, 0);
    const disk = this.#disk;
    const temporary = temporaryPath(this.path);
    await removeIfThere(disk, temporary);
    const file = await createFile(disk, temporary, { synchronous: false, isShared: true });
    try {
      await writeBytes(file, record, 0);
      await disk.syncFile(temporary);
      await disk.rename(temporary, this.path);
    } catch (error) {
      await closeFile(file).catch(() => {});
      await removeIfThere(disk, temporary).catch(() => {});
      throw error;
    }
    this.#file = file;
  }

  /** No write may be pending. A later one replaces the file again. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    if (file !== null) await closeFile(file);
  }
}
