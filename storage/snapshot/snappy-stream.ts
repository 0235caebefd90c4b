/**
 * The stream format of snappy-java (SnappyOutputStream, SnappyCodec):
 *
 *     stream = magic (82 "SNAPPY" 00)  version:int (1)  compatible:int (1)  {length:int block}*
 *
 * Integers are big-endian. A block is raw Snappy and contains 32 KiB of data, the last one less.
 * There is no checksum.
 *
 * Each direction has its own library. snappyjs compresses in half the time of the other one, but
 * it decodes some damaged blocks into wrong bytes, and never returns from others.
 */
import { decompress, decompressedLength, maxCompressedLength } from '@stablelib/snappy';
import { compress } from 'snappyjs';
import type { Chunks } from '../ports.ts';

/** The first bytes of every stream. */
export const SNAPPY_MAGIC: Buffer = Buffer.of(0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0);
const VERSION = 1;
const HEADER_BYTES = 16;
const LENGTH_BYTES = 4;
const BLOCK_BYTES = 32 << 10;
/**
 * Maximum size of a block's data when reading. Writers can be configured to sizes other than
 * 32 KiB, although ZooKeeper servers are not.
 */
const MAX_DATA_BYTES = 1 << 20;
const MAX_BLOCK_BYTES = maxCompressedLength(MAX_DATA_BYTES);
/** Decompressed blocks are combined into chunks of this size, because each has a fixed cost. */
const MIN_CHUNK_BYTES = 64 << 10;

/** A stream cannot be decompressed. */
export class SnappyError extends Error {
  override readonly name: string = 'SnappyError';
  /** Position of the header or block in the stream. */
  readonly offset: number;

  constructor(offset: number, problem: string) {
    super(problem);
    this.offset = offset;
  }
}

/** Compresses chunks of any size. The caller owns the chunks that it receives. */
export async function* snappyCompressed(chunks: Chunks): AsyncGenerator<Buffer> {
  yield Buffer.concat([SNAPPY_MAGIC, int32(VERSION), int32(VERSION)]);
  const data = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  let dataBytes = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const copied = chunk.copy(data, dataBytes, at);
      at += copied;
      dataBytes += copied;
      if (dataBytes < BLOCK_BYTES) break;
      yield compressBlock(data);
      dataBytes = 0;
    }
  }
  if (dataBytes > 0) yield compressBlock(data.subarray(0, dataBytes));
}

/**
 * Decompresses chunks of any size, in constant memory. A chunk is valid until the next is requested.
 *
 * @throws SnappyError
 */
export async function* snappyDecompressed(chunks: Chunks): AsyncGenerator<Buffer> {
  const output = Buffer.allocUnsafeSlow(MIN_CHUNK_BYTES + MAX_DATA_BYTES);
  let outputBytes = 0;
  /** Collects the header, or a length and its block, which begins at `offset` in the stream. */
  const carry = Buffer.allocUnsafeSlow(LENGTH_BYTES + MAX_BLOCK_BYTES);
  let carryBytes = 0;
  let neededBytes = HEADER_BYTES;
  let offset = 0;
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length;) {
      const copied = chunk.copy(carry.subarray(0, neededBytes), carryBytes, at);
      at += copied;
      carryBytes += copied;
      if (carryBytes < neededBytes) break;
      if (neededBytes === LENGTH_BYTES) {
        neededBytes += readBlockLength(carry, offset);
        continue;
      }
      const block = carry.subarray(LENGTH_BYTES, carryBytes);
      if (offset === 0) checkHeader(carry);
      else outputBytes += decompressBlock(block, output.subarray(outputBytes), offset);
      offset += carryBytes;
      carryBytes = 0;
      neededBytes = LENGTH_BYTES;
      if (outputBytes < MIN_CHUNK_BYTES) continue;
      yield output.subarray(0, outputBytes);
      outputBytes = 0;
    }
  }
  if (carryBytes > 0 || offset === 0) {
    const what = offset === 0 ? 'the header' : 'a block';
    throw new SnappyError(offset, `the stream ends after ${carryBytes} bytes of ${what}`);
  }
  if (outputBytes > 0) yield output.subarray(0, outputBytes);
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function compressBlock(data: Buffer): Buffer {
  const block = compress(data);
  return Buffer.concat([int32(block.length), block]);
}

function checkHeader(header: Buffer): void {
  if (header.subarray(0, 8).equals(SNAPPY_MAGIC) && header.readInt32BE(12) === VERSION) return;
  const hex = header.toString('hex', 0, HEADER_BYTES);
  throw new SnappyError(0, `the stream begins with ${hex}, which is not the header of snappy-java`);
}

function readBlockLength(carry: Buffer, offset: number): number {
  const bytes = carry.readInt32BE();
  if (bytes > 0 && bytes <= MAX_BLOCK_BYTES) return bytes;
  const problem = `the length of a block is ${bytes}, not within 1..${MAX_BLOCK_BYTES}`;
  throw new SnappyError(offset, problem);
}

/** Writes the data of a block into `output`, and returns its size in bytes. */
function decompressBlock(block: Buffer, output: Buffer, offset: number): number {
  // The library would allocate any size that a block states, and lets a long number overflow.
  // A size within the limit ends within three bytes.
  const hasSize = block.subarray(0, 3).some((byte) => byte < 0x80);
  if (!hasSize || decompressedLength(block) > MAX_DATA_BYTES) {
    throw new SnappyError(offset, `a block does not state a size within 0..${MAX_DATA_BYTES}`);
  }
  try {
    return decompress(block, output).length;
  } catch {
    throw new SnappyError(offset, 'a block is invalid');
  }
}
