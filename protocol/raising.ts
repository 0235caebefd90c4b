/**
 * Okapi's requests that raise the numbers of a znode, so that a copy continues where its original
 * has stopped. They have opcodes of their own, so that no other server executes a part of them.
 *
 *   raisingSetACL = SetACLRequest minAversion:int
 *   raisingMulti  = as a multi, but each create and setData is followed by minVersion:int,
 *                   and there is the operation raise = path:ustring sequence:int
 *
 * A minimum of 0 has no effect. Replies are those of setACL and multi. The result of a create with
 * a minimum is that of create2, and the result of a raise has no body.
 */
import { OpCode } from './op-code.ts';

/** Name of the child that is created and deleted to raise a counter where no real child is new. */
export const COUNTER_CHILD = 'okapi-undo-counter';

const COUNTER_CHILD_PATH = new RegExp(`/${COUNTER_CHILD}(-[0-9a-f]+)?$`);

/** Returns whether a path ends in COUNTER_CHILD, or in its substitute with a zxid. */
export function isCounterChild(path: string): boolean {
  return COUNTER_CHILD_PATH.test(path);
}

/** Returns whether a request needs a leader that can raise numbers. */
export function isRaising(type: number): boolean {
  return type === OpCode.raisingMulti || type === OpCode.raisingSetACL;
}

/** Returns whether an operation needs a raisingMulti. */
export function raises(op: {
  readonly kind: string;
  readonly minVersion?: number | undefined;
}): boolean {
  return op.kind === 'raise' || (op.minVersion ?? 0) !== 0;
}

/** Returns the version after a change. Versions wrap, so they are compared without a sign. */
export function nextVersion(version: number, minimum: number): number {
  const next = (version + 1) | 0;
  return minimum >>> 0 > next >>> 0 ? minimum | 0 : next;
}

/**
 * The highest target of a jump. Numbers repeat at the end of their range, which is 2³¹ − 1 for
 * sequential nodes and 2³² − 1 for versions, and nothing lowers a counter. So the last 2 % of a
 * range can only be used one by one.
 */
const MAX_JUMP = { sequence: 2_100_000_000, version: 4_200_000_000, aversion: 4_200_000_000 };

export type CounterName = 'sequence' | 'version' | 'aversion';

/** Returns whether a counter may jump to `target`, which is taken without a sign. */
export function canJumpTo(counter: CounterName, target: number): boolean {
  return target >>> 0 <= MAX_JUMP[counter];
}
