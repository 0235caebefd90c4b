import { equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { Database } from '../database.ts';
import type { Chunks } from '../ports.ts';
import { SNAPPY_MAGIC } from './snappy-stream.ts';
import { SnapshotError } from './snapshot-error.ts';
import { compressionOfBytes } from './snapshot-format.ts';
import { loadSnapshot } from './snapshot-loader.ts';
import { type CompressionPorts, decompressed } from './snapshot-stream.ts';

/** Name of the source in errors. */
const SOURCE = 'the received snapshot';
/** Number of uncompressed bytes between two checks of the memory. */
const CHECK_BYTES = 1 << 20;

/**
 * Loads a snapshot that arrives without its file name, compressed or not. Returns the zxid of its
 * last transaction. After an error, the database must not be used.
 *
 * @param checkMemory awaited after each MiB that was loaded; it rejects to end the load
 * @throws SnapshotError; what the chunks and `checkMemory` throw
 */
export async function loadReceivedSnapshot(
  database: Database,
  chunks: AsyncIterable<Uint8Array>,
  ports: CompressionPorts,
  checkMemory: () => Promise<void>,
): Promise<Zxid> {
  const [first, all] = await withFirst(chunks);
  const plain = decompressed(all, compressionOfBytes(first), { ...ports, file: SOURCE });
  // Only the trailer contains the zxid.
  const options = { file: SOURCE, zxid: INT64_ZERO, logsFollow: true };
  const { facts } = await loadSnapshot(database, checked(plain, checkMemory), options);
  const { lastProcessedZxid: zxid, digest } = facts;
  if (zxid === null) {
    throw new SnapshotError({
      code: 'BAD_STRUCTURE',
      file: SOURCE,
      problem: 'it does not contain its last zxid',
      remedy: 'send a snapshot of ZooKeeper 3.9 or later with serializeLastProcessedZxid enabled',
    });
  }
  const { tree } = database;
  const isComparable = digest !== null && tree.digestEnabled && equalInt64(digest.zxid, zxid);
  if (isComparable && !equalInt64(digest.value, tree.digest)) {
    throw new SnapshotError({
      code: 'BAD_CHECKSUM',
      file: SOURCE,
      problem: `the digest of its tree is not that of ${zxidToString(zxid)}`,
    });
  }
  database.lastProcessedZxid = zxid;
  return zxid;
}

async function* checked(chunks: Chunks, check: () => Promise<void>): Chunks {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    yield chunk;
    if (bytes < CHECK_BYTES) continue;
    bytes = 0;
    await check();
  }
}

/** Returns the first bytes, at least eight if there are as many, and all chunks. */
async function withFirst(chunks: AsyncIterable<Uint8Array>): Promise<[Buffer, Chunks]> {
  const rest = chunks[Symbol.asyncIterator]();
  let first: Buffer = Buffer.alloc(0);
  while (first.length < SNAPPY_MAGIC.length) {
    const next = await rest.next();
    if (next.done === true) break;
    first = Buffer.concat([first, next.value]);
  }
  return [first, joined(first, rest)];
}

async function* joined(first: Buffer, rest: AsyncIterator<Uint8Array>): Chunks {
  yield first;
  for (;;) {
    const next = await rest.next();
    if (next.done === true) return;
    const { buffer, byteOffset, byteLength } = next.value;
    yield Buffer.from(buffer, byteOffset, byteLength);
  }
}
