import assert from 'node:assert';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { fourLetterWordOfCode } from '../../../config/four-letter-words.ts';
import { siblingModule } from '../../../lib/io/sibling-module.ts';
import type { OpenSocket } from '../../../lib/listening-set.ts';
import type { GarbagePolicy } from '../../../storage/garbage-policy.ts';
import type { Transport, TransportHandler } from '../../ports.ts';
import { claimPort } from '../sockets/claim-port.ts';
import { ClientEvents } from '../sockets/client-events.ts';
import type { ClientListenerParts, PortAcceptor, SocketOwner } from '../sockets/client-listener.ts';
import type { SocketListenerOptions } from '../sockets/socket-listener.ts';
import { AcceptWindow } from './accept-window.ts';
import { ByteRing } from './byte-ring.ts';
import { ConnectionStream } from './connection-stream.ts';
import { KeptWriteIndex } from './kept-writes.ts';
import { decodePeer, encodeDeadline, type Peer, RecordKind } from './records.ts';
import type {
  ListenerMessage,
  ListenMessage,
  ListenResult,
  SocketThreadData,
  SocketThreadMessage,
  TreeMessage,
} from './socket-thread-messages.ts';
import { ThreadConnection } from './thread-connection.ts';
import { ThreadLink } from './thread-link.ts';
import type { ReaderThread, ThreadReaders } from './thread-readers.ts';

export type SocketThreadParts = ClientListenerParts & {
  /** Null if the main thread answers all reads. */
  readonly readers: ThreadReaders | null;
  /** The policy of the main thread, on which the records of all threads cause garbage. */
  readonly garbage: GarbagePolicy;
};

const WORD_BYTES = 4;

/** Interval at which the main thread sends each socket thread a MARK, and looks at its progress. */
export const CHECK_MS: number = 1000;
/** Time for which a thread may neither take nor send a record, nor begin a handshake. */
const STILL_MS: number = 5000;
/** Time in which a thread that moves records must return a MARK. */
const MARK_MS: number = 60_000;

/** Capacity of a ring. More waits in the memory of the thread that sends it. */
const RING_BYTES = 1 << 20;

/**
 * Size of a thread's young generation. V8 would let it grow to 192 MB, although hardly any object
 * outlives a request. The old generation has no limit of its own: it holds only the sockets, and a
 * thread that reaches such a limit would end the process.
 */
const YOUNG_MEGABYTES = 6;

/**
 * The threads that accept and serve client connections, on all ports. The main thread receives
 * their bytes and returns the replies, so that the system calls for sockets do not cost it time.
 */
export class SocketThreads implements SocketOwner {
  readonly #threads: ThreadHandle[] = [];
  #lastId = 0;

  /**
   * Resolves when `count` threads run. More than one need the option `reusePort` of Node.js. If a
   * thread cannot start, ends the others and rejects.
   */
  static async start(count: number, parts: SocketThreadParts): Promise<SocketThreads> {
    const threads = new SocketThreads();
    const results = await Promise.allSettled(
      Array.from({ length: count }, async () => {
        threads.#threads.push(await ThreadHandle.start(parts, threads));
      }),
    );
    const failure = results.find((result) => result.status === 'rejected');
    if (failure === undefined) return threads;
    await threads.end();
    throw failure.reason;
  }

  private constructor() {}

  createAcceptor(options: SocketListenerOptions): PortAcceptor {
    const listenerId = ++this.#lastId;
    const sharesPort = this.#threads.length > 1;
    this.#tell({ kind: 'listener', listenerId, options: { ...options, sharesPort } });
    return {
      open: async (address, port) => {
        // A socket that was closed before can have the same port.
        await this.whenRead();
        const open = (at: number): Promise<OpenSocket> => this.#open(listenerId, address, at);
        return sharesPort ? claimPort(address, port, open) : open(port);
      },
      updateTls: (context) => this.#tell({ kind: 'tls', listenerId, context }),
    };
  }

  /**
   * Calls `onFailure` if a thread stands still, or ends before `end`. The server cannot continue
   * then: the clients of that thread get no replies, and `whenRead` never resolves.
   */
  supervise(onFailure: (reason: string) => void): void {
    for (const thread of this.#threads) thread.supervise(onFailure);
  }

  async whenRead(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.whenRead()));
  }

  async end(): Promise<void> {
    // A thread that has ended answers nothing.
    await Promise.all(this.#threads.splice(0).map((thread) => thread.end()));
  }

  /** Lets all threads listen at an address, or none. */
  async #open(listenerId: number, address: string | null, port: number): Promise<OpenSocket> {
    const socketId = ++this.#lastId;
    const close = (): void => {
      for (const thread of this.#threads) thread.stopListening(socketId);
    };
    const results = await Promise.allSettled(
      this.#threads.map((thread) =>
        thread.listen({ kind: 'listen', listenerId, socketId, address, port }),
      ),
    );
    let openPort = port;
    for (const result of results) {
      if (result.status === 'rejected') {
        close();
        throw result.reason;
      }
      openPort = result.value;
    }
    return { port: openPort, close };
  }

  #tell(message: ListenerMessage): void {
    for (const thread of this.#threads) thread.tell(message);
  }
}

/** The main thread's side of a socket thread. */
class ThreadHandle implements ReaderThread {
  readonly #parts: SocketThreadParts;
  /** All threads, including this one. */
  readonly #all: SocketThreads;
  readonly #worker: Worker;
  readonly #link: ThreadLink;
  readonly #connections = new Map<number, ThreadConnection>();
  #removeReader: () => void = () => {};
  readonly #window: AcceptWindow;
  readonly #marks = new Marks(() => this.#link.send(0, RecordKind.MARK));
  readonly #kept = new KeptWriteIndex(() => this.#link.send(0, RecordKind.FORGET_DATA));
  #endSupervision: () => void = () => {};
  /** Calls of `listen` that await their result, by the id of the socket. */
  readonly #listens = new Map<number, (result: ListenResult) => void>();
  #onFinished: () => void = () => {};

  /** Resolves when the thread runs. Rejects if the system or Node.js cannot start it. */
  static async start(parts: SocketThreadParts, all: SocketThreads): Promise<ThreadHandle> {
    const thread = new ThreadHandle(parts, all);
    // The first message is `started`. After it there is no listener for errors, so that an error of
    // the thread ends the process, as one of the main thread does.
    await once(thread.#worker, 'message');
    if (parts.readers !== null) thread.#removeReader = parts.readers.add(thread);
    return thread;
  }

  private constructor(parts: SocketThreadParts, all: SocketThreads) {
    this.#all = all;
    this.#parts = parts;
    const { maxRequestBytes } = parts;
    const toMain = ByteRing.allocate(RING_BYTES);
    const fromMain = ByteRing.allocate(RING_BYTES);
    const acceptWindow = AcceptWindow.allocate();
    this.#window = new AcceptWindow(acceptWindow);
    this.#worker = new Worker(siblingModule('./socket-thread', import.meta.url), {
      name: 'sockets',
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MEGABYTES },
      workerData: { toMain, fromMain, acceptWindow, maxRequestBytes } satisfies SocketThreadData,
    });
    const inbound = new ByteRing(toMain);
    this.#link = new ThreadLink({
      inbound,
      buffer: Buffer.allocUnsafeSlow(inbound.maxRecordBytes),
      outbound: new ByteRing(fromMain),
      wake: () => this.#worker.postMessage(0),
      // The replies of a turn are written in one call.
      afterBatch: process.nextTick,
      afterTurn: setImmediate,
      onRecord: (id, kind, bytes) => this.#onRecord(id, kind, bytes),
      onSpace: () => parts.readers?.onSpace(),
    });
    this.#worker.on('message', (message: SocketThreadMessage) => {
      if (message === 0) this.#link.onWake();
      else this.#onMessage(message);
    });
    this.#link.onWake();
  }

  get isCongested(): boolean {
    return this.#link.isCongested;
  }

  tell(message: TreeMessage | ListenerMessage): void {
    this.#worker.postMessage(message);
  }

  readUntil(untilMs: number): void {
    this.#link.send(0, RecordKind.READ_UNTIL, encodeDeadline(untilMs));
  }

  whenRead(): Promise<void> {
    return this.#marks.whenReturned();
  }

  supervise(onFailure: (reason: string) => void): void {
    const watch = new StallWatchdog();
    const fail = (reason: string): void => {
      this.#endSupervision();
      onFailure(reason);
    };
    const onExit = (code: number): void => fail(`it has ended with the exit code ${code}`);
    const timer = setInterval(() => {
      const position = this.#link.position + this.#window.stepCount;
      const problem = watch.check({ position, returnedMarkCount: this.#marks.returnedCount });
      if (problem === null) void this.whenRead();
      else fail(problem);
    }, CHECK_MS).unref();
    this.#worker.on('exit', onExit);
    this.#endSupervision = () => {
      clearInterval(timer);
      this.#worker.off('exit', onExit);
    };
  }

  /** Resolves with the port. Rejects with the error of the operating system. */
  async listen(message: ListenMessage): Promise<number> {
    const result = await new Promise<ListenResult>((resolve) => {
      this.#listens.set(message.socketId, resolve);
      this.tell(message);
    });
    this.#listens.delete(message.socketId);
    if (result.kind === 'failed') throw Object.assign(new Error(result.message), result.system);
    return result.port;
  }

  stopListening(socketId: number): void {
    this.#link.send(socketId, RecordKind.STOP_LISTENING);
  }

  async end(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#onFinished = resolve;
      this.#link.send(0, RecordKind.FINISH);
    });
    this.#endSupervision();
    this.#removeReader();
    await this.#worker.terminate();
  }

  #onMessage(message: Exclude<SocketThreadMessage, 0>): void {
    switch (message.kind) {
      case 'started':
        break;
      case 'listening':
      case 'failed':
        this.#listens.get(message.socketId)?.(message);
        break;
      case 'finished':
        this.#onFinished();
        break;
      case 'handshakeExceeded':
        this.#window.leave();
        this.#parts.onHandshakeExceeded();
        break;
      case 'handshakeFailed':
        this.#window.leave();
        this.#parts.onHandshakeFailed(message.client, message.reason);
        break;
      case 'problem':
        this.#parts.log.error(message.fields, message.message);
        break;
    }
  }

  #onRecord(id: number, kind: number, bytes: Buffer): void {
    if (kind === RecordKind.MARK) {
      this.#marks.onReturned();
      return;
    }
    if (kind === RecordKind.OPENED) {
      this.#window.leave();
      this.#parts.garbage.onConnection();
      this.#open(id, decodePeer(bytes));
      return;
    }
    this.#parts.garbage.onInput(bytes.length);
    this.#connections.get(id)?.receive(kind, bytes);
    if (kind === RecordKind.CLOSED) this.#connections.delete(id);
  }

  #open(id: number, peer: Peer): void {
    const { accept, onHttp } = this.#parts;
    assert(!this.#connections.has(id), 'a new connection must have an id of its own');
    const connection = new ThreadConnection(id, peer, this.#link, this.#kept);
    this.#connections.set(id, connection);
    const handler = accept(connection);
    if (handler === undefined) return;
    const handOver = (firstBytes: Buffer): void => {
      const stream = new ConnectionStream(connection);
      connection.events = stream;
      onHttp?.(stream, firstBytes);
    };
    connection.events = new WordAfterReports(
      connection,
      handler,
      onHttp === null ? null : handOver,
      () => this.#all.whenRead(),
    );
  }
}

/** A MARK, and those who wait for it. */
type Mark = { readonly returned: Promise<void>; readonly resolve: () => void };

/**
 * The MARKs of one socket thread. One is on its way at a time, and all who ask meanwhile share the
 * next one, so that a flood of connections cannot fill the rings with them.
 */
export class Marks {
  readonly #send: () => void;
  #sent: Mark | null = null;
  #next: Mark | null = null;
  /** Number of MARKs that have returned. */
  returnedCount = 0;

  constructor(send: () => void) {
    this.#send = send;
  }

  /** Resolves when a MARK has returned that was sent after this call began. */
  whenReturned(): Promise<void> {
    this.#next ??= createMark();
    const { returned } = this.#next;
    if (this.#sent === null) this.#sendNext();
    return returned;
  }

  onReturned(): void {
    this.returnedCount += 1;
    // The end of a connection before the mark is handled at the end of the turn.
    if (this.#sent !== null) setImmediate(this.#sent.resolve);
    this.#sendNext();
  }

  #sendNext(): void {
    this.#sent = this.#next;
    this.#next = null;
    if (this.#sent !== null) this.#send();
  }
}

function createMark(): Mark {
  let resolve = (): void => {};
  const returned = new Promise<void>((own) => {
    resolve = own;
  });
  return { returned, resolve };
}

/** Numbers that change while a socket thread works. */
export type ThreadProgress = {
  /** Changes with each record that either thread takes from the other, and with each handshake. */
  readonly position: number;
  readonly returnedMarkCount: number;
};

/**
 * Decides whether a socket thread stands still. The expiry of sessions and four-letter words wait
 * for every thread, and the system keeps giving it new clients.
 *
 * It counts checks instead of reading a clock. So a pause of the main thread or of the whole
 * process counts as one interval, however long it was.
 */
export class StallWatchdog {
  #last: ThreadProgress | null = null;
  #stillMs = 0;
  #markMs = 0;

  /** Called every `CHECK_MS`. Returns what is wrong with the thread; null if it works. */
  check(progress: ThreadProgress): string | null {
    const last = this.#last;
    this.#last = progress;
    const hasReturnedMark = progress.returnedMarkCount !== last?.returnedMarkCount;
    const hasMoved = hasReturnedMark || progress.position !== last?.position;
    this.#stillMs = hasMoved ? 0 : this.#stillMs + CHECK_MS;
    this.#markMs = hasReturnedMark ? 0 : this.#markMs + CHECK_MS;
    if (this.#stillMs >= STILL_MS) return `it has done nothing for ${STILL_MS / 1000} s`;
    return this.#markMs >= MARK_MS ? `it is more than ${MARK_MS / 1000} s behind` : null;
  }
}

/**
 * The events of a connection on a socket thread. A four-letter word is passed on when all threads
 * have reported their reads and closed connections, so that its reply includes them.
 */
export class WordAfterReports extends ClientEvents {
  /** Null after the first bytes. */
  #whenReported: (() => Promise<void>) | null;
  #word: Buffer | null = null;
  /** Whether the client has closed its side after the waiting word. */
  #hasEnded = false;

  /** @param whenReported resolves when all threads have reported what has happened until now */
  constructor(
    transport: Transport,
    handler: TransportHandler,
    handOver: ((firstBytes: Buffer) => void) | null,
    whenReported: () => Promise<void>,
  ) {
    super(transport, handler, handOver);
    this.#whenReported = whenReported;
  }

  override onData(chunk: Buffer): void {
    const whenReported = this.#whenReported;
    this.#whenReported = null;
    if (whenReported !== null && beginsWithWord(chunk)) {
      this.#word = Buffer.from(chunk);
      void whenReported().then(() => this.#passWord());
      return;
    }
    // Further bytes end the wait, so that they cannot accumulate here.
    this.#passWord();
    super.onData(chunk);
  }

  override onEnd(): void {
    if (this.#word === null) super.onEnd();
    else this.#hasEnded = true;
  }

  override onClose(): void {
    // No reply can arrive. Clients that reset at once pass all limits of connections, and their
    // words would delay all records behind them.
    this.#word = null;
    super.onClose();
  }

  #passWord(): void {
    const word = this.#word;
    if (word === null) return;
    this.#word = null;
    super.onData(word);
    if (this.#hasEnded) super.onEnd();
  }
}

function beginsWithWord(bytes: Buffer): boolean {
  return bytes.length >= WORD_BYTES && fourLetterWordOfCode(bytes.readInt32BE(0)) !== undefined;
}
