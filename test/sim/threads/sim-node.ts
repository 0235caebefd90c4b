import { EventEmitter } from 'node:events';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import threads, { type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { EventLoop, EventSource, SimTimer } from './event-loop.ts';
import { Weight } from './scheduler.ts';

/** First message to a socket thread. */
type Start = { readonly url: string; readonly workerData: object };

export type SimNodeParts = {
  readonly loop: EventLoop;
  /** On the main thread one for each socket thread, and on a socket thread one. */
  readonly ports: readonly MessagePort[];
  /** Distinguishes this run from all earlier ones of the thread. */
  readonly runNumber: number;
  /** Called with the data of each socket thread, on both sides. */
  readonly onThread: (index: number, workerData: object) => void;
  /** Called when the server listens on this thread. */
  readonly onListening: (accept: (socket: unknown) => void) => void;
};

/**
 * Replaces the timers, clocks, workers and servers of Node.js in this thread for one run. The
 * simulation needs no other interface to the code of the socket threads.
 */
export function simulateNode(parts: SimNodeParts): void {
  simulateTime(parts.loop);
  simulateServers(parts);
  if (parts.loop.scheduler.index === 0) simulateWorkers(parts);
  else simulateParent(parts);
  syncBuiltinESMExports();
}

function simulateTime(loop: EventLoop): void {
  const { scheduler } = loop;
  const readClock = (): number => {
    scheduler.step(Weight.READ);
    return scheduler.nowUs;
  };
  // Each thread has another origin.
  performance.now = () => readClock() / 1000 + 1000 * scheduler.index;
  process.hrtime.bigint = () => BigInt(readClock()) * 1000n;
  type Callback = (...args: unknown[]) => void;
  Object.assign(globalThis, {
    setImmediate: (run: Callback, ...args: unknown[]) => loop.setImmediate(() => run(...args)),
    setTimeout: (run: Callback, ms: number) => loop.setTimer(1000 * Math.max(ms, 1), run),
    // It only schedules garbage collections, and would keep a run from ending.
    setInterval: () => ({ unref: () => {} }),
    clearTimeout: (timer: SimTimer) => loop.clearTimer(timer),
  });
}

function simulateServers({ loop, onListening }: SimNodeParts): void {
  const createServer = (_options: object, accept: (socket: unknown) => void) =>
    Object.assign(new EventEmitter(), {
      listen: (_options: object, done: () => void) =>
        loop.setImmediate(() => {
          done();
          onListening(accept);
        }),
      address: () => ({ port: 2181 }),
      close: () => {},
      unref() {
        return this;
      },
    });
  Object.assign(net, { createServer });
}

function simulateWorkers({ loop, ports, onThread }: SimNodeParts): void {
  let count = 0;
  class Worker extends SimPort {
    constructor(url: URL, { workerData }: Pick<Start, 'workerData'>) {
      count += 1;
      super(loop, ports[count - 1]!, count);
      onThread(count, workerData);
      this.postMessage({ url: url.href, workerData } satisfies Start);
    }
  }
  Object.assign(threads, { Worker });
}

function simulateParent({ loop, ports, runNumber, onThread }: SimNodeParts): void {
  const parentPort = new SimPort(loop, ports[0]!, 0);
  parentPort.once('message', ({ url, workerData }: Start) => {
    onThread(loop.scheduler.index, workerData);
    Object.assign(threads, { parentPort, workerData });
    syncBuiltinESMExports();
    // The query makes Node.js evaluate the entry file again.
    loop.loading = import(`${url}?${runNumber}`);
  });
}

/** One end of a channel. Messages are cloned by Node.js, and delivered by the simulated loop. */
class SimPort extends EventEmitter implements EventSource {
  readonly #loop: EventLoop;
  readonly #port: MessagePort;
  readonly #peer: number;
  #next: { readonly message: unknown } | undefined;

  /** @param peer index of the thread at the other end */
  constructor(loop: EventLoop, port: MessagePort, peer: number) {
    super();
    this.#loop = loop;
    this.#port = port;
    this.#peer = peer;
    loop.sources.push(this);
  }

  postMessage(message: unknown): void {
    const { scheduler } = this.#loop;
    scheduler.step(Weight.EVENT);
    this.#port.postMessage(message);
    scheduler.onPosted(this.#peer);
  }

  get isReady(): boolean {
    if (this.#loop.scheduler.hasMessages) this.#next ??= receiveMessageOnPort(this.#port);
    return this.#next !== undefined;
  }

  handle(): void {
    const message = this.#next?.message;
    this.#next = undefined;
    this.#loop.scheduler.onReceived();
    this.emit('message', message);
  }
}
