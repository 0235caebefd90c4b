import type { Int64 } from 'jute-ts';
import { int64ToHex } from './int64.ts';

/**
 * A zxid is `epoch << 32 | counter`: the epoch of the leader, and the number of the transaction
 * within this epoch. In an ensemble, counter 0 stands for NEWLEADER and is never a transaction. A
 * standalone server counts with all 64 bits, so after 2^32 transactions one has that counter.
 */
export type Zxid = Int64;

/** Returns a zxid as `0x…` for people. */
export function zxidToString(zxid: Zxid): string {
  return `0x${int64ToHex(zxid)}`;
}

/** Returns the epoch of a zxid. */
export function epochOf(zxid: Zxid): number {
  return zxid.hi;
}

/** Returns the zxid of an epoch's NEWLEADER, which is below all of its transactions. */
export function firstZxidOf(epoch: number): Zxid {
  return { hi: epoch, lo: 0 };
}

/**
 * Returns whether this is the counter 0xffffffff, which no leader assigns: before it, the leader
 * resigns and a new epoch starts.
 */
export function isBeyondEpoch(zxid: Zxid): boolean {
  return zxid.lo === -1;
}

/**
 * Returns whether `next` can directly follow `last` in a history: it is one higher, which includes
 * the carry of a standalone server, or the first of a later epoch. Transactions that a leader did
 * not bring to a quorum end with its epoch; within an epoch none is ever missing.
 */
export function mayFollow(last: Zxid, next: Zxid): boolean {
  return isSuccessor(last, next) || (next.hi > last.hi && next.lo === 1);
}

/** Returns whether `next` is one above `last`. Only then do zxids prove that none is missing. */
export function isSuccessor(last: Zxid, next: Zxid): boolean {
  return next.lo === ((last.lo + 1) | 0) && next.hi === (next.lo === 0 ? last.hi + 1 : last.hi);
}
