import type { Socket } from 'node:net';
import { ChunkBuffer } from '../../../lib/chunk-buffer.ts';
import { SocketInput } from '../sockets/socket-input.ts';
import type { SocketTurns } from '../sockets/socket-turns.ts';
import { TcpTransport } from '../sockets/tcp-transport.ts';
import { ClientReads } from './client-reads.ts';
import type { InputWindows } from './input-windows.ts';
import { encodeCount, encodePeer, RecordKind, SMALL_WINDOW_BYTES } from './records.ts';
import type { ThreadLink } from './thread-link.ts';
import type { ThreadReads } from './thread-reads.ts';

export type ClientSocketParts = {
  readonly link: ThreadLink;
  readonly turns: SocketTurns;
  readonly reads: ThreadReads;
  readonly windows: InputWindows;
  /** Called when the socket is closed. */
  readonly onClose: () => void;
};

/** Length below which Node.js cuts a record from a buffer that it shares with others. */
const COLLECTED_BYTES = Buffer.poolSize / 2;

/** The socket of a client on a socket thread. Its events go to the main thread. */
export class ClientSocket {
  readonly #id: number;
  readonly #socket: Socket;
  readonly #transport: TcpTransport;
  readonly #link: ThreadLink;
  readonly #reads: ClientReads;
  readonly #windows: InputWindows;
  /** Short output behind a backlog. As writes, each piece would keep a whole buffer of Node.js. */
  #collected: ChunkBuffer | null = null;
  /** Whether bytes for the client wait on the main thread. */
  #isBehind = false;
  /** Whether the main thread does not want to receive. */
  #isPaused = false;
  /** Whether the link was congested when this client sent something. */
  #isHeld = false;
  /** Number of bytes of the client that were passed, and not reported as taken. */
  #untakenBytes = 0;
  /** Number of bytes for the client that the main thread has passed, without `#collected`. */
  #passedBytes = 0;
  /** Number of these bytes that were reported as sent. */
  #reportedBytes = 0;

  constructor(id: number, socket: Socket, parts: ClientSocketParts) {
    const { link, turns, reads, windows, onClose } = parts;
    this.#id = id;
    this.#socket = socket;
    this.#transport = new TcpTransport(socket, turns.closer);
    this.#link = link;
    this.#windows = windows;
    this.#reads = new ClientReads(id, this.#transport, reads, this.#onSent);
    link.send(id, RecordKind.OPENED, encodePeer(this.#transport));
    new SocketInput(socket, turns, (chunk) => this.#onData(chunk));
    socket.on('end', () => {
      reads.reportNow(this.#reads);
      link.send(id, RecordKind.ENDED);
    });
    socket.on('close', () => {
      this.#transport.onClose();
      reads.reportNow(this.#reads);
      reads.grants.remove(id);
      windows.onClosed(this);
      link.send(id, RecordKind.CLOSED);
      onClose();
    });
  }

  /** Does what the main thread asks for. */
  receive(kind: number, bytes: Buffer): void {
    const transport = this.#transport;
    switch (kind) {
      case RecordKind.DATA:
        this.#reads.onReply(bytes);
        this.#onOutput(bytes);
        break;
      case RecordKind.READ_GRANTED:
        this.#reads.onGrant(bytes);
        break;
      case RecordKind.BEHIND:
      case RecordKind.CAUGHT_UP:
        this.#isBehind = kind === RecordKind.BEHIND;
        this.#reads.isBehind = this.#isBehind || this.#collected !== null;
        break;
      case RecordKind.PAUSE:
        // The rest of the input is read and discarded.
        if (transport.isEnding) break;
        this.#isPaused = true;
        transport.pause();
        break;
      case RecordKind.RESUME:
        this.#isPaused = false;
        this.#resumeIfFree();
        break;
      case RecordKind.TAKEN:
        this.#untakenBytes -= bytes.readInt32LE();
        this.#resumeIfFree();
        break;
      case RecordKind.END:
        this.#isPaused = false;
        this.#writeCollected();
        transport.end();
        break;
      case RecordKind.DESTROY:
        transport.destroy();
        break;
    }
  }

  /** Called when the link is not congested any more. */
  onSpace(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    this.#resumeIfFree();
  }

  #resumeIfFree(): void {
    const hasRoom = this.#windows.hasRoom(this, this.#untakenBytes);
    if (hasRoom && !this.#isPaused && !this.#isHeld) this.#transport.resume();
  }

  #onData(chunk: Buffer): void {
    if (this.#transport.isEnding) return;
    const answeredBytes = this.#reads.answer(chunk);
    if (answeredBytes === chunk.length) return;
    this.#link.send(this.#id, RecordKind.DATA, chunk, answeredBytes);
    this.#untakenBytes += chunk.length - answeredBytes;
    if (this.#link.isCongested) this.#isHeld = true;
    if (!this.#windows.hasRoom(this, this.#untakenBytes) || this.#isHeld) this.#transport.pause();
  }

  #onOutput(bytes: Buffer): void {
    if (bytes.length < COLLECTED_BYTES && this.#socket.writableLength > 0) {
      this.#collected ??= new ChunkBuffer();
      this.#collected.push(bytes);
      this.#reads.isBehind = true;
      return;
    }
    this.#writeCollected();
    this.#write(bytes);
  }

  #writeCollected(): void {
    if (this.#collected === null) return;
    const { buffer, start, end } = this.#collected;
    this.#collected = null;
    this.#reads.isBehind = this.#isBehind;
    this.#write(buffer.subarray(start, end));
  }

  #write(bytes: Buffer): void {
    this.#passedBytes += bytes.length;
    this.#transport.write(bytes, this.#onSent);
  }

  readonly #onSent = (): void => {
    this.#writeCollected();
    const sentBytes = this.#passedBytes - this.#socket.writableLength;
    const newBytes = sentBytes - this.#reportedBytes;
    if (newBytes < SMALL_WINDOW_BYTES / 2) return;
    this.#reportedBytes = sentBytes;
    this.#link.send(this.#id, RecordKind.SENT, encodeCount(newBytes));
  };
}
