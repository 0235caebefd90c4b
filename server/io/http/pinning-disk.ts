import { hasCode } from '../../../lib/error-code.ts';
import { type DataDirectories, findDataFiles } from '../../../storage/files/data-directories.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import type { ReadableFile } from '../../../storage/ports.ts';

/** A purge removes the oldest files, and rarely more than these during one query. */
const PINNED = { logs: 12, snapshots: 4 } as const;

/**
 * A disk on which the oldest logs and snapshots stay readable after a purge, because they are open.
 * Unlike a hold, this writes nothing, and no sequence of queries can keep a server from purging.
 */
export class PinningDisk extends FileDisk {
  readonly #pinned = new Map<string, ReadableFile>();

  async pin(directories: DataDirectories): Promise<void> {
    const { logs, snapshots } = await findDataFiles(directories, this);
    const files = [...logs.slice(0, PINNED.logs), ...snapshots.slice(0, PINNED.snapshots)];
    for (const { path } of files) {
      // The reader of the file reports why it cannot be opened.
      const file = await super.openForReading(path).catch(() => null);
      if (file !== null) this.#pinned.set(path, file);
    }
  }

  async unpin(): Promise<void> {
    const files = [...this.#pinned.values()];
    this.#pinned.clear();
    for (const file of files) await file.close();
  }

  override async openForReading(path: string): Promise<ReadableFile> {
    try {
      return await super.openForReading(path);
    } catch (error) {
      const file = this.#pinned.get(path);
      // Windows can keep the name of a removed file while it is open, and then reports EPERM.
      if (file === undefined || !hasCode(error, 'ENOENT', 'EPERM')) throw error;
      return { bytes: file.bytes, read: (...range) => file.read(...range), close: async () => {} };
    }
  }
}
