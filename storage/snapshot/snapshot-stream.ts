import type { Chunks, ReadableFile } from '../ports.ts';
import { SnappyError, snappyCompressed, snappyDecompressed } from './snappy-stream.ts';
import { SnapshotError } from './snapshot-error.ts';
import type { SnapshotCompression } from './snapshot-format.ts';

/** Compresses and decompresses gzip; implemented in `io/snapshot-gzip.ts`. */
export interface GzipCodec {
  compress(chunks: Chunks): Chunks;
  /**
   * Decompresses chunks.
   *
   * @throws GzipError if the input is not gzip, damaged or incomplete
   */
  decompress(chunks: Chunks): Chunks;
}

export class GzipError extends Error {
  override readonly name: string = 'GzipError';
}

export type CompressionPorts = { readonly gzip: GzipCodec };

const READ_BYTES = 1 << 20;

/** Reads a file from the start. The next chunk is read while the caller uses the current one. */
export async function* fileChunks(
  file: ReadableFile,
  chunkBytes: number = READ_BYTES,
): AsyncGenerator<Buffer> {
  let used = Buffer.allocUnsafeSlow(chunkBytes);
  let read = Buffer.allocUnsafeSlow(chunkBytes);
  let position = 0;
  let bytes = await file.read(read, 0, chunkBytes, 0);
  while (bytes > 0) {
    position += bytes;
    [used, read] = [read, used];
    const next = file.read(read, 0, chunkBytes, position);
    // If the caller stops here, it closes the file, and an error of the pending read does not
    // matter. Otherwise the read is awaited below.
    next.catch(() => {});
    yield used.subarray(0, bytes);
    bytes = await next;
  }
}

/** Returns the chunks compressed as in a file with this compression. */
export function compressed(
  chunks: Chunks,
  compression: SnapshotCompression,
  { gzip }: CompressionPorts,
): Chunks {
  switch (compression) {
    case 'none':
      return chunks;
    case 'gz':
      return gzip.compress(chunks);
    case 'snappy':
      return snappyCompressed(chunks);
  }
}

/**
 * Returns the uncompressed snapshot from the chunks of a file with this compression.
 *
 * @param file path of the file, for errors.
 * @throws SnapshotError BAD_COMPRESSION, while iterating
 */
export function decompressed(
  chunks: Chunks,
  compression: SnapshotCompression,
  { gzip, file }: CompressionPorts & { readonly file: string },
): Chunks {
  switch (compression) {
    case 'none':
      return chunks;
    case 'gz':
      return withSnapshotErrors(gzip.decompress(chunks), file);
    case 'snappy':
      return withSnapshotErrors(snappyDecompressed(chunks), file);
  }
}

async function* withSnapshotErrors(chunks: Chunks, file: string): AsyncGenerator<Buffer> {
  try {
    yield* chunks;
  } catch (error) {
    if (!(error instanceof SnappyError || error instanceof GzipError)) throw error;
    const place = error instanceof SnappyError ? ` at offset ${error.offset} of the file` : '';
    throw new SnapshotError({
      code: 'BAD_COMPRESSION',
      file,
      problem: `the compression is damaged${place}: ${error.message}`,
      cause: error,
    });
  }
}
