import assert from 'node:assert/strict';
import type { Transport, TransportHandler } from '../../../../../server/ports.ts';
import type { Random } from '../../../../support/random.ts';

/** Number of unsent bytes above which the server does not read from the client. */
const HIGH_WATER_BYTES = 256 * 1024;

/** What the server does with a connection. */
export type EchoPlan = {
  readonly kind: 'echo' | 'end' | 'destroy' | 'reject';
  /** Number of received bytes after which the server ends or destroys the connection. */
  readonly afterBytes: number;
};

/** Sends back what it receives, as long as its plan says. */
export class EchoConnection implements TransportHandler {
  readonly plan: EchoPlan;
  readonly #transport: Transport;
  /** Number of bytes sent back. */
  echoedBytes = 0;
  unsentBytes = 0;
  closeCount = 0;
  /** Resolves when `onClose` is called. */
  readonly closed: Promise<void>;
  #onClosed: () => void = () => {};
  #isPaused = false;
  #isOver = false;

  constructor(transport: Transport, plan: EchoPlan) {
    this.#transport = transport;
    this.plan = plan;
    this.closed = new Promise((resolve) => {
      this.#onClosed = resolve;
    });
  }

  onData(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#write(Buffer.from(chunk));
    const { kind, afterBytes } = this.plan;
    if (kind === 'echo' || this.echoedBytes < afterBytes) return;
    this.#isOver = true;
    if (kind === 'end') this.#transport.end();
    else this.#transport.destroy();
  }

  onClose(): void {
    this.closeCount += 1;
    this.#onClosed();
  }

  onReads(): void {
    assert.fail('an echo server shares no tree');
  }

  onHandedOver(): void {
    throw new Error('the client does not speak HTTP');
  }

  #write(bytes: Buffer): void {
    this.echoedBytes += bytes.length;
    this.unsentBytes += bytes.length;
    this.#transport.write(bytes, () => {
      this.unsentBytes -= bytes.length;
      if (!this.#isPaused || this.unsentBytes > HIGH_WATER_BYTES / 2) return;
      this.#isPaused = false;
      this.#transport.resume();
    });
    if (this.#isPaused || this.unsentBytes <= HIGH_WATER_BYTES) return;
    this.#isPaused = true;
    this.#transport.pause();
  }
}

export function randomEchoPlan(random: Random): EchoPlan {
  const kind = random.weighted([
    [6, 'echo' as const],
    [1, 'end' as const],
    [1, 'destroy' as const],
    [1, 'reject' as const],
  ]);
  return { kind, afterBytes: 1 + random.below(100_000) };
}
