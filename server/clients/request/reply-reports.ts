import { OpCode } from '../../../protocol/op-code.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { ReplySampler } from './reply-sampler.ts';
import type { Requester } from './request.ts';
import type { SlowRequestLog } from './slow-request-log.ts';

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

/** Selects the replies that the sampler and the log of slow requests receive. */
export class ReplyReports {
  readonly #sampler: ReplySampler;
  readonly #slowRequests: SlowRequestLog;
  /** Number of replies until the next one of the sample. */
  #untilSample = 1;

  constructor(sampler: ReplySampler, slowRequests: SlowRequestLog) {
    this.#sampler = sampler;
    this.#slowRequests = slowRequests;
  }

  /**
   * Called after each reply. The arguments are not combined into an object, because nearly all
   * replies are for neither. Times are monotonic, in ms.
   *
   * @param buffer contains the body of the request from `start` to `end`
   * @param txn null for a read
   */
  add(
    connection: Requester,
    type: number,
    buffer: Buffer,
    start: number,
    end: number,
    latencyMs: number,
    receivedMs: number,
    readMs: number,
    txn: EncodedTxn | null,
  ): void {
    this.#untilSample -= 1;
    if (this.#untilSample === 0) {
      const path = pathOfRequest(type, buffer, start, end);
      const nowMs = receivedMs + latencyMs;
      this.#untilSample = this.#sampler.add(connection, type, path, end - start, nowMs);
    }
    if (latencyMs < this.#slowRequests.thresholdMs) return;
    const path = pathOfRequest(type, buffer, start, end);
    this.#slowRequests.add({ connection, type, path, receivedMs, readMs, txn });
  }
}

/**
 * Returns the path in the body of a request, `buffer[start, end)`; null if the operation has none,
 * or the request is malformed. A long path is cut, so that logs and reports stay small.
 */
function pathOfRequest(type: number, buffer: Buffer, start: number, end: number): string | null {
  if (WITHOUT_PATH.has(type) || end - start < 4) return null;
  const length = buffer.readInt32BE(start);
  if (length <= 0 || length > end - start - 4) return null;
  return buffer.toString('utf8', start + 4, start + 4 + Math.min(length, MAX_PATH_BYTES));
}
