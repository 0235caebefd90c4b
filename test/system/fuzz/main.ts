/**
 * Fuzzes the parsers that a caller reaches before it has logged in; see docs/internals/testing.md.
 */

import { createHash, randomInt } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { inspect, parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import type { SearchMessage, SearchOrder } from './search.ts';
import { TARGETS } from './target-table.ts';

const FOLDER = '.scratch/fuzz';
const MAX_HEAP_MB = 512;
/** An input that runs for this long hangs. */
const HANG_MS = 60_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string', default: '600' }, replay: { type: 'string' } },
});
const seconds = Number(values.seconds);
const all = Object.keys(TARGETS);
if (!(seconds >= 0) || positionals.some((name) => !all.includes(name))) {
  print(`usage: npm run fuzz -- [${all.join(' | ')}]... [--seconds N] [--replay FILE]`);
  process.exitCode = 2;
} else if (values.replay === undefined) {
  for (const name of positionals.length > 0 ? positionals : all) await fuzz(name);
} else {
  await replay(values.replay);
}

/** Runs the search in a thread, so that an input that hangs or fills the heap can be saved. */
async function fuzz(name: string): Promise<void> {
  const progress = new Int32Array(new SharedArrayBuffer(8));
  mkdirSync(FOLDER, { recursive: true });
  const workerData: SearchOrder = {
    name,
    seed: randomInt(2 ** 31),
    seconds,
    progress,
    folder: FOLDER,
  };
  const before = process.cpuUsage();
  print(`${name}: running for ${seconds} s`);
  const worker = new Worker(new URL('./search.js', import.meta.url), {
    workerData,
    resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB, stackSizeMb: 1 },
  });
  const stop = (why: string): void => {
    const [runCount, entry = 0] = progress;
    if (runCount === 0) throw new Error(`${name} does not start: ${why}`);
    const input = readFileSync(`${FOLDER}/${name}.${entry}.last`);
    save(name, { kind: 'fault', entry, input, why });
    void worker.terminate();
  };
  let runCount = -1;
  const watchdog = setInterval(() => {
    if (progress[0] === runCount) stop('it hangs');
    runCount = progress[0]!;
  }, HANG_MS);
  worker.on('error', (error) => stop(inspect(error)));
  worker.on('message', (message: SearchMessage) => {
    if (message.kind === 'fault') return save(name, message);
    summarize(name, message, process.cpuUsage(before));
    void worker.terminate();
  });
  await new Promise((resolve) => worker.once('exit', resolve));
  clearInterval(watchdog);
}

function save(name: string, { entry, input, why }: SearchMessage & { kind: 'fault' }): void {
  const hash = createHash('sha256').update(input).digest('hex').slice(0, 8);
  const path = `${FOLDER}/${name}.${entry}.${hash}`;
  writeFileSync(path, input);
  print(
    `FAULT with ${input.length} bytes: ${why.slice(0, 2000)}\n  npm run fuzz -- --replay ${path}`,
  );
  process.exitCode = 1;
}

function summarize(
  name: string,
  { rows, files }: SearchMessage & { kind: 'end' },
  cpu: NodeJS.CpuUsage,
): void {
  for (const { path, missed } of files) {
    if (missed.length > 0) print(`  not reached in dist/${path}: ${missed.join(' ')}`);
  }
  for (const { entry, runs, accepted, grown, kept, maxMs } of rows) {
    print(
      `  ${entry}: ${runs} inputs, ${accepted} accepted, ${grown} large, ${kept} kept, at most ${maxMs} ms`,
    );
  }
  const runCount = rows.reduce((sum, { runs }) => sum + runs, 0);
  const lineCount = files.reduce((sum, file) => sum + file.lineCount, 0);
  const reached = lineCount - files.flatMap(({ missed }) => missed).length;
  const cpuSeconds = Math.round((cpu.user + cpu.system) / 1e6);
  print(`${name}: ${runCount} inputs, ${reached} of ${lineCount} lines, ${cpuSeconds} s of CPU`);
}

async function replay(path: string): Promise<void> {
  const [name = '', index] = basename(path).split('.');
  const entry = (await TARGETS[name]?.())?.entries[Number(index)];
  if (entry === undefined) throw new Error(`${path} is not named TARGET.ENTRY.HASH`);
  const input = readFileSync(path);
  const startMs = performance.now();
  const outcome = (await entry.run(input)) ? 'accepted' : 'refused';
  print(`${entry.name}: ${outcome} in ${Math.round(performance.now() - startMs)} ms`);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
