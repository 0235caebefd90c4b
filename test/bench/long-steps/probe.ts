/**
 * A client that reads or writes a small node again and again, in a thread of its own, and reports
 * its longest wait.
 */
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { WireSession } from '../../support/wire-client.ts';
import { dataOf, RequestEncoder } from '../at-size/tree.ts';

/** Pause between a reply and the next request. */
const PAUSE_MS = 2;
const SMALL_NODE = '/zookeeper';

/** `written` is the path of a node that the probe changes; with null, it reads. */
type ProbeTask = { readonly port: number; readonly written: string | null };

export class Probe {
  readonly #worker: Worker;

  private constructor(worker: Worker) {
    this.#worker = worker;
  }

  static async start(port: number, written: string | null = null): Promise<Probe> {
    const task: ProbeTask = { port, written };
    const worker = new Worker(fileURLToPath(import.meta.url), { workerData: task });
    await once(worker, 'message');
    return new Probe(worker);
  }

  /**
   * Returns the longest wait for a reply since the last call, in ms. A wait that has not ended
   * counts.
   */
  async longestMs(): Promise<number> {
    this.#worker.postMessage('report');
    const [longestMs] = (await once(this.#worker, 'message')) as [number];
    return longestMs;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}

async function probe(
  { port, written }: ProbeTask,
  report: (longestMs: number) => void,
): Promise<void> {
  const connection = await WireSession.open({ port });
  const encoder = new RequestEncoder();
  const frame =
    written === null ? encoder.getData(1, SMALL_NODE) : encoder.setData(1, written, dataOf(0, 0));
  let isReporting = false;
  parentPort?.on('message', () => {
    isReporting = true;
  });
  report(0);
  for (let longestMs = 0; ;) {
    const sentMs = performance.now();
    const err = await connection.request(frame);
    if (err !== 0) throw new Error(`a request of the probe was answered with error ${err}`);
    longestMs = Math.max(longestMs, performance.now() - sentMs);
    if (isReporting) {
      isReporting = false;
      report(longestMs);
      longestMs = 0;
    }
    await delay(PAUSE_MS);
  }
}

if (!isMainThread) {
  await probe(workerData as ProbeTask, (longestMs) => parentPort?.postMessage(longestMs));
}
