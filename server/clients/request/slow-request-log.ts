import type { Config } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import { int64ToNumber } from '../../../protocol/int64.ts';
import { opCodeName } from '../../../protocol/op-code.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { SyncTimes } from '../../metrics/sync-times.ts';
import type { Clock } from '../../ports.ts';
import type { Requester } from './request.ts';

export type SlowRequestLogParts = {
  readonly config: Pick<Config, 'slowRequestMs'>;
  readonly syncTimes: SyncTimes;
  readonly clock: Clock;
  readonly log: Log;
};

/** A request that has got its reply, with monotonic times in ms. */
export type SlowRequest = {
  readonly connection: Requester;
  /** An OpCode. */
  readonly type: number;
  readonly path: string | null;
  readonly receivedMs: number;
  /** Time at which the request was read; later than `receivedMs` if the connection was paused. */
  readonly readMs: number;
  /** Transaction of a write; null for a read. */
  readonly txn: EncodedTxn | null;
};

const INTERVAL_MS = 1000;
/** Largest number of lines in an interval. When a server is overloaded, every request is slow. */
const MAX_LINES = 10;

/**
 * Logs requests that took long, and how long each stage took. The times exist anyway: a request
 * that is fast costs one comparison.
 */
export class SlowRequestLog {
  readonly #parts: SlowRequestLogParts;
  readonly #limit = new LogRateLimiter({ intervalMs: INTERVAL_MS, maxCount: MAX_LINES });

  constructor(parts: SlowRequestLogParts) {
    this.#parts = parts;
  }

  /** Time from the arrival of a request to its reply, from which it is logged. */
  get thresholdMs(): number {
    return this.#parts.config.slowRequestMs ?? Number.POSITIVE_INFINITY;
  }

  /** Logs a request whose reply was just written. */
  add(request: SlowRequest): void {
    const { clock, log } = this.#parts;
    const nowMs = clock.monotonicMs();
    const skipped = this.#limit.admit('slow request', nowMs);
    if (skipped === null) return;
    const { connection, type, path, receivedMs, readMs, txn } = request;
    const stages = txn === null ? { waitedMs: nowMs - readMs } : this.#writeStages(request, nowMs);
    const times = { totalMs: nowMs - receivedMs, throttledMs: readMs - receivedMs, ...stages };
    log.warn(
      {
        operation: opCodeName(type),
        ...(path === null ? {} : { path }),
        client: connection.remote,
        session: connection.sessionHex,
        ...Object.fromEntries(Object.entries(times).map(([name, ms]) => [name, Math.round(ms)])),
        ...(skipped === 0 ? {} : { skipped }),
      },
      'slow request',
    );
  }

  /**
   * Returns the stages of a write: until the leader has prepared it, until it was durable on this
   * server, and until a quorum had it and it was applied. The leader's clock can differ from this
   * one, so no stage is longer than the whole.
   */
  #writeStages({ readMs, txn }: SlowRequest, nowMs: number): Readonly<Record<string, number>> {
    const { clock, syncTimes } = this.#parts;
    if (txn === null) return {};
    const { time, zxid } = txn.header;
    const preparedMs = within(nowMs - (clock.wallMs() - int64ToNumber(time)), readMs, nowMs);
    const syncedMs = syncTimes.find(zxid);
    if (syncedMs === null) return { preparedMs: preparedMs - readMs, quorumMs: nowMs - preparedMs };
    const durableMs = within(syncedMs, preparedMs, nowMs);
    return {
      preparedMs: preparedMs - readMs,
      syncMs: durableMs - preparedMs,
      quorumMs: nowMs - durableMs,
    };
  }
}

function within(value: number, low: number, high: number): number {
  return Math.min(Math.max(value, low), high);
}
