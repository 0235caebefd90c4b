import { connect, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Random } from '../../../../support/random.ts';

const ENDINGS = ['half-close', 'wait', 'reset'] as const;

/** A client that sends random bytes in random pieces, and receives at a random speed. */
export class EchoClient {
  readonly ending: (typeof ENDINGS)[number];
  readonly sent: Buffer;
  /** 0 if the server has reset the connection at once. */
  readonly localPort: number;
  readonly #socket: Socket;
  readonly #random: Random;
  readonly #received: Buffer[] = [];
  #receivedBytes = 0;

  static async connect(port: number, random: Random): Promise<EchoClient> {
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true });
    // The server resets some connections.
    socket.on('error', () => {});
    await new Promise((resolve) => socket.once('connect', resolve).once('close', resolve));
    return new EchoClient(socket, random);
  }

  private constructor(socket: Socket, random: Random) {
    this.#socket = socket;
    this.#random = random;
    this.localPort = socket.localPort ?? 0;
    this.ending = random.pick(ENDINGS);
    // No byte of a length can be the first of an HTTP request.
    this.sent = random.bytes(random.below(random.pick([1, 100, 10_000, 1_000_000])) + 1);
    this.sent[0] = 0;
  }

  get received(): Buffer {
    return Buffer.concat(this.#received);
  }

  /** Resolves when the socket is closed. */
  async run(): Promise<void> {
    const socket = this.#socket;
    if (socket.destroyed) return;
    const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
    socket.on('data', (chunk) => this.#onData(chunk));
    socket.on('end', () => socket.end());
    await this.#send();
    if (this.ending === 'half-close') socket.end();
    if (this.ending === 'reset') socket.resetAndDestroy();
    await closed;
  }

  async #send(): Promise<void> {
    const random = this.#random;
    const pieceBytes = random.pick([100, 20_000, 500_000]);
    const stopAt = this.ending === 'reset' ? random.below(this.sent.length) : this.sent.length;
    for (let start = 0; start < stopAt;) {
      const end = Math.min(stopAt, start + 1 + random.below(pieceBytes));
      if (!this.#socket.writable) return;
      this.#socket.write(this.sent.subarray(start, end));
      start = end;
      if (random.chance(30)) await nextTurn();
    }
  }

  #onData(chunk: Buffer): void {
    this.#received.push(chunk);
    this.#receivedBytes += chunk.length;
    if (this.ending === 'wait' && this.#receivedBytes === this.sent.length) this.#socket.end();
    if (this.#random.chance(20)) void this.#rest();
  }

  /** Receives nothing for some turns. */
  async #rest(): Promise<void> {
    this.#socket.pause();
    for (let turns = this.#random.below(20); turns > 0; turns--) await nextTurn();
    this.#socket.resume();
  }
}
