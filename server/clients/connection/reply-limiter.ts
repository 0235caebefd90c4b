import type { Int64 } from 'jute-ts';
import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { type FrameReader, POOLED_FRAME_BYTES } from '../../../protocol/framing.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock, Transport } from '../../ports.ts';
import type { CloseCause, StreamedReply } from '../request/request.ts';
import { ConnectionOutput, type OutputOwner } from './connection-output.ts';
import { type Holder, type MemoryBudget, SHORT_REPLY_BYTES } from './memory-budget.ts';
import type { OutputPool } from './output-pool.ts';
import { PauseReason } from './pause-reason.ts';
import { REFUSALS, type RefusalFacts } from './refusal-log.ts';
import { LONG_OUTPUT_BYTES } from './reply-buffer.ts';
import type { RequestInput } from './request-input.ts';

/** Unsent output above which a client is not read, while the budget is not tight. */
const HIGH_WATER_BYTES = 1 << 20;
/** Time for which a closed connection goes on sending replies that take several turns, in ms. */
const LINGER_MS = 3000;

const SLOW_READER = {
  reason: 'the client does not read its replies',
  discardsOutput: true,
} as const;

/** Reasons that leave a request or a handshake of the client waiting. */
const WAITING_REASONS =
  PauseReason.SESSION |
  PauseReason.OUTSTANDING |
  PauseReason.THROTTLED |
  PauseReason.DEFERRED |
  PauseReason.SHARE |
  PauseReason.STREAMED_REPLY |
  PauseReason.BUDGET |
  PauseReason.WINDOW |
  PauseReason.ROUND;

/** What the limiter needs of its `ClientConnection`, which describes the members. */
export interface LimitedConnection {
  readonly transport: Transport;
  readonly isOpen: boolean;
  readonly hasSession: boolean;
  readonly hasClosedSession: boolean;
  readonly remote: string;
  readonly sessionHex: string;
  readonly queue: { readonly replyBytes: number };
  heardMs: number;
  countSent(frameBytes: number): void;
  close(cause: CloseCause, facts?: RefusalFacts): void;
}

/** The methods of the server that the limiter of a connection calls. */
export interface ReplyHost<C> {
  readonly budget: MemoryBudget;
  /** Learns of the output that was written, and calls `flush` later. */
  readonly output: { onReply(connection: C): void; onEvent(connection: C): void };
  /** Estimates the length of the reply to the next request, which has arrived as a whole. */
  replyBytesOf(connection: C, frames: FrameReader): number;
  /** Called when the requests of an open session wait unread, although its client is active. */
  requestDeferred(connection: C): void;
  /**
   * Called when bytes were received or sent, which shows that the connection is alive.
   *
   * @param nowMs monotonic time, if the caller has just read it
   */
  touch(connection: C, nowMs?: number): void;
}

export type ReplyContext<C> = {
  readonly host: ReplyHost<C>;
  readonly outputPool: OutputPool;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: ServerMetrics;
};

/**
 * Limits the replies and watch events that a server holds for one client, by backpressure: the
 * client is not read while
 *
 * - too much of its output is unsent (`PauseReason.BACKLOG`),
 * - one of its replies is streamed (`PauseReason.STREAMED_REPLY`), or
 * - a long request or reply waits for its reservation in the MemoryBudget (`PauseReason.BUDGET`).
 *
 * A client that does not read its replies is disconnected; SlowReaders chooses whom if the budget
 * is short. ConnectionOutput holds the bytes.
 */
export class ReplyLimiter<C extends LimitedConnection> implements OutputOwner, Holder {
  readonly transport: Transport;
  readonly output: ConnectionOutput;
  readonly #connection: C;
  readonly #input: RequestInput;
  readonly #context: ReplyContext<C>;
  /**
   * What the connection has or awaits a reservation for: a long request, the reply to the next
   * request, or a request whose streamed reply is being written.
   */
  #reservedFor: 'nothing' | 'request' | 'reply' | 'streamed reply' = 'nothing';
  /** As in Holder. */
  movedBytes = 0;
  /** Runs while a closed connection still sends its streamed replies. */
  #lingering: Timer | null = null;
  /** Whether the budget has destroyed the transport, and the connection is about to close. */
  isDropped = false;

  constructor(connection: C, input: RequestInput, context: ReplyContext<C>) {
    this.transport = connection.transport;
    this.output = new ConnectionOutput(this, context.outputPool, context.host.budget);
    this.#connection = connection;
    this.#input = input;
    this.#context = context;
  }

  // -- unsent output ------------------------------------------------------------------------------

  /** Whether the client takes its output, so that it is not the cause of a pause. */
  get readsReplies(): boolean {
    if (!this.#connection.isOpen || this.isDropped) return false;
    if (this.#input.isPausedFor(PauseReason.BACKLOG)) return false;
    return !this.output.hasStreamedReply || !this.output.isSending;
  }

  /** Whether the client is not read because it does not take its output. */
  get isBacklogged(): boolean {
    return this.#input.isPausedFor(PauseReason.BACKLOG) && this.output.isSending;
  }

  /** Called after each reply in `output.frames`. */
  onReply(frameBytes: number): void {
    this.#context.host.output.onReply(this.#connection);
    this.#onWritten(frameBytes);
  }

  /** Called after each watch event in `output.frames`. */
  onEvent(frameBytes: number): void {
    this.#context.host.output.onEvent(this.#connection);
    this.#onWritten(frameBytes);
  }

  #onWritten(frameBytes: number): void {
    const { output } = this;
    this.#connection.countSent(frameBytes);
    output.onWritten(frameBytes);
    // The next long reply of this share can then use the same memory. Other output waits for
    // TurnOutput, which knows whether it may be sent.
    if (this.#input.isProcessing && output.frames.bytes >= LONG_OUTPUT_BYTES) this.flush();
    if (this.#isTooMuch(output.unsentBytes) && this.#connection.isOpen) {
      this.pauseFor(PauseReason.BACKLOG);
    }
  }

  /** Sends the output of this turn. */
  flush(): void {
    const connection = this.#connection;
    if (!connection.isOpen || !this.output.flush()) return;
    if (connection.isOpen) this.#context.host.touch(connection);
  }

  /** As in OutputOwner. Reading resumes at half of the limit. */
  onSent(bytes: number): void {
    const connection = this.#connection;
    if (!this.#input.isPaused || !connection.hasSession) return;
    this.movedBytes += bytes;
    if (!this.#input.isPausedFor(PauseReason.BACKLOG | PauseReason.STREAMED_REPLY)) return;
    // The client's pings wait unread, but it is alive as long as it receives.
    connection.heardMs = this.#context.clock.monotonicMs();
    this.#context.host.requestDeferred(connection);
    if (!this.#isTooMuch(2 * this.output.unsentBytes)) this.#input.resumeFor(PauseReason.BACKLOG);
  }

  #isTooMuch(unsentBytes: number): boolean {
    if (unsentBytes <= SHORT_REPLY_BYTES) return false;
    return unsentBytes > HIGH_WATER_BYTES || this.#context.host.budget.isTight;
  }

  // -- streamed replies ---------------------------------------------------------------------------

  /** Reserves the place of a reply. The client is not read until it is written. */
  stream(xid: number, zxid: Int64, reply: StreamedReply): void {
    this.pauseFor(PauseReason.STREAMED_REPLY);
    this.output.addStreamed(xid, zxid, reply);
    this.#context.host.output.onReply(this.#connection);
  }

  /** As in OutputOwner. */
  onStreamedReply(frameBytes: number): void {
    this.#onWritten(frameBytes);
    if (!this.#connection.isOpen) {
      this.output.flush();
      if (!this.output.hasStreamedReply) this.end();
      return;
    }
    this.#context.host.output.onReply(this.#connection);
    if (this.output.hasStreamedReply) return;
    if (this.#reservedFor === 'streamed reply') this.release();
    this.#input.resumeFor(PauseReason.STREAMED_REPLY);
  }

  // -- reservations -------------------------------------------------------------------------------

  /** As in Holder, like the next four. */
  get isHeldBack(): boolean {
    return this.readsReplies && this.#input.isPausedFor(WAITING_REASONS);
  }

  get owedBytes(): number {
    return this.output.unsentBytes + this.output.expectedBytes + this.#connection.queue.replyBytes;
  }

  pauseFor(reason: number): void {
    this.#input.pauseFor(reason);
  }

  resumeNow(reason: number): void {
    this.#input.resumeNow(reason);
  }

  disconnectStalled(reservedBytes: number): void {
    if (!this.#connection.isOpen) return;
    if (this.#reservedFor === 'reply') this.disconnectSlowReader();
    else {
      this.#context.metrics.stalled_request_count.add(1);
      this.#connection.close(REFUSALS.stalledRequest, { requestBytes: reservedBytes });
    }
  }

  onReceived(bytes: number): void {
    this.movedBytes += bytes;
  }

  /** Called with each part of a long frame but the last. */
  reserveRequest(frames: FrameReader): void {
    const { host } = this.#context;
    // The client cannot send a ping before the rest.
    host.requestDeferred(this.#connection);
    if (this.#reservedFor !== 'nothing') return;
    this.#reservedFor = 'request';
    // A paused socket holds about as much again.
    host.budget.reserve(this, frames.peekInt() ?? 0, 2 * frames.bufferedBytes);
  }

  /** Returns false if the next request must wait, because its reply needs memory. */
  reserveReply(frames: FrameReader): boolean {
    const { host } = this.#context;
    if (!host.budget.limitsReplies) return true;
    if (!this.#connection.hasSession || this.#reservedFor === 'reply') return true;
    const replyBytes = host.replyBytesOf(this.#connection, frames);
    if (replyBytes <= SHORT_REPLY_BYTES) return true;
    const inputBytes = this.#reservedFor === 'request' ? 0 : frames.bufferedBytes;
    this.#reservedFor = 'reply';
    if (host.budget.reserve(this, replyBytes, inputBytes)) return true;
    host.requestDeferred(this.#connection);
    return false;
  }

  /** Called when a frame was processed. Its reply counts by itself, so its reservation ends. */
  onProcessed(frames: FrameReader): void {
    if (this.#reservedFor === 'nothing') return;
    const isLong = frames.end - frames.start >= POOLED_FRAME_BYTES;
    frames.forgetFrame();
    if (isLong && this.output.hasStreamedReply) this.#reservedFor = 'streamed reply';
    else this.release();
  }

  /** Ends the reservation, if there is one. */
  release(): void {
    if (this.#reservedFor === 'nothing') return;
    this.#reservedFor = 'nothing';
    this.#context.host.budget.release(this);
  }

  // -- closing ------------------------------------------------------------------------------------

  /** Sends all output, with a time limit for streamed replies, and then ends the transport. */
  flushAndEnd(): void {
    this.output.flush();
    if (!this.output.hasStreamedReply) this.end();
    else this.#lingering = this.#context.clock.setTimer(LINGER_MS, () => this.discard());
  }

  /** Ends the transport after the output that was flushed, and discards the rest. */
  end(): void {
    this.stopLingering();
    this.output.end();
    this.transport.end(!this.#connection.hasClosedSession);
  }

  /** Discards all output, and destroys the transport. */
  discard(): void {
    this.output.discard();
    this.transport.destroy();
  }

  stopLingering(): void {
    this.#lingering?.cancel();
  }

  /** As in OutputOwner. */
  onDropped(unsentBytes: number): void {
    this.stopLingering();
    this.transport.destroy();
    if (!this.#connection.isOpen) return;
    this.#logSlowReader(unsentBytes);
    this.isDropped = true;
    this.pauseFor(PauseReason.CLOSING);
    // A transaction may be half applied, and closing would remove watches while they fire.
    this.#context.clock.afterTurn(() => this.#connection.close(SLOW_READER));
  }

  /** Closes the connection because the client does not read its replies. */
  disconnectSlowReader(): void {
    if (!this.isDropped) this.#logSlowReader(this.output.unsentBytes);
    this.#connection.close(SLOW_READER);
  }

  #logSlowReader(unsentBytes: number): void {
    const { metrics, log } = this.#context;
    const connection = this.#connection;
    metrics.slow_reader_disconnect_count.add(1);
    log.warn(
      { client: connection.remote, session: connection.sessionHex, unsentBytes },
      'client does not read its replies; disconnected',
    );
  }
}
