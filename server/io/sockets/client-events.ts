import { speaksHttp } from '../../ops/http/first-bytes.ts';
import type { AnsweredReads, Transport, TransportHandler } from '../../ports.ts';

const EMPTY: Buffer = Buffer.alloc(0);

/**
 * Passes the events of a connection to its handler. If the first bytes show that the client speaks
 * HTTP, the connection is handed over.
 */
export class ClientEvents {
  readonly #transport: Transport;
  readonly #handler: TransportHandler;
  /** Null if the connection cannot speak HTTP, or does not. */
  #handOver: ((firstBytes: Buffer) => void) | null;
  /** Bytes that do not show yet whether the client speaks HTTP. */
  #first: Buffer = EMPTY;
  #isClosed = false;

  /**
   * @param handOver takes the connection if it speaks HTTP; no event may follow. Null if none may
   */
  constructor(
    transport: Transport,
    handler: TransportHandler,
    handOver: ((firstBytes: Buffer) => void) | null,
  ) {
    this.#transport = transport;
    this.#handler = handler;
    this.#handOver = handOver;
  }

  /** As in TransportHandler. */
  onData(chunk: Buffer): void {
    const handOver = this.#handOver;
    if (handOver === null) {
      this.#handler.onData(chunk);
      return;
    }
    const bytes = this.#first.length === 0 ? chunk : Buffer.concat([this.#first, chunk]);
    const isHttp = speaksHttp(bytes);
    this.#first = isHttp === undefined ? Buffer.from(bytes) : EMPTY;
    if (isHttp === undefined) return;
    this.#handOver = null;
    if (isHttp) {
      this.#handler.onHandedOver();
      handOver(Buffer.from(bytes));
    } else {
      this.#handler.onData(bytes);
    }
  }

  onReads(reads: AnsweredReads): void {
    this.#handler.onReads(reads);
  }

  mayRead(aclId: number): boolean {
    return this.#handler.mayRead?.(aclId) === true;
  }

  /** The client has closed its side. */
  onEnd(): void {
    this.onClose();
    // The server closes the connection itself, because a client that has closed its side may never
    // read the remaining bytes.
    this.#transport.end();
  }

  /** The connection is closed. */
  onClose(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#handler.onClose();
  }
}
