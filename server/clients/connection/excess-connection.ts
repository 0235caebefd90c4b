import type { Timer } from '../../../lib/clock.ts';
import type { AnsweredReads, Clock, Transport, TransportHandler } from '../../ports.ts';

/** Time in which a connection above a limit must send its first four bytes. */
export const EXCESS_WAIT_MS = 1000;

export type ExcessConnectionParts = {
  readonly clock: Clock;
  /**
   * Returns the handler for a connection with these first bytes, as a big-endian integer; undefined
   * to reject the connection.
   */
  readonly admit: (code: number) => TransportHandler | undefined;
  /** Called once, when the connection no longer waits. */
  readonly onDecided: (isRejected: boolean) => void;
};

/**
 * A connection above a limit of the client port. It waits for its first bytes, which show whether
 * it is a probe, which is answered nevertheless, or a client.
 */
export class ExcessConnection implements TransportHandler {
  readonly #transport: Transport;
  readonly #parts: ExcessConnectionParts;
  readonly #timer: Timer;
  #received: Buffer = Buffer.alloc(0);
  #isWaiting = true;
  /** Whether the connection gets a second chance after the input of the other clients. */
  #awaitsInput = false;
  /** Receives the events after the connection was admitted. */
  #handler: TransportHandler | undefined;

  constructor(transport: Transport, parts: ExcessConnectionParts) {
    const { clock } = parts;
    this.#transport = transport;
    this.#parts = parts;
    // After a pause of this process, the bytes may have arrived and not have been read yet.
    this.#timer = clock.setTimer(EXCESS_WAIT_MS, () => {
      if (clock.afterInput === undefined) clock.afterTurn(() => this.reject());
      else clock.afterInput(() => this.reject());
    });
  }

  onData(chunk: Buffer): void {
    if (!this.#isWaiting) {
      this.#handler?.onData(chunk);
      return;
    }
    this.#received = Buffer.concat([this.#received, chunk]);
    if (this.#received.length < 4 || this.#awaitsInput || this.#admit()) return;
    const { clock } = this.#parts;
    if (clock.afterInput === undefined) {
      this.reject();
      return;
    }
    // The client may have closed another connection before, on another socket thread.
    this.#awaitsInput = true;
    this.#transport.pause();
    clock.afterInput(() => {
      if (this.#isWaiting && !this.#admit()) this.reject();
    });
  }

  onReads(reads: AnsweredReads): void {
    this.#handler?.onReads(reads);
  }

  mayRead(aclId: number): boolean {
    return this.#handler?.mayRead?.(aclId) === true;
  }

  onClose(): void {
    this.#decide({ isRejected: true });
    this.#handler?.onClose();
  }

  onHandedOver(): void {
    this.#decide({ isRejected: false });
  }

  /** Closes the connection without a reply, if it still waits. */
  reject(): void {
    if (!this.#isWaiting) return;
    this.#decide({ isRejected: true });
    this.#transport.destroy();
  }

  /** Passes the received bytes to a handler, if there is room. Returns whether there was. */
  #admit(): boolean {
    const received = this.#received;
    this.#handler = this.#parts.admit(received.readInt32BE(0));
    if (this.#handler === undefined) return false;
    this.#received = Buffer.alloc(0);
    this.#decide({ isRejected: false });
    if (this.#awaitsInput) this.#transport.resume();
    this.#handler.onData(received);
    return true;
  }

  #decide({ isRejected }: { readonly isRejected: boolean }): void {
    if (!this.#isWaiting) return;
    this.#isWaiting = false;
    this.#timer.cancel();
    this.#parts.onDecided(isRejected);
  }
}
