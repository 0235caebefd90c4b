/**
 * A connection at wire level: it writes bytes and records every frame in order. No retry, no
 * cleverness.
 */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import * as tls from 'node:tls';

/** What arrived on a connection since it was last asked. */
export type Arrived = {
  /** Payloads of whole frames, in order. */
  readonly frames: readonly Buffer[];
  /** Bytes that are not a whole frame; only looked at once the connection is closed. */
  readonly rest: Buffer;
  /**
   * Whether the server ended the connection (FIN or reset; which one depends on what it had not
   * read yet).
   */
  readonly closed: boolean;
};

/**
 * How long a server may take for anything; a server that does not answer is a finding, not a slow
 * test.
 */
export const ANSWER_TIMEOUT_MS = 20_000;

export class WireClient {
  readonly socket: Socket;
  /** Called after bytes have arrived, or the connection was closed. */
  onChange: (() => void) | undefined;
  #received: Buffer = Buffer.alloc(0);
  #frames: Buffer[] = [];
  #totalFrames = 0;
  #totalBytes = 0;
  #closed = false;
  #wake: (() => void) | undefined;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk) => this.#onData(chunk));
    // A reset is a close like any other: see Arrived.closed.
    socket.on('error', () => this.#onClose());
    socket.on('end', () => this.#onClose());
    socket.on('close', () => this.#onClose());
  }

  /**
   * Resolves when the connection is there; rejects if there is no server.
   *
   * @param security settings of TLS; absent for plain text
   */
  static async open(
    { host = '127.0.0.1', port }: { readonly host?: string; readonly port: number },
    security?: tls.ConnectionOptions,
  ): Promise<WireClient> {
    const socket = security ? tls.connect({ ...security, host, port }) : connect({ host, port });
    await once(socket, security ? 'secureConnect' : 'connect');
    return new WireClient(socket);
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Frames that arrived since the connection was opened, taken or not. */
  get totalFrames(): number {
    return this.#totalFrames;
  }

  /** Bytes that arrived since the connection was opened, in whole frames or not. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  /** Writes bytes, unless the connection is closed. */
  send(bytes: Uint8Array): void {
    if (!this.#closed) this.socket.write(bytes);
  }

  /**
   * Writes bytes in `pieces` writes, each in a turn of its own so that they become TCP segments of
   * their own.
   */
  async write(bytes: Buffer, pieces: number = 1): Promise<void> {
    const size = Math.max(1, Math.ceil(bytes.length / pieces));
    for (let at = 0; at < bytes.length; at += size) {
      if (at > 0) await nextTurn();
      if (this.#closed) return;
      this.socket.write(bytes.subarray(at, at + size));
    }
  }

  /** Sends FIN; what the server still says is recorded. */
  finish(): void {
    this.socket.end();
  }

  /** Ends the connection from our side; nothing is recorded any more. */
  disconnect(how: 'fin' | 'rst'): void {
    if (how === 'rst') this.socket.resetAndDestroy();
    else this.socket.destroy();
    this.#onClose();
  }

  /** The frames that arrived and were not taken yet, without taking them. */
  peek(): readonly Buffer[] {
    return this.#frames;
  }

  take(): Arrived {
    const frames = this.#frames;
    this.#frames = [];
    return { frames, rest: this.#received, closed: this.#closed };
  }

  /**
   * Resolves true when `condition` holds or the connection is closed, false after `timeoutMs`
   * without either.
   */
  async until(condition: () => boolean, timeoutMs: number = ANSWER_TIMEOUT_MS): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!this.#closed && !condition()) {
      const leftMs = deadline - performance.now();
      if (leftMs <= 0) return false;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, leftMs);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    return true;
  }

  /** Like `until`, but rejects after the time limit. */
  async expect(condition: () => boolean): Promise<void> {
    if (await this.until(condition)) return;
    const got = [...this.#frames, this.#received].map((bytes) => bytes.toString('hex', 0, 100));
    throw new Error(`neither an answer nor a close; got ${got.join(' ')}`);
  }

  #onData(chunk: Buffer): void {
    this.#totalBytes += chunk.length;
    const bytes = this.#received.length === 0 ? chunk : Buffer.concat([this.#received, chunk]);
    let at = 0;
    while (bytes.length - at >= 4) {
      const length = bytes.readInt32BE(at);
      if (length < 0 || bytes.length - at - 4 < length) break;
      this.#frames.push(bytes.subarray(at + 4, at + 4 + length));
      this.#totalFrames += 1;
      at += 4 + length;
    }
    this.#received = bytes.subarray(at);
    this.#wakeUp();
  }

  #onClose(): void {
    this.#closed = true;
    this.socket.destroy();
    this.#wakeUp();
  }

  #wakeUp(): void {
    this.onChange?.();
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
