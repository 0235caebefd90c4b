import type { Log } from '../../../../lib/log.ts';
import type { LogRateLimiter } from '../../../../lib/log-rate-limiter.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import {
  LARGE_MULTI_BYTES,
  LARGE_TXN_EXTRA_BYTES,
  MAX_MULTI_WEIGHT,
  measureMulti,
} from '../../../../protocol/large-multi.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { TurnBudget } from '../../../turn-budgets.ts';
import type { Request } from '../request.ts';

export type LargeMultisParts = {
  /** `jute.maxbuffer`. */
  readonly maxBufferBytes: number;
  /** The ordinary limit of a transaction, and of a forwarded request. */
  readonly maxTxnBytes: number;
  readonly members: { readonly takeLargeMultis: boolean };
  /** Null if the memory of this server is not limited. */
  readonly memory: {
    hasSpaceFor(need: MemoryNeed): boolean;
    reserve(need: MemoryNeed): void;
    reclaim(): void;
  } | null;
  readonly warnings: LogRateLimiter;
  readonly log: Pick<Log, 'warn'>;
};

/** Memory that some work takes at its peak, on the heap of V8 and besides it. */
export type MemoryNeed = { readonly heapBytes: number; readonly bufferBytes: number };

/** Copies of a multi: in its transaction, its proposal, the log, the tree, and a checkpoint. */
const COPY_COUNT = 7;
const HEAP_BYTES_PER_WEIGHT = 250;
/** The header of a request, which ClickHouse may not count. */
const SLACK_BYTES = 12;
/** Pauses in which earlier multis can release their memory. All other writes wait, too. */
const PAUSES_MS = [20, 80, 200, 700, 1000, 1000, 1000, 1000];

export const LACKING_MEMBERS: string =
  'multi rejected: it is longer than jute.maxbuffer, and not every member is known to take such multis; the log of the leader names the members; start or upgrade them with clickhouse.enabled=true, or increase jute.maxbuffer of all servers';

/**
 * Decides on a leader whether a large multi may have a transaction that Apache ZooKeeper could not
 * read. The server of the client has checked it, but the members can have changed since. Also keeps
 * heavy multis within the memory, whatever `jute.maxbuffer` is.
 */
export class LargeMultis {
  readonly #parts: LargeMultisParts;
  readonly #weights = new WeakMap<Request, number | null>();
  /** Whether a multi has got memory since the last one was refused. */
  #hasReserved = false;

  constructor(parts: LargeMultisParts) {
    this.#parts = parts;
  }

  /** Yields pauses in ms while a multi lacks memory that may be released. Precedes `admit`. */
  *awaitMemory(request: Request): Generator<number, void> {
    const { memory } = this.#parts;
    const weight = this.#weightOf(request);
    if (memory === null || weight === null) return;
    // A client that repeats a hopeless multi must not hold up the others each time.
    for (const ms of this.#hasReserved ? PAUSES_MS : PAUSES_MS.slice(0, 2)) {
      if (memory.hasSpaceFor(needOf(request, weight))) return;
      memory.reclaim();
      yield ms;
    }
  }

  /**
   * Returns the limit of the transaction, or a refusal, which it has logged. Null if the ordinary
   * limits apply.
   */
  admit(
    request: Request,
    nowMs: number,
  ): { readonly txnBytes: number } | { readonly refusal: ErrorCode } | null {
    const weight = this.#weightOf(request);
    if (weight === null) return null;
    const { maxBufferBytes, maxTxnBytes, members, memory, warnings, log } = this.#parts;
    const requestBytes = request.end - request.start;
    const isLong =
      requestBytes > maxBufferBytes &&
      requestBytes <= LARGE_MULTI_BYTES + SLACK_BYTES &&
      weight <= MAX_MULTI_WEIGHT;
    if (requestBytes > maxTxnBytes && !isLong) return null;
    if (requestBytes > maxTxnBytes && !members.takeLargeMultis) {
      if (warnings.passes('members', nowMs)) log.warn({ requestBytes }, LACKING_MEMBERS);
      return { refusal: ErrorCode.BADARGUMENTS };
    }
    const need = needOf(request, weight);
    this.#hasReserved = memory?.hasSpaceFor(need) !== false;
    if (this.#hasReserved) {
      memory?.reserve(need);
      const txnBytes = requestBytes + LARGE_TXN_EXTRA_BYTES;
      return isLong && members.takeLargeMultis ? { txnBytes } : null;
    }
    if (warnings.passes('memory', nowMs)) {
      log.warn(
        { requestBytes, ...need },
        'multi rejected: this server has too little memory for it; write fewer rows or files at once, or give all members more memory',
      );
    }
    return { refusal: ErrorCode.SYSTEMERROR };
  }

  /** Returns null if the request is short, malformed, or no multi. */
  #weightOf(request: Request): number | null {
    const { type, buffer, start, end } = request;
    if (type !== OpCode.multi && type !== OpCode.keeperMulti) return null;
    const shortBytes = Math.min(this.#parts.maxBufferBytes, TurnBudget.STALLING_TXN_BYTES);
    if (end - start <= shortBytes) return null;
    if (!this.#weights.has(request))
      this.#weights.set(request, measureMulti(buffer, start, end)?.weight ?? null);
    return this.#weights.get(request) ?? null;
  }
}

function needOf({ start, end }: Request, weight: number): MemoryNeed {
  return { heapBytes: weight * HEAP_BYTES_PER_WEIGHT, bufferBytes: (end - start) * COPY_COUNT };
}
