import type { Database } from '../../storage/database.ts';
import type { ZxidFile } from '../../storage/files/data-directories.ts';
import type { ReadableFile } from '../../storage/ports.ts';
import { SnapshotCut } from '../../storage/snapshot/snapshot-cut.ts';
import { snapshotFileName } from '../../storage/snapshot/snapshot-format.ts';

const CHUNK_BYTES = 1 << 20;
const STEP_NODES = 1024;

/** A snapshot file of a database, for a reader that must not write to the server's directory. */
export class MemorySnapshot implements ReadableFile {
  readonly file: ZxidFile;
  readonly bytes: number;
  readonly #chunks: Buffer[] = [];

  /** @param path names it in messages and in the manifest */
  constructor(database: Database, path: string) {
    const options = { namesLastZxid: database.tree.digestEnabled, chunkBytes: CHUNK_BYTES };
    const cut = new SnapshotCut(database, (chunk) => void this.#chunks.push(chunk), options);
    while (!cut.step(STEP_NODES));
    const { zxid } = cut.facts;
    this.file = { name: snapshotFileName({ zxid, compression: 'none' }), path, zxid };
    this.bytes = this.#chunks.reduce((sum, { length }) => sum + length, 0);
  }

  async read(target: Buffer, offset: number, length: number, position: number): Promise<number> {
    let [start, count] = [0, 0];
    for (const chunk of this.#chunks) {
      const from = position + count - start;
      if (count < length && from < chunk.length) {
        count += chunk.subarray(from, from + length - count).copy(target, offset + count);
      }
      start += chunk.length;
    }
    return count;
  }

  async close(): Promise<void> {}
}
