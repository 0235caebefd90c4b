import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { ReplySampler } from './reply-sampler.ts';
import type { Requester } from './request.ts';
import { pathOfRequest } from './request-path.ts';
import type { SlowRequestLog } from './slow-request-log.ts';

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
