import type { Int64 } from 'jute-ts';
import { Fifo } from '../../../../../lib/fifo.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { Clock } from '../../../../ports.ts';
import { TurnBudget } from '../../../../turn-budgets.ts';
import type { ReadContext } from '../../read/read-context.ts';
import { replyBytesOf } from '../../read/reply-size.ts';
import type { Requester, Session, StreamedReply } from '../../request.ts';
import type { GrowthLimit } from '../../write/prepare-context.ts';
import { setWatchesAhead } from './keeper-multi-read.ts';
import { ListRead, type ListSteps } from './list-read.ts';

/** Number of chunks, 16 MiB or more, beyond which a reply does not grow while memory is low. */
const CHUNKS_IF_LOW = 64;

/** A list that takes further turns. */
type Running = {
  readonly read: ListRead;
  readonly steps: Generator<void, ErrorCode>;
  readonly session: Session;
  done: (err: ErrorCode, body: readonly Buffer[]) => void;
  isCancelled: boolean;
};

/**
 * Executes the lists of ClickHouse without stalling other clients. A short one is answered at once.
 * A long one, and any list after many others of a turn, keeps the tree of its moment and goes on in
 * later turns. Its connection holds back everything that follows the reply, so that replies and
 * watch events have the same order either way.
 */
export class ListRunner {
  readonly #clock: Pick<Clock, 'afterTurn'>;
  readonly #memory: Pick<GrowthLimit, 'isLow'> | null;
  /** At most one list of each connection; they take their steps in turns. */
  readonly #running = new Fifo<Running>();
  /** Nodes that the first steps of this turn have visited. */
  #visitedCount = 0;
  #isScheduled = false;

  /** @param memory null if it is not limited */
  constructor(clock: Pick<Clock, 'afterTurn'>, memory: Pick<GrowthLimit, 'isLow'> | null) {
    this.#memory = memory;
    this.#clock = clock;
  }

  /**
   * Replies to the request at which `context` is positioned, now or later.
   *
   * @throws JuteError or MalformedRequestError if it is malformed; there is no reply then
   */
  answer(
    connection: Requester,
    request: { readonly type: number; readonly xid: number; readonly zxid: Int64 },
    list: ListSteps,
    context: ReadContext,
  ): void {
    const { type, xid, zxid } = request;
    const { buffer, offset: start, end } = context.reader;
    const leftCount = TurnBudget.LIST_TURN_NODES - this.#visitedCount;
    const read = new ListRead(
      context,
      type,
      Math.max(TurnBudget.SHORT_LIST_NODES, Math.min(leftCount, TurnBudget.LIST_STEP_NODES)),
    );
    const { session } = context;
    const steps = list(read);
    const first = steps.next();
    this.#visitedCount += read.visitedCount;
    this.#schedule();
    if (first.done === true) {
      const writer = connection.beginReply(xid, zxid);
      for (const chunk of bodyOf(read, first.value, session)) writer.writeBytes(chunk);
      connection.endReply(first.value);
      return;
    }
    read.data.keep();
    setWatchesAhead(read);
    const running: Running = { read, steps, session, done: () => {}, isCancelled: false };
    const reply: StreamedReply = {
      expectedBytes: replyBytesOf({ type, buffer, start, end }, context.tree, 0),
      write: (done) => {
        running.done = done;
        this.#running.push(running);
        this.#schedule();
      },
      cancel: () => {
        running.isCancelled = true;
        read.data.release();
      },
    };
    connection.replies.stream(xid, zxid, reply);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.afterTurn(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    this.#isScheduled = false;
    this.#visitedCount = 0;
    for (let visitedCount = 0; visitedCount < TurnBudget.LIST_TURN_NODES;) {
      const running = this.#running.shift();
      if (running === undefined) return;
      const before = running.read.visitedCount;
      this.#step(running);
      visitedCount += TurnBudget.SHORT_LIST_NODES + running.read.visitedCount - before;
    }
    this.#schedule();
  };

  #step(running: Running): void {
    const { read, steps, session, done } = running;
    if (running.isCancelled) return;
    if (read.data.isOver || (read.chunks.length > CHUNKS_IF_LOW && this.#memory?.isLow === true)) {
      read.context.keeper?.onLongList(
        session,
        read.path,
        read.data.isOver ? 'too slow' : 'no memory',
        read.requestBytes,
      );
      read.data.release();
      done(ErrorCode.SYSTEMERROR, []);
      return;
    }
    const step = steps.next();
    if (step.done !== true) {
      this.#running.push(running);
      return;
    }
    read.data.release();
    done(step.value, bodyOf(read, step.value, session));
  }
}

/** Returns the body of the reply to a read that has ended. */
function bodyOf(read: ListRead, err: ErrorCode, session: Session): readonly Buffer[] {
  if (read.isTooLong)
    read.context.keeper?.onLongList(session, read.path, 'too long', read.requestBytes);
  read.endChunk();
  return err === ErrorCode.OK ? read.chunks : [];
}
