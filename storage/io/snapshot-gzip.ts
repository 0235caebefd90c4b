import { createGunzip, createGzip, type Gunzip, type Gzip } from 'node:zlib';
import type { Chunks } from '../ports.ts';
import { type GzipCodec, GzipError } from '../snapshot/snapshot-stream.ts';

const CHUNK_BYTES = 256 << 10;

/** Implements gzip with zlib on libuv's thread pool. */
export class NodeGzip implements GzipCodec {
  compress(chunks: Chunks): Chunks {
    return through(createGzip({ chunkSize: CHUNK_BYTES }), chunks);
  }

  async *decompress(chunks: Chunks): AsyncGenerator<Buffer> {
    try {
      yield* through(createGunzip({ chunkSize: CHUNK_BYTES }), chunks);
    } catch (error) {
      if (!isZlibError(error)) throw error;
      throw new GzipError(error.message, { cause: error });
    }
  }
}

/**
 * Returns the output of a transform for the chunks. It receives each chunk after it has processed
 * the previous one.
 */
async function* through(transform: Gzip | Gunzip, chunks: Chunks): AsyncGenerator<Buffer> {
  const fed = feed(transform, chunks).catch((error: unknown) => {
    transform.destroy(error instanceof Error ? error : new Error(String(error)));
  });
  try {
    for await (const chunk of transform) yield chunk as Buffer;
  } finally {
    transform.destroy();
    await fed;
  }
}

/** Writes chunks to a transform, one after the other, until it is closed for any reason. */
async function feed(transform: Gzip | Gunzip, chunks: Chunks): Promise<void> {
  let onClosed = (): void => {};
  // A transform that fails or is destroyed never calls back for the current chunk.
  transform.once('close', () => onClosed());
  for await (const chunk of chunks) {
    if (transform.destroyed) return;
    await new Promise<void>((resolve) => {
      onClosed = resolve;
      // Errors are thrown to the reader of the output.
      transform.write(chunk, () => resolve());
    });
  }
  if (!transform.destroyed) transform.end();
}

function isZlibError(error: unknown): error is Error {
  return error instanceof Error && String((error as NodeJS.ErrnoException).code).startsWith('Z_');
}
