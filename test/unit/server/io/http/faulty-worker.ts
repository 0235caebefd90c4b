/** Stands in for history-worker.ts. The path of a query says how it behaves. */
import { parentPort, threadId } from 'node:worker_threads';
import type { JobStart, ToWorker } from '../../../../../server/io/http/history-messages.ts';

parentPort!.on('message', ({ call, port }: JobStart) => {
  const { path } = call.query as { path: string };
  if (path === '/throw') throw new Error('a bug');
  if (path === '/exit') process.exit(3);
  for (const list: unknown[] = []; path === '/memory';) list.push(new Array(10_000).fill(path));
  port.postMessage({ kind: 'chunk', bytes: Buffer.from(String(threadId)) });
  if (path === '/stuck') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  port.on('message', ({ kind }: ToWorker) => {
    if (path === '/endless' && kind === 'more') return;
    port.postMessage({ kind: 'end' });
    port.close();
  });
});
