import { Duplex } from 'node:stream';
import type { Transport } from '../../ports.ts';
import type { ConnectionEvents } from './thread-connection.ts';

/**
 * A transport as a stream, for the HTTP server of Node.js. It has what that server uses of a socket
 * beside the stream: the address, the certificate and the time limit for silence.
 */
export class ConnectionStream extends Duplex implements ConnectionEvents {
  readonly remoteAddress: string;
  /** Certificate of the client in DER; null if it has shown none. */
  readonly certificate: Buffer | null;
  /** Whether the connection uses TLS. */
  readonly isSecure: boolean;
  readonly #transport: Transport;
  /** As in Socket: ms of silence after which `timeout` is emitted; 0 for never. */
  timeout = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(transport: Transport) {
    super({ allowHalfOpen: true });
    this.#transport = transport;
    this.remoteAddress = transport.remoteAddress;
    this.certificate = transport.tls?.certificate ?? null;
    this.isSecure = (transport.tls ?? null) !== null;
  }

  setTimeout(timeoutMs: number, onTimeout?: () => void): this {
    this.timeout = timeoutMs;
    clearTimeout(this.#timer ?? undefined);
    this.#timer =
      timeoutMs === 0 ? null : setTimeout(() => this.emit('timeout'), timeoutMs).unref();
    if (onTimeout !== undefined) this.once('timeout', onTimeout);
    return this;
  }

  onData(chunk: Buffer): void {
    this.#timer?.refresh();
    if (!this.push(Buffer.from(chunk))) this.#transport.pause();
  }

  onReads(): void {
    // HTTP requests are no reads of a session.
  }

  onEnd(): void {
    this.push(null);
  }

  onClose(): void {
    this.destroy();
  }

  override _read(): void {
    this.#transport.resume();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#timer?.refresh();
    this.#transport.write(chunk, done);
  }

  override _final(done: () => void): void {
    this.#transport.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#timer ?? undefined);
    // After `end`, the client receives the remaining bytes.
    if (!this.writableFinished) this.#transport.destroy();
    done(error);
  }
}
