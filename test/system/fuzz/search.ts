/**
 * The thread that runs a target. It retains each input that reaches a new block, and mutates it.
 */

import assert from 'node:assert/strict';
import { ftruncateSync, openSync, writeSync } from 'node:fs';
import { inspect } from 'node:util';
import { getHeapStatistics } from 'node:v8';
import { parentPort, workerData } from 'node:worker_threads';
import { Random } from '../../support/random.ts';
import { BlockCoverage, type FileCoverage } from './block-coverage.ts';
import { mutate } from './mutate.ts';
import type { Entry } from './target.ts';
import { TARGETS } from './target-table.ts';

export type SearchOrder = {
  readonly name: string;
  readonly seed: number;
  readonly seconds: number;
  /** Shared memory with the number of runs, and the index of the present entry. */
  readonly progress: Int32Array;
  /** Folder for the last input of each entry, which outlives a crash of the whole process. */
  readonly folder: string;
};

export type SearchMessage =
  | {
      readonly kind: 'fault';
      readonly entry: number;
      readonly input: Uint8Array;
      readonly why: string;
    }
  | {
      readonly kind: 'end';
      readonly rows: readonly Row[];
      readonly files: readonly FileCoverage[];
    };

type Row = {
  entry: string;
  runs: number;
  accepted: number;
  grown: number;
  kept: number;
  maxMs: number;
};
type Queue = { readonly entry: Entry; readonly inputs: Buffer[]; readonly row: Row };

/** The limits of one input have a fixed part, and a part that is linear in its size. */
const limitMs = (bytes: number): number => 50 + bytes / 5000;
const limitBytes = (bytes: number): number => 32 * 2 ** 20 + 100 * bytes;
/** Coverage is read once for a batch, since that costs as much as hundreds of inputs. */
const BATCH_MS = 300;
/** Larger inputs would slow all their descendants. */
const MAX_KEPT_BYTES = 8192;

const order = workerData as SearchOrder;
const random = new Random(order.seed);
const coverage = new BlockCoverage();
await coverage.start();
const { entries, sources } = await TARGETS[order.name]!();
const files = entries.map((_, at) => openSync(`${order.folder}/${order.name}.${at}.last`, 'w'));
const faults = new Set<string>();
const queues = entries.map((entry): Queue => {
  const row = { entry: entry.name, runs: 0, accepted: 0, grown: 0, kept: 0, maxMs: 0 };
  return { entry, inputs: [...entry.seeds], row };
});
for (const queue of queues) {
  for (const seed of queue.inputs) {
    assert((await measure(queue.entry, seed)).isAccepted, `the seed is refused: ${seed}`);
  }
}
coverage.add(await coverage.takeNew(sources));
const texts = coverage
  .sources()
  .flatMap(([, text]) => text.match(/(?<=')[^'\s]{1,24}(?=')/g) ?? []);
const words = [...new Set(texts)];
const endMs = performance.now() + order.seconds * 1000;
while (performance.now() < endMs) {
  for (const queue of queues) await runBatch(queue);
}
send({ kind: 'end', rows: queues.map(({ row }) => row), files: coverage.report() });

async function runBatch(queue: Queue): Promise<void> {
  const { entry, inputs, row } = queue;
  const grows = random.chance(20);
  const mutation = { random, words, others: inputs, growthBytes: 0 };
  const batch: Buffer[] = [];
  for (const startMs = cpuMs(); cpuMs() - startMs < BATCH_MS;) {
    let input = random.pick(random.chance(30) ? entry.seeds : inputs);
    for (let n = random.pick(grows ? [0, 0, 1] : [1, 1, 2, 4]); n > 0; n--) {
      input = mutate(entry, input, mutation);
    }
    if (grows) {
      // Lengths grow too, and parts of an input can have lower limits.
      const growthBytes =
        Math.max(0, entry.maxBytes - input.length - 64) >> random.pick([0, 0, 3, 6]);
      input = mutate(entry, input, { ...mutation, growthBytes });
      row.grown += 1;
    }
    await check(queue, input);
    if (input.length <= MAX_KEPT_BYTES) batch.push(input);
  }
  await keepNew(queue, batch);
}

/** Bisects a batch that has just run, to find the inputs that reach new blocks. */
async function keepNew(queue: Queue, batch: readonly Buffer[]): Promise<void> {
  const blocks = await coverage.takeNew(sources);
  if (blocks.length === 0) return;
  if (batch.length <= 1) {
    queue.inputs.push(...batch);
    queue.row.kept += batch.length;
  } else {
    for (const half of [batch.slice(0, batch.length >> 1), batch.slice(batch.length >> 1)]) {
      for (const input of half) await measure(queue.entry, input);
      await keepNew(queue, half);
    }
  }
  coverage.add(blocks);
}

async function check({ entry, row }: Queue, input: Buffer): Promise<void> {
  let { isAccepted, ms, bytes } = await measure(entry, input);
  // Compilation and garbage collection add time to some runs, so the best one counts.
  for (let n = 0; n < 3 && ms > Math.min(row.maxMs, limitMs(input.length)); n++) {
    ms = Math.min(ms, (await measure(entry, input)).ms);
  }
  row.runs += 1;
  row.accepted += Number(isAccepted);
  row.maxMs = Math.max(row.maxMs, Math.ceil(ms));
  if (ms > limitMs(input.length)) {
    const kind = `${entry.name} time ${Math.round(Math.log2(ms))}`;
    report(entry, input, { kind, why: `it takes ${Math.round(ms)} ms` });
  }
  if (bytes > limitBytes(input.length)) {
    report(entry, input, { kind: `${entry.name} memory`, why: `it allocates ${bytes} bytes` });
  }
}

async function measure(entry: Entry, input: Buffer) {
  const file = files[entries.indexOf(entry)]!;
  writeSync(file, input, 0, input.length, 0);
  ftruncateSync(file, input.length);
  order.progress.set([order.progress[0]! + 1, entries.indexOf(entry)]);
  const [startMs, startBytes] = [cpuMs(), usedBytes()];
  let isAccepted = false;
  try {
    isAccepted = await entry.run(Buffer.from(input));
  } catch (error) {
    const why = inspect(error);
    report(entry, input, { kind: /^ +at .*file:.*/m.exec(why)?.[0] ?? entry.name, why });
  }
  return { isAccepted, ms: cpuMs() - startMs, bytes: usedBytes() - startBytes };
}

/** Reports the first fault of each kind. */
function report(entry: Entry, input: Buffer, { kind, why }: { kind: string; why: string }): void {
  if (faults.has(kind)) return;
  faults.add(kind);
  send({ kind: 'fault', entry: entries.indexOf(entry), input, why: `${entry.name}: ${why}` });
}

function send(message: SearchMessage): void {
  parentPort!.postMessage(message);
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

function usedBytes(): number {
  const heap = getHeapStatistics();
  return heap.used_heap_size + heap.external_memory;
}
