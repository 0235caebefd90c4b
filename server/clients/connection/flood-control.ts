import type { Database } from '../../../storage/database.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';
import type { Requester } from '../request/request.ts';
import type { ClientConnection } from './client-connection.ts';
import { Contention } from './contention.ts';
import { PauseReason } from './pause-reason.ts';
import type { ShareScheduler } from './share-scheduler.ts';

export type FloodControlParts = {
  readonly database: Pick<Database, 'lastProcessedZxid'>;
  /**
   * Null in an ensemble. A standalone server queues writes only for its own log, so small shares
   * bound that queue, and cost a flood less than rounds do.
   */
  readonly standaloneShares: Pick<ShareScheduler, 'isContended'> | null;
  readonly clock: Pick<Clock, 'monotonicMs' | 'afterTurn'>;
  readonly metrics: ServerMetrics;
};

/** A client floods with more requests in flight, or with more than two that exceed these bytes. */
const LIGHT_REQUESTS = 16;
const LIGHT_BYTES = 48 << 10;
/** Time for which it then counts as a flood, in ms. The end of each chunk looks light. */
const FLOOD_MS = 1000;
/**
 * Requests in a round, and the bytes that count as one more. On three members with local disks, a
 * round then takes about twice as long as a single write, and a flood keeps half of its rate.
 */
const ROUND_REQUESTS = 96;
const BYTES_PER_REQUEST = 16 << 10;
/** With slower disks or links, a round has this many for each ms that a single write takes. */
const REQUESTS_PER_MS = 64;
/**
 * One round in so many is a probe with a single request, which measures that time. The fastest of
 * the last ones counts, because the others can have waited for the floods of other members.
 */
const PROBE_INTERVAL = 32;
const PROBE_COUNT = 4;
/** The `queuedAfter` of a flood, whose requests never count as those of a light writer. */
const LAST_COUNTER = 0x7fff_ffff;

/**
 * Keeps deep pipelines of writes from delaying clients with few writes in flight. All writes share
 * one order, so a light write waits for all that was admitted before it: on its member, the links,
 * the leader and the logs. Under Contention, a server therefore admits floods only in *rounds*. A
 * round begins when the last one is committed, and the flooding connections take turns. The rest
 * of a flood waits unread, in the socket of its sender.
 */
export class FloodControl {
  readonly contention: Contention = new Contention();
  readonly #parts: FloodControlParts;
  /** Flooding connections with requests in flight, and those that wait for a round, in order. */
  readonly #sending = new Set<Requester>();
  readonly #waiting = new Set<ClientConnection>();
  /** Number of requests that the present round still admits. */
  #leftCount = 0;
  #roundCount = 0;
  #isRoundDue = false;
  /** Monotonic time in ms at which the present round has begun, if it is a probe; else null. */
  #probeSinceMs: number | null = null;
  /** Durations of the last probes, in ms. */
  readonly #probesMs: number[] = [];

  constructor(parts: FloodControlParts) {
    this.#parts = parts;
  }

  /** Whether the connection floods, and must call `wait` before it adds to its queue. */
  holdsBack({ floodsUntilMs, heardMs, input }: ClientConnection): boolean {
    if (heardMs >= floodsUntilMs || this.#leftCount > 0) return false;
    return this.#hasRoundsAt(heardMs) && !input.isEnding;
  }

  #hasRoundsAt(nowMs: number): boolean {
    const hasSmallShares = this.#parts.standaloneShares?.isContended(nowMs) === true;
    return !hasSmallShares && this.contention.lastsAt(nowMs);
  }

  /** Stops reading from a connection until it has a turn in a round. */
  wait(connection: ClientConnection): void {
    this.#parts.metrics.okapi_flood_waits_total.add(1);
    connection.input.pauseFor(PauseReason.ROUND);
    this.#waiting.add(connection);
    this.#scheduleRound();
  }

  /** Called when a request of this size has joined the queue of its connection. */
  onQueued(connection: ClientConnection, requestBytes: number): void {
    const { queue, heardMs } = connection;
    if (connection.floodsUntilMs - heardMs < FLOOD_MS / 2 && isDeep(connection)) {
      connection.floodsUntilMs = heardMs + FLOOD_MS;
      connection.queuedAfter = LAST_COUNTER;
    }
    if (heardMs >= connection.floodsUntilMs) {
      connection.queuedAfter = this.#parts.database.lastProcessedZxid.lo + queue.outstandingCount;
      return;
    }
    this.#sending.add(connection);
    if (this.#leftCount > 0) this.#leftCount -= 1 + requestBytes / BYTES_PER_REQUEST;
  }

  /** Called when a request has left the queue of its connection. */
  onRequestDone(connection: Requester, nowMs: number): void {
    const isLight = nowMs >= connection.floodsUntilMs;
    if (isLight && this.#parts.database.lastProcessedZxid.lo > connection.queuedAfter) {
      this.contention.onWrite(nowMs);
    }
    if (isLight || connection.queue.isEmpty) this.#onSent(connection);
    // Without rounds, the other floods need never let their queues become empty.
    if (this.#waiting.size > 0 && !this.#hasRoundsAt(nowMs)) this.#schedule();
  }

  onConnectionClosed(connection: ClientConnection): void {
    this.#waiting.delete(connection);
    if (this.#sending.has(connection)) this.#probeSinceMs = null;
    this.#onSent(connection);
  }

  #onSent(connection: Requester): void {
    const sending = this.#sending;
    if (sending.size === 0 || !sending.delete(connection) || sending.size > 0) return;
    if (this.#probeSinceMs !== null) {
      const tookMs = this.#parts.clock.monotonicMs() - this.#probeSinceMs;
      if (this.#probesMs.push(tookMs) > PROBE_COUNT) this.#probesMs.shift();
      this.#probeSinceMs = null;
    }
    this.#scheduleRound();
  }

  #scheduleRound(): void {
    if (this.#sending.size === 0 && this.#waiting.size > 0) this.#schedule();
  }

  #schedule(): void {
    if (this.#isRoundDue) return;
    this.#isRoundDue = true;
    this.#parts.clock.afterTurn(this.#beginRound);
  }

  readonly #beginRound = (): void => {
    const nowMs = this.#parts.clock.monotonicMs();
    const isProbe = this.#roundCount++ % PROBE_INTERVAL === 0;
    const singleMs = this.#probesMs.length < 2 ? 0 : Math.min(...this.#probesMs);
    const fullCount = Math.max(ROUND_REQUESTS, REQUESTS_PER_MS * singleMs);
    const isLimited = this.#hasRoundsAt(nowMs);
    this.#leftCount = isProbe ? 1 : fullCount;
    // A connection that must wait again goes to the end.
    for (const connection of [...this.#waiting]) {
      if (isLimited && this.#leftCount <= 0) break;
      this.#waiting.delete(connection);
      connection.input.resumeNow(PauseReason.ROUND);
    }
    this.#probeSinceMs = isLimited && isProbe && this.#sending.size > 0 ? nowMs : null;
    this.#isRoundDue = false;
    this.#scheduleRound();
  };
}

/** Returns whether the requests in a connection's queue and its unread ones make it a flood. */
function isDeep({ queue, input: { unread } }: ClientConnection): boolean {
  const count = queue.outstandingCount + unread.countFrames(LIGHT_REQUESTS + 1);
  return count > LIGHT_REQUESTS || (count > 2 && queue.bytes + unread.bufferedBytes > LIGHT_BYTES);
}
