import type { TurnClock } from '../../../lib/clock.ts';
import { Fifo } from '../../../lib/fifo.ts';
import { TurnBudget } from '../../turn-budgets.ts';

/** What TurnOutput notes on a connection: whether it is in each of its two queues. */
export interface OutputMarks {
  hasReplies: boolean;
  hasEvents: boolean;
}

export interface TurnOutputPorts<C> {
  readonly clock: Pick<TurnClock, 'monotonicMs' | 'afterTurn'>;
  /** Whether nothing may be sent. `sendAll` follows when that has ended. */
  isDeferred(): boolean;
  /** Sends all output of a connection, replies and events in their order. */
  send(connection: C): void;
}

/**
 * Decides when connections are written to: once in a turn, at its end. If a change has thousands of
 * watchers, their events take several turns, so that other clients are served in between. A reply
 * never waits for that, and takes the earlier events of its connection with it.
 */
export class TurnOutput<C extends OutputMarks> {
  readonly #ports: TurnOutputPorts<C>;
  #withReplies: C[] = [];
  readonly #withEvents = new Fifo<C>();
  /** Number of connections that may still get their events in this turn. */
  #watchersLeft: number = TurnBudget.WATCHERS;
  /** Monotonic time in ms since which output waits for `#endTurn`; infinite if that is not due. */
  #sinceMs = Infinity;

  constructor(ports: TurnOutputPorts<C>) {
    this.#ports = ports;
  }

  /** Called when a reply was written for a connection. */
  onReply(connection: C): void {
    if (connection.hasReplies) return;
    connection.hasReplies = true;
    this.#withReplies.push(connection);
    this.#schedule();
  }

  /** Called when a watch event was written for a connection. */
  onEvent(connection: C): void {
    if (connection.hasEvents) return;
    connection.hasEvents = true;
    this.#withEvents.push(connection);
    this.#schedule();
  }

  /** Sends the output of this turn if it has waited for too long. */
  sendIfLate(nowMs: number): void {
    if (nowMs - this.#sinceMs < TurnBudget.OUTPUT_DELAY_MS) return;
    this.#sinceMs = nowMs;
    this.#send();
  }

  /** Sends all output now, to any number of watchers. */
  sendAll(): void {
    this.#watchersLeft += this.#withEvents.count;
    this.#send();
    this.#watchersLeft = TurnBudget.WATCHERS;
  }

  #schedule(): void {
    if (this.#sinceMs !== Infinity) return;
    const { clock } = this.#ports;
    this.#sinceMs = clock.monotonicMs();
    clock.afterTurn(this.#endTurn);
  }

  readonly #endTurn = (): void => {
    this.#sinceMs = Infinity;
    this.#send();
    this.#watchersLeft = TurnBudget.WATCHERS;
    if (this.#withEvents.count > 0 && !this.#ports.isDeferred()) this.#schedule();
  };

  /** `send` touches or closes its connection, and so can call `sendIfLate` again. */
  #send(): void {
    const { isDeferred, send } = this.#ports;
    if (isDeferred()) return;
    while (this.#watchersLeft > 0) {
      const connection = this.#withEvents.shift();
      if (connection === undefined) break;
      this.#watchersLeft -= 1;
      connection.hasEvents = false;
      send(connection);
    }
    const withReplies = this.#withReplies;
    if (withReplies.length === 0) return;
    this.#withReplies = [];
    for (const connection of withReplies) {
      connection.hasReplies = false;
      send(connection);
    }
  }
}
