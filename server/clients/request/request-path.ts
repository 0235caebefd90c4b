import { OpCode } from '../../../protocol/op-code.ts';

/** Operations whose requests do not begin with a path. */
const WITHOUT_PATH: ReadonlySet<number> = new Set([
  OpCode.multi,
  OpCode.multiRead,
  OpCode.raisingMulti,
  OpCode.keeperMulti,
  OpCode.getLifetimes,
  OpCode.setWatches,
  OpCode.setWatches2,
  OpCode.ping,
  OpCode.closeSession,
  OpCode.createSession,
  OpCode.reconfig,
  OpCode.whoAmI,
]);

/** Longest part of a path that is returned. */
const MAX_PATH_BYTES = 1024;

/**
 * Returns the path in the body of a request, `buffer[start, end)`; null if the operation has none,
 * or the request is malformed. A long path is cut, so that logs and reports stay small.
 */
export function pathOfRequest(
  type: number,
  buffer: Buffer,
  start: number,
  end: number,
): string | null {
  if (WITHOUT_PATH.has(type) || end - start < 4) return null;
  const length = buffer.readInt32BE(start);
  if (length <= 0 || length > end - start - 4) return null;
  return buffer.toString('utf8', start + 4, start + 4 + Math.min(length, MAX_PATH_BYTES));
}
