/**
 * A large multi is one of ClickHouse that exceeds `jute.maxbuffer`. ClickHouse cannot divide it: an
 * S3Queue inserts the rows of its files again until the multi that marks them succeeds.
 */
import { JuteReader } from 'jute-ts';
import { isMalformed } from './malformed-request-error.ts';
import { multiWrites } from './multi-codec.ts';
import { OpCode } from './op-code.ts';
import { isCreate } from './write-request.ts';

/**
 * Length of the longest multi or multiRead. ClickHouse reads a block of 65,409 rows of a KeeperMap
 * with one multiRead, and this is enough for paths of 1000 bytes.
 */
export const LARGE_MULTI_BYTES: number = 64 << 20;
/** Bytes by which its transaction can be longer, for sequential numbers and the scheme `auth`. */
export const LARGE_TXN_EXTRA_BYTES: number = 32 << 20;
/** Each server applies a multi in one turn. Every multi of 16 MiB weighs less than this. */
export const MAX_MULTI_WEIGHT: number = 1 << 20;

export type MultiSize = {
  /** Number of operations, where a create counts twice. */
  readonly weight: number;
  readonly longestOpBytes: number;
};

/** Measures the body of a multi in `buffer[start, end)`. Returns null if it is malformed. */
export function measureMulti(buffer: Buffer, start: number, end: number): MultiSize | null {
  const reader = new JuteReader({ maxBufferBytes: end - start }).reset(buffer, start, end);
  let weight = 0;
  let longestOpBytes = 0;
  let opStart = start;
  try {
    for (const { type } of multiWrites(reader, OpCode.keeperMulti)) {
      weight += isCreate(type) || type === OpCode.createIfNotExists ? 2 : 1;
      longestOpBytes = Math.max(longestOpBytes, reader.offset - opStart);
      opStart = reader.offset;
    }
  } catch (error) {
    if (!isMalformed(error)) throw error;
    return null;
  }
  return { weight, longestOpBytes };
}
