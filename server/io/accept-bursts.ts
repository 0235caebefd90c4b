import type { Socket } from 'node:net';
import type { TurnClock } from '../../lib/clock.ts';

/** Limits of a burst: the connections that it accepts, its duration, and the input that waits. */
const MAX_ACCEPTED = 32;
const MAX_MS = 20;
const MAX_WAITING_BYTES = 4 << 20;

type InputStream = Pick<Socket, 'push' | 'destroyed' | 'errored'>;
type WaitingInput = { readonly socket: InputStream; readonly chunk: Buffer | null };

/**
 * Lets a busy thread accept many connections.
 *
 * Node.js accepts one connection in each turn of the event loop, and a turn with the requests of
 * 500 clients takes 10 ms. The clients of a failed server would wait until their sessions expire.
 * So after a connection was accepted, the input of all sockets waits, which makes the turns short.
 * This burst ends with the first turn that accepts none, or at a limit.
 */
export class AcceptBursts {
  readonly #clock: Pick<TurnClock, 'monotonicMs' | 'afterTurn'>;
  #waiting: WaitingInput[] = [];
  #waitingBytes = 0;
  /** Number of connections of the current burst; 0 if there is none. */
  #acceptedCount = 0;
  /** Monotonic time in ms until which input may wait; null if it may not. */
  #untilMs: number | null = null;

  constructor(clock: Pick<TurnClock, 'monotonicMs' | 'afterTurn'>) {
    this.#clock = clock;
  }

  /** Called when a connection was accepted. */
  onAccepted(): void {
    this.#acceptedCount += 1;
    if (this.#acceptedCount > 1) return;
    this.#clock.afterTurn(() => {
      this.#untilMs = this.#clock.monotonicMs() + MAX_MS;
      this.#awaitNext();
    });
  }

  /**
   * Returns whether input must wait. If so, it is pushed into its socket again later, in order.
   *
   * @param chunk null for the end of the input
   */
  defers(socket: InputStream, chunk: Buffer | null): boolean {
    if (this.#untilMs === null) return false;
    if (this.#isAtLimit) {
      this.release();
      return false;
    }
    this.#waiting.push({ socket, chunk });
    this.#waitingBytes += chunk?.length ?? 0;
    return true;
  }

  /** Passes on the input that waits, and lets no more wait in this burst. */
  readonly release = (): void => {
    const waiting = this.#waiting;
    this.#untilMs = null;
    this.#waiting = [];
    this.#waitingBytes = 0;
    for (const { socket, chunk } of waiting) {
      // What a client has sent before its connection failed still counts.
      if (!socket.destroyed || socket.errored !== null) socket.push(chunk);
    }
  };

  get #isAtLimit(): boolean {
    return (
      this.#untilMs === null ||
      this.#acceptedCount >= MAX_ACCEPTED ||
      this.#waitingBytes >= MAX_WAITING_BYTES ||
      this.#clock.monotonicMs() >= this.#untilMs
    );
  }

  #awaitNext(): void {
    const countBefore = this.#acceptedCount;
    this.#clock.afterTurn(() => {
      if (this.#acceptedCount > countBefore && !this.#isAtLimit) {
        this.#awaitNext();
        return;
      }
      this.#acceptedCount = 0;
      this.release();
    });
  }
}
