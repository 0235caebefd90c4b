/** The conversions of `protocol/int64.ts` for users of the client, with a check of the argument. */
import type { Int64 } from 'jute-ts';
import * as int64 from '../protocol/int64.ts';
import { INT64 } from './argument-checks.ts';

/** Returns lower-case hexadecimal without `0x` or padding, as ZooKeeper prints ids. */
export function int64ToHex(value: Int64): string {
  INT64(value, 'int64ToHex: value');
  return int64.int64ToHex(value);
}

/** Converts to a number; exact only while |value| < 2^53 (times and counters; never ids). */
export function int64ToNumber(value: Int64): number {
  INT64(value, 'int64ToNumber: value');
  return int64.int64ToNumber(value);
}
