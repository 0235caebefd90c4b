import assert from 'node:assert';
import type { BufferPool } from '../../../lib/reused-buffers.ts';
import { FrameReader } from '../../../protocol/framing.ts';
import type { Clock, Transport } from '../../ports.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import { PauseReason } from './pause-reason.ts';
import type { ShareScheduler } from './share-scheduler.ts';

const LENGTH_BYTES = 4;
/** Length of a frame that has only the header of a request. */
const PING_BYTES = LENGTH_BYTES + 8;
/** Pauses in which input only waits for its turn among the clients. */
const IN_TURN = PauseReason.SHARE | PauseReason.ROUND;

/** The connection whose input is processed. */
export interface InputOwner {
  readonly transport: Transport;
  readonly isOpen: boolean;
  /** Whether the handshake is complete. */
  readonly hasSession: boolean;
  /** The requests that were processed and have no reply yet. */
  readonly queue: { readonly outstandingCount: number };
  /** Whether replies wait for the end of the turn. */
  readonly hasReplies: boolean;
  /** Monotonic time in ms at which the client was last active; set when reading resumes. */
  heardMs: number;
  /** Processes the next frame. Returns false if there is none yet. */
  processFrame(frames: FrameReader): boolean;
  /** Called when a request that has just arrived must wait for its share. */
  onDeferred(): void;
}

/**
 * Received bytes of one client. Decides when its frames are processed, and when it is read.
 *
 * Frames are processed in shares, between which other clients are served. A client is greedy from
 * when it has more requests in flight than fit into a share until it sends a single request. Its
 * shares are small while other clients send single requests.
 *
 * Requests run only when input arrives or ends, and at the end of a turn. So a commit, a flush or a
 * close can resume a connection without being interrupted by its requests.
 */
export class RequestInput {
  readonly #owner: InputOwner;
  readonly #clock: Clock;
  readonly #frames: FrameReader;
  readonly #shares: ShareScheduler;
  #pausedFor = 0;
  /** Whether the transport is not paused. */
  #isReading = true;
  #isGreedy = false;
  #isEnding = false;
  /** Number of requests that were processed in the current share. */
  #shareCount = 0;
  /** Not null while the transport is read in spite of a pause; see `readAhead`. */
  #onReadAhead: ((bufferedBytes: number) => void) | null = null;

  constructor(owner: InputOwner, clock: Clock, shares: ShareScheduler, maxFrameBytes: number) {
    this.#owner = owner;
    this.#clock = clock;
    this.#shares = shares;
    this.#frames = new FrameReader(maxFrameBytes);
  }

  get isProcessing(): boolean {
    return this.#shares.running === this;
  }

  /** Whether `processRest` was called, so that no request may wait for a round. */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** The received frames that are not processed. */
  get unread(): Pick<FrameReader, 'bufferedBytes' | 'countFrames'> {
    return this.#frames;
  }

  get isPaused(): boolean {
    return this.#pausedFor !== 0;
  }

  /** Whether received bytes wait for the client's next share or round, and for nothing else. */
  get awaitsShare(): boolean {
    return this.#pausedFor !== 0 && (this.#pausedFor & ~IN_TURN) === 0;
  }

  /** Whether one of these bits of PauseReason is set. */
  isPausedFor(reasons: number): boolean {
    return (this.#pausedFor & reasons) !== 0;
  }

  /** Copies a chunk, which is valid only during the call; a long request to a buffer of `pool`. */
  push(chunk: Buffer, pool: BufferPool): void {
    if (this.#onReadAhead !== null) {
      this.#frames.pushCopy(chunk, null);
      this.#onReadAhead(this.#frames.bufferedBytes);
      if (this.#pausedFor === 0) this.#processShare();
      return;
    }
    // A request that waits for the budget must not take memory for its whole length.
    this.#frames.pushCopy(chunk, this.isPausedFor(PauseReason.BUDGET) ? null : pool);
    if (this.#pausedFor !== 0) return;
    if (this.#isSingleRequest()) {
      this.#isGreedy = false;
      this.#shares.onSingleRequest(this.#owner.heardMs);
    }
    this.#processArrived();
  }

  /** Stops reading for `reason`, a bit of PauseReason. */
  pauseFor(reason: number): void {
    this.#pausedFor |= reason;
    if (this.#onReadAhead === null) this.#setReading(false);
  }

  /**
   * Reads the transport even while no request is processed, because the end of a connection shows
   * only after the bytes before it. `onRead` must limit their number. Null ends this.
   */
  readAhead(onRead: ((bufferedBytes: number) => void) | null): void {
    this.#onReadAhead = onRead;
    if (this.#owner.isOpen) this.#setReading(onRead !== null || this.#pausedFor === 0);
  }

  #setReading(isReading: boolean): void {
    if (isReading === this.#isReading) return;
    this.#isReading = isReading;
    if (isReading) this.#owner.transport.resume();
    else this.#owner.transport.pause();
  }

  /** Removes a reason. If it was the last, the bytes that have arrived join the ready queue. */
  resumeFor(reason: number): void {
    if (!this.#unpause(reason)) return;
    // A deferred handshake has left the buffer, but must be processed again.
    if (this.#frames.bufferedBytes > 0 || !this.#owner.hasSession) this.#awaitShare();
    else this.#setReading(true);
  }

  /** As `resumeFor`, but processes a share in this call. For callbacks of `afterTurn` only. */
  resumeNow(reason: number): void {
    // A round is short already, and would lose its batching in small shares.
    if (this.#unpause(reason)) this.#processShare(reason === PauseReason.ROUND);
  }

  /** Returns whether `reason` was the last one of an open connection. */
  #unpause(reason: number): boolean {
    if (!this.isPausedFor(reason)) return false;
    this.#pausedFor &= ~reason;
    if (this.#pausedFor !== 0 || !this.#owner.isOpen) return false;
    this.#owner.heardMs = this.#clock.monotonicMs();
    return true;
  }

  /** Processes the requests that only wait for their share, because the connection ends. */
  processRest(): void {
    this.#isEnding = true;
    while (this.awaitsShare) this.resumeNow(IN_TURN);
  }

  /** Processes new input at once, unless it is long and this turn has no time left for that. */
  #processArrived(): void {
    const owner = this.#owner;
    const frames = this.#frames;
    if (frames.bufferedBytes <= TurnBudget.SHORT_INPUT_BYTES || !this.#hasRequest()) {
      this.#processShare();
    } else if (this.#shares.hasTime) {
      const startMs = owner.heardMs;
      this.#processShare();
      this.#shares.spendSince(startMs);
    } else {
      this.#awaitShare();
      owner.onDeferred();
    }
  }

  /** Whether a complete request of a session can be processed. */
  #hasRequest(): boolean {
    if (!this.#owner.hasSession) return false;
    return LENGTH_BYTES + (this.#frames.peekInt() ?? 0) <= this.#frames.bufferedBytes;
  }

  /** Whether the input is one request other than a ping, and all earlier replies are sent. */
  #isSingleRequest(): boolean {
    const { hasSession, queue, hasReplies } = this.#owner;
    if (!hasSession) return false;
    const { bufferedBytes } = this.#frames;
    if (queue.outstandingCount > 0 || hasReplies || bufferedBytes <= PING_BYTES) return false;
    return this.#frames.peekInt() === bufferedBytes - LENGTH_BYTES;
  }

  #processShare(isWhole: boolean = false): void {
    const shares = this.#shares;
    assert(shares.running === null && shares.busyCount === 0, 'requests must not be re-entrant');
    shares.running = this;
    const owner = this.#owner;
    const frames = this.#frames;
    const bytesAfterShare = frames.bufferedBytes - TurnBudget.SHARE_BYTES;
    if (owner.queue.outstandingCount > TurnBudget.SHARE_REQUESTS) this.#isGreedy = true;
    const isSmall = !isWhole && this.#isGreedy && shares.isContended(owner.heardMs);
    const maxCount = isSmall ? TurnBudget.SMALL_SHARE_REQUESTS : TurnBudget.SHARE_REQUESTS;
    // A small share spans chunks, because many short chunks can arrive in one turn.
    if (!isSmall) this.#shareCount = 0;
    while (this.#pausedFor === 0 && owner.isOpen) {
      const leftBytes = frames.bufferedBytes;
      const isUsedUp = this.#shareCount >= maxCount || leftBytes <= bytesAfterShare;
      if (isUsedUp && leftBytes > 0) {
        if (this.#shareCount === TurnBudget.SHARE_REQUESTS) this.#isGreedy = true;
        this.#awaitShare();
      } else if (owner.processFrame(frames)) this.#shareCount += 1;
      else break;
    }
    shares.running = null;
    // Reading resumes only now, so that input does not arrive faster than it is processed.
    if (!this.#isReading && this.#pausedFor === 0 && owner.isOpen) this.#setReading(true);
  }

  #awaitShare(): void {
    this.#shareCount = 0;
    this.pauseFor(PauseReason.SHARE);
    this.#shares.add(this.#frames.bufferedBytes, () => this.resumeNow(PauseReason.SHARE));
  }
}
