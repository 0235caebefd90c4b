import type { Log } from '../../../lib/log.ts';
import type { RepeatLimit } from '../../../lib/repeat-limit.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import {
  LONG_MULTI_BYTES,
  LONG_TXN_EXTRA_BYTES,
  MAX_MULTI_WEIGHT,
  measureMulti,
} from '../../../protocol/long-multi.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Request } from '../request.ts';

export type LongMultisParts = {
  /** `jute.maxbuffer`. */
  readonly maxBufferBytes: number;
  readonly members: { readonly takeLongMultis: boolean };
  /** Null if the memory of this server is not limited. */
  readonly memory: { hasSpaceFor(need: MemoryNeed): boolean } | null;
  readonly warnings: RepeatLimit;
  readonly log: Pick<Log, 'warn'>;
};

/** Memory that some work takes at its peak, on the heap of V8 and besides it. */
export type MemoryNeed = { readonly heapBytes: number; readonly bufferBytes: number };

/** Copies of a multi: in its transaction, its proposal, the log, the tree, and a checkpoint. */
const COPY_COUNT = 7;
const HEAP_BYTES_PER_WEIGHT = 250;
/** The header of a request, which ClickHouse may not count. */
const SLACK_BYTES = 12;

export const LACKING_MEMBERS: string =
  'multi rejected: it is longer than jute.maxbuffer, and not every member is known to take such multis; the log of the leader names the members; start or upgrade them with clickhouse.enabled=true, or increase jute.maxbuffer of all servers';

/**
 * Decides on a leader whether a long multi may have a transaction that Apache ZooKeeper could not
 * read. The server of the client has checked it, but the members can have changed since.
 */
export class LongMultis {
  readonly #parts: LongMultisParts;

  constructor(parts: LongMultisParts) {
    this.#parts = parts;
  }

  /**
   * Returns the limit of the transaction, or a refusal, which it has logged. Null if the ordinary
   * limits apply.
   */
  admit(
    { type, buffer, start, end }: Request,
    nowMs: number,
  ): { readonly txnBytes: number } | { readonly refusal: ErrorCode } | null {
    const { maxBufferBytes, members, memory, warnings, log } = this.#parts;
    const requestBytes = end - start;
    if (requestBytes <= maxBufferBytes || requestBytes > LONG_MULTI_BYTES + SLACK_BYTES)
      return null;
    if (type !== OpCode.multi && type !== OpCode.keeperMulti) return null;
    if (!members.takeLongMultis) {
      if (warnings.passes('members', nowMs)) log.warn({ requestBytes }, LACKING_MEMBERS);
      return { refusal: ErrorCode.BADARGUMENTS };
    }
    const size = measureMulti(buffer, start, end);
    if (size === null || size.weight > MAX_MULTI_WEIGHT) return null;
    const need = {
      heapBytes: size.weight * HEAP_BYTES_PER_WEIGHT,
      bufferBytes: requestBytes * COPY_COUNT,
    };
    if (memory?.hasSpaceFor(need) !== false)
      return { txnBytes: requestBytes + LONG_TXN_EXTRA_BYTES };
    if (warnings.passes('memory', nowMs)) {
      log.warn(
        { requestBytes, ...need },
        'multi rejected: this server has too little memory for it; write fewer rows or files at once, or give all members more memory',
      );
    }
    return { refusal: ErrorCode.SYSTEMERROR };
  }
}
