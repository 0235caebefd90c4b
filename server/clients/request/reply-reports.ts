import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { ReplySampler } from './reply-sampler.ts';
import type { Requester } from './request.ts';
import { loadedPaths, pathOfRequest } from './request-paths.ts';
import type { SlowRequestLog } from './slow-request-log.ts';

/** The replies of each second that are all in the sample. */
const COUNTED_REPLIES = 300;
/** Of further ones, none stands for more than this part of the replies of its second. */
const MAX_WEIGHT_PART = 1 / 96;
/** Replies are grouped by size: below 256 bytes, and then by factors of eight. */
const SIZE_COUNT = 9;
/** The paths that share the weight of a multi. */
const MULTI_PATHS = 8;

/** Selects the replies that the sampler and the log of slow requests receive. */
export class ReplyReports {
  readonly #sampler: ReplySampler;
  readonly #slowRequests: SlowRequestLog;
  /** By kind and size, so that many small requests do not hide where the writes and the bytes go. */
  readonly #selections = Array.from({ length: 2 * SIZE_COUNT }, () => new Selection());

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
    const nowMs = receivedMs + latencyMs;
    const bytes = end - start + connection.lastFrameBytes;
    const size = Math.floor(Math.clz32(bytes | 128) / 3);
    const selection = this.#selections[txn === null ? size : SIZE_COUNT + size]!;
    if (--selection.untilNext === 0 || nowMs >= selection.secondEndMs) {
      const weight = selection.take(nowMs);
      const choice = { maxCount: Math.ceil(MULTI_PATHS / weight), random: selection.random };
      const paths = loadedPaths(type, buffer, start, end, choice);
      this.#sampler.add({ connection, type, paths, bytes, weight, nowMs });
    }
    if (latencyMs < this.#slowRequests.thresholdMs) return;
    const path = pathOfRequest(type, buffer, start, end);
    this.#slowRequests.add({ connection, type, path, receivedMs, readMs, txn });
  }
}

/** Selects the sample from one kind of replies. */
class Selection {
  /** Number of replies until the next one of the sample, and for how many that one stands. */
  untilNext = 1;
  #weight = 1;
  /** The end of the present second, and the number of its replies. */
  secondEndMs = 0;
  #count = 0;
  #randomState = 1;

  /**
   * Returns the weight of a reply of the sample, and chooses the next one. The gaps are random,
   * because fixed ones can meet the same request of a client's pattern each time.
   */
  take(nowMs: number): number {
    if (nowMs >= this.secondEndMs) {
      this.secondEndMs = nowMs + 1000;
      this.#count = 0;
      this.#weight = 1;
    }
    const weight = this.#weight;
    this.#count += weight;
    const maxGap = this.#count < COUNTED_REPLIES ? 0 : this.#count * MAX_WEIGHT_PART;
    this.#weight = 1 + Math.floor(this.random() * maxGap);
    this.untilNext = this.#weight;
    return weight;
  }

  /** A linear congruential generator, which leaves the server's own sequence alone. */
  readonly random = (): number => {
    this.#randomState = (Math.imul(this.#randomState, 1_664_525) + 1_013_904_223) | 0;
    return (this.#randomState >>> 0) / 2 ** 32;
  };
}
