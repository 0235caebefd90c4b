import { OpCode } from '../../protocol/op-code.ts';
import type { SessionOptions, SessionRequest } from './session-events.ts';

/** Requests that change nothing but the watches of their connection. */
const READS: ReadonlySet<number> = new Set([
  OpCode.exists,
  OpCode.getData,
  OpCode.getACL,
  OpCode.getChildren,
  OpCode.getChildren2,
  OpCode.getEphemerals,
  OpCode.getAllChildrenNumber,
  OpCode.multiRead,
  OpCode.sync,
  OpCode.whoAmI,
  OpCode.explainAccess,
  OpCode.httpTicket,
  OpCode.getLifetimes,
  OpCode.addWatch,
  OpCode.checkWatches,
  OpCode.removeWatches,
]);

/** Position of the opcode in a frame, after the length and the xid. */
const OPCODE_OFFSET = 8;

export function opCodeOf(request: SessionRequest): number {
  return request.frame.readInt32BE(OPCODE_OFFSET);
}

/** Returns whether a request can change znodes. */
export function isWrite(request: SessionRequest): boolean {
  return !READS.has(opCodeOf(request));
}

/**
 * Selects the requests that are sent again after their connection was lost. A write is not selected
 * if a later one is not, because it could then be executed after that one.
 *
 * @param unanswered the requests that were sent, in order
 */
export function selectRetries<R extends SessionRequest>(
  unanswered: readonly R[],
  options: Pick<SessionOptions, 'retriesReads' | 'maxRetries'>,
): Set<R> {
  const selected = new Set<R>();
  let hasDroppedWrite = false;
  for (const request of unanswered.toReversed()) {
    const writes = isWrite(request);
    const isWanted =
      (request.retry ?? (options.retriesReads && !writes)) &&
      request.progress !== 'settled' &&
      (request.retryCount ?? 0) < options.maxRetries;
    if (isWanted && !(writes && hasDroppedWrite)) selected.add(request);
    else if (writes) hasDroppedWrite = true;
  }
  return selected;
}

/**
 * Returns the least delay before the next connection, in ms. It doubles for requests that lose one
 * connection after the other, but leaves most of the session timeout for connecting.
 *
 * @param random uniform in [0, 1)
 */
export function retryDelayMs(
  retries: Iterable<SessionRequest>,
  options: Pick<SessionOptions, 'reconnectMinMs' | 'reconnectMaxMs' | 'sessionTimeoutMs'>,
  random: () => number,
): number {
  let count = 0;
  for (const request of retries) count = Math.max(count, request.retryCount ?? 0);
  if (count < 2) return 0;
  const limitMs = Math.min(
    options.reconnectMinMs * 2 ** Math.min(count - 1, 30),
    options.reconnectMaxMs,
    options.sessionTimeoutMs / 6,
  );
  return Math.floor((limitMs * (1 + random())) / 2);
}
