import { fstat, fstatSync, write, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { isatty } from 'node:tty';
import { Worker } from 'node:worker_threads';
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
 *
 * @param requeue gets each line of a write that failed after it had counted as accepted
 */
export function sinkFor(fd: number, requeue: (line: string) => void): LogSink {
  const stat = fstatSync(fd);
  if (isatty(fd) && openTerminal !== null) return new StreamSink(openTerminal.bind(null, fd));
  if (!stat.isFIFO() && !stat.isSocket()) return new FileSink(fd, requeue);
  return new StreamSink(() => new Socket({ fd, readable: false, writable: true }));
}

/** Time after which libuv's pool counts as blocked. */
const POOL_WAIT_MS = 1000;

/** Given as text, because Node.js can need the pool to load a module. */
const WRITER = `const { parentPort, workerData } = process.getBuiltinModule('node:worker_threads');
parentPort.postMessage(process.getBuiltinModule('node:fs').writeSync(...workerData));`;

/**
 * A file, or a device such as /dev/null. A thread of libuv's pool writes to it. Calls to a stalled
 * disk can block all of these threads, just when the log must report that; a worker writes then.
 */
class FileSink implements LogSink {
  readonly #fd: number;
  readonly #requeue: (line: string) => void;
  /** The write that waits for a thread. */
  #next: { readonly bytes: Buffer; readonly done: LogSinkDone } | null = null;
  #timer: NodeJS.Timeout | undefined;
  /** Whether the pool has a call of this sink, which must not occupy a second thread. */
  #isInPool = false;

  constructor(fd: number, requeue: (line: string) => void) {
    this.#fd = fd;
    this.#requeue = requeue;
  }

  write(bytes: Buffer, done: LogSinkDone): void {
    this.#next = { bytes, done };
    this.#timer = setTimeout(() => this.#start(writeInWorker), POOL_WAIT_MS).unref();
    this.#askPool();
  }

  writeNow(bytes: Buffer): void {
    this.#start(writeHere);
    writeHere(this.#fd, bytes, () => {});
  }

  #start(writer: typeof writeHere): void {
    const next = this.#next;
    this.#next = null;
    clearTimeout(this.#timer);
    if (next !== null) writer(this.#fd, next.bytes, next.done);
  }

  #askPool(): void {
    if (this.#isInPool || this.#next === null) return;
    this.#isInPool = true;
    // A queued write cannot be withdrawn, so a call without an effect goes first.
    fstat(this.#fd, () => {
      this.#isInPool = false;
      this.#start((...args) => this.#writeInPool(...args));
    });
  }

  /**
   * The last free thread can still block between the two calls. The write then stays queued and
   * counts as accepted, so that later lines overtake it.
   */
  #writeInPool(fd: number, bytes: Buffer, done: LogSinkDone): void {
    this.#isInPool = true;
    let isOverdue = false;
    const timer = setTimeout(() => {
      isOverdue = true;
      done(null, bytes.length);
    }, POOL_WAIT_MS).unref();
    // If there is an error, `count` is undefined, contrary to its type.
    write(fd, bytes, 0, bytes.length, null, (error, count = 0) => {
      this.#isInPool = false;
      clearTimeout(timer);
      if (!isOverdue) return done(error, count);
      for (const [line] of bytes.toString('utf8', count).matchAll(/[^\n]*\n/g)) this.#requeue(line);
      this.#askPool();
    });
  }
}

function writeInWorker(fd: number, bytes: Buffer, done: LogSinkDone): void {
  const options = { eval: true, workerData: [fd, bytes], execArgv: [], stdout: true, stderr: true };
  new Promise<number>((resolve, reject) => {
    new Worker(WRITER, options).on('message', resolve).on('error', reject);
  }).then(
    (count) => done(null, count),
    (error: Error) => done(error, 0),
  );
}

function writeHere(fd: number, bytes: Buffer, done: LogSinkDone): void {
  try {
    setImmediate(done, null, writeSync(fd, bytes));
  } catch (error) {
    setImmediate(done, error as Error, 0);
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
