import { gunzipSync, gzipSync } from 'node:zlib';
import type { Chunks } from '../../storage/ports.ts';
import { type GzipCodec, GzipError } from '../../storage/snapshot/snapshot-stream.ts';

/**
 * Synchronous gzip in this thread. The completion of work in other threads has no fixed order, so a
 * seed could not reproduce it.
 */
export const SIM_GZIP: GzipCodec = {
  async *compress(chunks) {
    yield gzipSync(await whole(chunks));
  },
  async *decompress(chunks) {
    yield inflated(await whole(chunks));
  },
};

function inflated(bytes: Buffer): Buffer {
  try {
    return gunzipSync(bytes);
  } catch (error) {
    throw new GzipError((error as Error).message, { cause: error });
  }
}

async function whole(chunks: Chunks): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const chunk of chunks) parts.push(Buffer.from(chunk));
  return Buffer.concat(parts);
}
