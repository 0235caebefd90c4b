import { fstatSync, write, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { isatty } from 'node:tty';
import { openTerminal } from '../tuning/open-terminal.ts';

/**
 * Called with the number of bytes that the system has accepted, and the reason why it accepts no
 * more. The error is null if it has accepted everything or may accept more at once.
 */
export type LogSinkDone = (error: Error | null, byteCount: number) => void;

/** Destination of the log. Only one write may be pending. */
export interface LogSink {
  /** Writes without blocking this thread. */
  write(bytes: Buffer, done: LogSinkDone): void;
  /**
   * Writes what the system accepts at once, when the process is about to end. May be called during
   * a write. Never throws.
   */
  writeNow(bytes: Buffer): void;
}

/**
 * Returns the sink for an open file. Neither a slow disk nor a reader that has stopped may block
 * the server.
 */
export function sinkFor(fd: number): LogSink {
  const stat = fstatSync(fd);
  if (isatty(fd) && openTerminal !== null) return new StreamSink(openTerminal.bind(null, fd));
  if (!stat.isFIFO() && !stat.isSocket()) return new FileSink(fd);
  return new StreamSink(() => new Socket({ fd, readable: false, writable: true }));
}

/** A file, or a device such as /dev/null. A thread of libuv's pool writes to it. */
class FileSink implements LogSink {
  readonly #fd: number;

  constructor(fd: number) {
    this.#fd = fd;
  }

  write(bytes: Buffer, done: LogSinkDone): void {
    // If there is an error, `count` is undefined, contrary to its type.
    write(this.#fd, bytes, 0, bytes.length, null, (error, count) => done(error, count ?? 0));
  }

  writeNow(bytes: Buffer): void {
    try {
      writeSync(this.#fd, bytes);
    } catch {
      // The disk is full.
    }
  }
}

/**
 * A pipe, a socket or a terminal. The system reports when it accepts more, so that no thread has to
 * wait.
 */
class StreamSink implements LogSink {
  readonly #open: () => Socket;
  #stream: Socket | null = null;

  constructor(open: () => Socket) {
    this.#open = open;
  }

  write(bytes: Buffer, done: LogSinkDone): void {
    const stream = this.#current();
    if (stream === null) {
      setImmediate(done, new Error('the log output cannot be opened'), 0);
      return;
    }
    stream.write(bytes, (error) => done(error ?? null, error ? 0 : bytes.length));
  }

  writeNow(bytes: Buffer): void {
    // The stream writes within this call, if the system accepts the bytes and no others are
    // waiting.
    this.#current()?.write(bytes);
  }

  /**
   * Returns the open stream, or a new one, because a stream ends with its first error. The same
   * file can get another reader later, for example if it is a named pipe.
   */
  #current(): Socket | null {
    if (this.#stream !== null && !this.#stream.destroyed) return this.#stream;
    try {
      this.#stream = this.#open();
    } catch {
      return null;
    }
    this.#stream.on('error', () => {});
    this.#stream.unref();
    return this.#stream;
  }
}
