import { equal } from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { Random } from '../../support/random.ts';
import { Scheduler } from './scheduler.ts';

/** Waits for its turn as a socket thread, and reports whether the run is over then. */
const THREAD = `
  const { parentPort, workerData } = require('node:worker_threads');
  import(workerData.url).then(({ Scheduler }) => {
    const scheduler = new Scheduler(workerData.memory, 1, { next: () => 0 });
    scheduler.awaitTurn();
    parentPort.postMessage(scheduler.isOver);
  });
`;

test('a thread that is notified late, after its turn has ended, goes on waiting', async () => {
  const memory = Scheduler.allocate(1);
  const url = new URL('./scheduler.js', import.meta.url).href;
  const worker = new Worker(THREAD, { eval: true, workerData: { url, memory } });
  let hasRun = false;
  const report = once(worker, 'message').finally(() => {
    hasRun = true;
  });
  const fields = new Int32Array(memory);
  // The second notification finds the thread only if it has gone back to sleep after the first.
  for (let wokenCount = 0; wokenCount < 2 && !hasRun; await setImmediate()) {
    for (const field of fields.keys()) wokenCount += Atomics.notify(fields, field);
  }
  new Scheduler(memory, 0, new Random(0)).end(null);
  equal((await report)[0], true, 'the thread has run out of turn');
});
