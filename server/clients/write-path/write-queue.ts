import assert from 'node:assert';
import { Fifo } from '../../../lib/fifo.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { Clock } from '../../ports.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { RequestPipeline, WritePath } from '../request/pipeline.ts';
import type { Request } from '../request/request.ts';
import type { LeaderSessions } from '../session/leader-sessions.ts';
import type { Proposer, Quorum, WriteSteps } from './proposer.ts';

/** Interval at which waiting writes ask the quorum for room if nothing is committed, in ms. */
const RETRY_MS = 10;

export type WriteQueueParts = {
  readonly quorum: Pick<Quorum, 'hasRoom'>;
  readonly proposer: Proposer;
  readonly tree: DataTree;
  /** The sessions are stopped when this server no longer leads. */
  readonly sessions: Pick<LeaderSessions, 'isStopped'>;
  readonly clock: Clock;
};

/**
 * Passes writes to the Proposer in order, on a server that leads. A write that changes thousands of
 * nodes is prepared in steps of a few ms. In between, the server executes reads and answers pings.
 * Other writes wait here, because each is prepared against the changes of the earlier writes. They
 * also wait while the quorum has no room.
 */
export class WriteQueue implements WritePath {
  readonly #parts: WriteQueueParts;
  /** Steps of the long write in preparation; null if there is none. */
  #steps: WriteSteps | null = null;
  /** Jobs that wait, in order. */
  readonly #waiting = new Fifo<() => void>();
  /** Whether the oldest waiting job is running. Its write precedes the other waiting jobs. */
  #isDraining = false;
  #isDrainDue = false;
  #isRetryDue = false;

  constructor(parts: WriteQueueParts) {
    this.#parts = parts;
  }

  /** Whether a write must wait: for a long write in preparation, earlier writes, or room. */
  get isBusy(): boolean {
    if (this.#steps !== null) return true;
    return !this.#isDraining && (this.#waiting.count > 0 || !this.#parts.quorum.hasRoom);
  }

  /** Whether a long write is in preparation. */
  get isPreparing(): boolean {
    return this.#steps !== null;
  }

  /** Whether jobs wait. */
  get hasBacklog(): boolean {
    return this.#waiting.count > 0;
  }

  /** Called after each commit, which can make room. */
  onCommitted(): void {
    if (this.#waiting.count === 0 || this.#isDrainDue) return;
    this.#isDrainDue = true;
    this.#parts.clock.afterTurn(() => {
      this.#isDrainDue = false;
      this.#drain();
    });
  }

  submit(request: Request, pipeline: RequestPipeline): void {
    const { session } = request.origin;
    if (session !== null && request.type !== OpCode.sync) session.pendingWriteCount += 1;
    this.#pass(request, pipeline);
  }

  #pass(request: Request, pipeline: RequestPipeline): void {
    // A sync waits only for the writes that are already proposed.
    if (this.isBusy && request.type !== OpCode.sync) this.#defer(request, pipeline);
    else if (this.#isLong(request)) this.#beginSteps(request);
    else this.#parts.proposer.submit(request, pipeline);
  }

  /**
   * For a busy queue: calls `run` as soon as a write can be prepared, in the order of the calls.
   */
  whenIdle(run: () => void): void {
    this.#waiting.push(run);
    this.#retryLater();
  }

  #retryLater(): void {
    if (this.#isRetryDue || this.#steps !== null) return;
    this.#isRetryDue = true;
    this.#parts.clock.setTimer(RETRY_MS, () => {
      this.#isRetryDue = false;
      this.#drain();
    });
  }

  #defer(request: Request, pipeline: RequestPipeline): void {
    request.isDeferred = true;
    this.whenIdle(() => this.#pass(request, pipeline));
  }

  #isLong({ type, start, end, origin }: Request): boolean {
    if (type === OpCode.multi) return end - start >= TurnBudget.LARGE_MULTI_BYTES;
    // Its transaction can be many times as long as the request.
    if (type === OpCode.raisingMulti || type === OpCode.keeperMulti) return true;
    if (type === OpCode.removeRecursive) return true;
    if (type !== OpCode.closeSession) return false;
    return (
      this.#parts.tree.ephemeralCountOf(origin.sessionId) >= TurnBudget.LONG_SESSION_EPHEMERALS
    );
  }

  #beginSteps(request: Request): void {
    assert(this.#steps === null, 'a write must be prepared against all earlier writes');
    request.isDeferred = true;
    this.#steps = this.#parts.proposer.proposeInSteps(request);
    this.#step(this.#steps);
  }

  #step(steps: WriteSteps): void {
    const { sessions, clock } = this.#parts;
    if (sessions.isStopped) return;
    const { done, value } = steps.next();
    if (done !== true) {
      if (typeof value === 'number') clock.setTimer(value, () => this.#step(steps));
      else clock.afterTurn(() => this.#step(steps));
      return;
    }
    this.#steps = null;
    // A waiting write that has taken a single step returns to the loop that runs it.
    if (!this.#isDraining) this.#drain();
  }

  /** Runs the waiting jobs, up to the next long write, while there is room. */
  #drain(): void {
    const { sessions, quorum } = this.#parts;
    while (this.hasBacklog && this.#steps === null && !sessions.isStopped) {
      if (!quorum.hasRoom) {
        this.#retryLater();
        return;
      }
      const run = this.#waiting.shift() as () => void;
      this.#isDraining = true;
      run();
      this.#isDraining = false;
    }
  }
}
