import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import type { Horizon } from '../../../history/reader/recent-history.ts';
import type { Log } from '../../../lib/log.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { HistoryJob, HistoryRunner } from '../../ops/http/api/api-backend.ts';
import { QuerySlots } from '../../ops/http/api/query-slots.ts';
import type { FromWorker, HistoryWorkerData, JobStart, ToWorker } from './history-messages.ts';

export type HistoryThreadOptions = {
  readonly entry: URL;
  readonly workerData: HistoryWorkerData;
  /** Is called only after the server has begun to serve. */
  readonly horizon: () => Promise<Horizon>;
  /** Limit of the heap. Beyond it, the thread ends and its jobs fail. */
  readonly heapMegabytes: number;
  /** Limit for a job, including its time in the queue and the time in which the client reads. */
  readonly jobMs: number;
  /** Time without a job after which the thread ends. */
  readonly idleMs: number;
  /** Time in which an aborted job must end. Otherwise, the thread is terminated. */
  readonly abortMs: number;
};

export const HISTORY_THREAD_TIMES: Pick<HistoryThreadOptions, 'jobMs' | 'idleMs' | 'abortMs'> = {
  jobMs: 300_000,
  idleMs: 30_000,
  abortMs: 10_000,
};

/** A stream gets an empty line after this time, which is less than the idle timeout of HTTP. */
const KEEP_ALIVE_MS = 5000;
const EMPTY_LINE = Buffer.from('\n');
/** The time of a job starts again after so much output, so that a subtree can have any size. */
const PROGRESS_BYTES = 16 << 20;
const YOUNG_MEGABYTES = 8;

/** Runs queries about the history in one worker thread, which exists only while it is used. */
export class HistoryThread implements HistoryRunner {
  readonly #options: HistoryThreadOptions;
  readonly #log: Log;
  readonly #slots = new QuerySlots();
  #worker: Worker | null = null;
  #jobCount = 0;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(options: HistoryThreadOptions, log: Log) {
    this.#options = options;
    this.#log = log;
  }

  async *run(job: HistoryJob): AsyncGenerator<Uint8Array> {
    const { jobMs } = this.#options;
    const stop = new AbortController();
    const { signal } = stop;
    const onClosed = (): void => stop.abort(new ApiError('UNAVAILABLE', 'the request has ended'));
    const timer = setTimeout(() => {
      const remedy = 'ask for a smaller subtree or period, or read the files with --from';
      stop.abort(new ApiError('TIMEOUT', `the query took more than ${jobMs / 1000} s`, remedy));
    }, jobMs).unref();
    // The consumer may never resume this generator, so the signal releases everything.
    signal.addEventListener('abort', () => clearTimeout(timer));
    job.signal.addEventListener('abort', onClosed, { signal });
    if (job.signal.aborted) onClosed();
    try {
      const horizon = job.isAdmin ? null : await this.#options.horizon();
      const release = await this.#slots.take(job.address, signal);
      const port = this.#start({ ...job, horizon }, signal, release);
      const messages = new Inbox(port, signal);
      for (let isFirst = true, sentBytes = 0; ;) {
        const message = await messages.next(isFirst ? null : KEEP_ALIVE_MS);
        if (message === null) yield EMPTY_LINE;
        else if (message.kind === 'end') return;
        else if (message.kind === 'refused') throw ApiError.of(message.problem);
        else if (message.kind === 'failed') throw this.#failure(message.error);
        else if (message.kind === 'question') {
          send(port, { kind: 'rights', bits: job.presentRights(message.paths, message.since) });
        } else {
          isFirst = false;
          sentBytes += message.bytes.length;
          yield message.bytes;
          if (sentBytes >= PROGRESS_BYTES && !signal.aborted) timer.refresh();
          sentBytes %= PROGRESS_BYTES;
          send(port, { kind: 'more' });
        }
      }
    } finally {
      onClosed();
    }
  }

  /** Starts a job, and calls `release` when the worker has ended it. */
  #start(
    { call, ids, isNamedOnly, upTo, horizon }: Omit<JobStart, 'port'>,
    signal: AbortSignal,
    release: () => void,
  ): MessagePort {
    let worker: Worker;
    try {
      signal.throwIfAborted();
      worker = this.#worker ??= this.#newWorker();
    } catch (error) {
      release();
      throw error instanceof ApiError ? error : this.#failure(String(error));
    }
    const { port1: port, port2 } = new MessageChannel();
    worker.postMessage({ call, ids, isNamedOnly, upTo, horizon, port: port2 } satisfies JobStart, [
      port2,
    ]);
    clearTimeout(this.#idleTimer);
    this.#jobCount += 1;
    let killTimer: NodeJS.Timeout | undefined;
    const abort = (): void => {
      send(port, { kind: 'abort' });
      killTimer = setTimeout(() => this.#end(worker), this.#options.abortMs).unref();
    };
    // A worker that fails at its start never receives the port.
    const close = (): void => port.close();
    signal.addEventListener('abort', abort);
    worker.once('exit', close);
    let hasResult = false;
    port.on('message', ({ kind }: FromWorker) => {
      hasResult = kind !== 'chunk' && kind !== 'question';
    });
    port.once('close', () => {
      // The ports of a worker that has failed close before it reports its exit.
      if (!hasResult && this.#worker === worker) this.#worker = null;
      signal.removeEventListener('abort', abort);
      worker.off('exit', close);
      clearTimeout(killTimer);
      this.#jobCount -= 1;
      if (this.#jobCount === 0) {
        this.#idleTimer = setTimeout(() => this.#end(this.#worker), this.#options.idleMs).unref();
      }
      release();
    });
    return port;
  }

  #newWorker(): Worker {
    const { entry, workerData, heapMegabytes } = this.#options;
    const worker = new Worker(entry, {
      name: 'history',
      workerData,
      resourceLimits: {
        maxOldGenerationSizeMb: heapMegabytes,
        maxYoungGenerationSizeMb: YOUNG_MEGABYTES,
      },
    });
    worker.unref();
    worker.on('error', (error: Error) => {
      this.#end(worker);
      this.#log.error({ error: error.message }, 'the thread that reads the history has failed');
    });
    worker.on('exit', () => this.#end(worker));
    return worker;
  }

  #end(worker: Worker | null): void {
    if (this.#worker === worker) this.#worker = null;
    void worker?.terminate();
  }

  #failure(error: string): ApiError {
    this.#log.error({ error }, 'cannot read the history');
    return new ApiError('INTERNAL', 'cannot read the history', 'see the log of the server');
  }
}

/** The messages of one job, in order. */
class Inbox {
  readonly #messages: FromWorker[] = [];
  readonly #signal: AbortSignal;
  #wake: () => void = () => {};

  constructor(port: MessagePort, signal: AbortSignal) {
    this.#signal = signal;
    const add = (message: FromWorker): void => {
      this.#messages.push(message);
      this.#wake();
    };
    port.on('message', add);
    port.once('close', () => add({ kind: 'failed', error: 'the thread has ended' }));
    signal.addEventListener('abort', () => this.#wake());
  }

  /** Resolves with null after `limitMs` without a message. Rejects with the reason of an abort. */
  async next(limitMs: number | null): Promise<FromWorker | null> {
    if (this.#messages.length === 0 && !this.#signal.aborted) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        if (limitMs !== null) timer = setTimeout(resolve, limitMs);
      });
      clearTimeout(timer);
    }
    this.#signal.throwIfAborted();
    return this.#messages.shift() ?? null;
  }
}

function send(port: MessagePort, message: ToWorker): void {
  port.postMessage(message);
}
