import assert from 'node:assert';
import type { Socket } from 'node:net';
import {
  hookSocket,
  lendInput,
  pushToStream,
  type SocketHooks,
  unhookSocket,
} from '../tuning/socket-hooks.ts';
import type { SocketTurns } from './socket-turns.ts';

/** Received bytes; null for the end of the input. */
type Chunk = Buffer | null;

/** Bytes that show whether a client speaks HTTP, so that another object takes its socket. */
const FIRST_BYTES = 4;

/**
 * Passes everything that a socket receives to `onData`, when the thread's InputQueue admits it.
 * The bytes are valid only during that call.
 *
 * The bytes skip the stream, unless the socket is paused or the stream still has bytes from a
 * pause. The end of the input and a reset by the client wait for the thread's SocketCloser.
 *
 * If the socket cannot be hooked, all input comes from the stream, and nothing waits for its turn.
 */
export class SocketInput implements SocketHooks {
  readonly #socket: Socket;
  readonly #turns: SocketTurns;
  readonly #onData: (chunk: Buffer) => void;
  readonly #onStreamData: (chunk: Buffer) => void;
  /** Input that waits in the queue; null if there is none. */
  #waiting: Chunk[] | null = null;
  #receivedBytes = 0;
  /** Whose memory the socket reads into; `ended` after `end`. */
  #memory: 'own' | 'lent' | 'ended' = 'own';

  constructor(socket: Socket, turns: SocketTurns, onData: (chunk: Buffer) => void) {
    this.#socket = socket;
    this.#turns = turns;
    this.#onData = onData;
    turns.garbage.onConnection();
    this.#onStreamData = hookSocket(socket, this) ? onData : this.#onUnhookedData.bind(this);
    socket.on('data', this.#onStreamData);
    // What a client has sent before its connection failed still counts. A `close` event follows.
    socket.on('error', this.#passWaiting);
  }

  /** Leaves further input in the stream of the socket. Only possible with its first bytes. */
  end(): void {
    assert(this.#memory !== 'lent', 'a socket is handed over before it shares memory');
    this.#memory = 'ended';
    const socket = this.#socket;
    socket.off('data', this.#onStreamData);
    socket.off('error', this.#passWaiting);
    unhookSocket(socket);
  }

  onReadError(destroy: () => void): void {
    this.#turns.closer.add(destroy);
  }

  onPush(chunk: Chunk): boolean {
    if (chunk === null) return this.#keep(null);
    this.#turns.garbage.onInput(chunk.length);
    this.#receivedBytes += chunk.length;
    if (!this.#mayPass()) return this.#keep(chunk);
    this.#onData(chunk);
    if (this.#memory === 'own' && this.#receivedBytes >= FIRST_BYTES) {
      this.#memory = 'lent';
      lendInput(this.#socket, this.#turns.readBuffer);
    }
    return true;
  }

  onLent(chunk: Buffer): boolean {
    this.#turns.garbage.onInput(chunk.length);
    if (!this.#mayPass()) return this.#keep(Buffer.from(chunk));
    this.#onData(chunk);
    return true;
  }

  #onUnhookedData(chunk: Buffer): void {
    this.#turns.garbage.onInput(chunk.length);
    this.#onData(chunk);
  }

  /** Whether a chunk may be passed on at once. */
  #mayPass(): boolean {
    return this.#waiting === null && this.#isFlowing() && this.#turns.inputs.admit();
  }

  /** Keeps input for later. Returns whether Node.js may read on. */
  #keep(chunk: Chunk): boolean {
    if (this.#waiting !== null) {
      // Further bytes stay with the system, which limits them.
      this.#waiting.push(chunk);
      return false;
    }
    if (chunk === null || !this.#isFlowing()) return this.#toStream(chunk);
    this.#waiting = [chunk];
    this.#turns.inputs.add(this.#passWaiting);
    return true;
  }

  #isFlowing(): boolean {
    return !this.#socket.isPaused() && this.#socket.readableLength === 0;
  }

  readonly #passWaiting = (): void => {
    const waiting = this.#waiting;
    const socket = this.#socket;
    this.#waiting = null;
    if (waiting === null || (socket.destroyed && socket.errored === null)) return;
    for (const [i, chunk] of waiting.entries()) {
      // Node.js has stopped reading at the second chunk. The stream starts it again.
      const skipsStream = i === 0 || socket.destroyed;
      if (skipsStream && chunk !== null && this.#isFlowing()) this.#onData(chunk);
      else this.#toStream(chunk);
    }
  };

  #toStream(chunk: Chunk): boolean {
    const socket = this.#socket;
    if (chunk !== null) return pushToStream(socket, chunk);
    // The system reports the ends of thousands of sockets without a pause.
    this.#turns.closer.add(() => {
      if (!socket.destroyed) pushToStream(socket, null);
    });
    return false;
  }
}
