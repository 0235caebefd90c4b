/**
 * The latency of a client's reads, with and without a query about the past that never pauses.
 *
 *   node dist/test/bench/history-beside.js [txns]      default: 1000000
 *
 * The phases take turns, so that other load on the machine affects all alike.
 */
import { get } from 'node:http';
import { finished } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../client/io/connect.ts';
import { startOkapi } from '../support/okapi-server.ts';

const NODE_COUNT = 20_000;
const IN_FLIGHT = 500;
const ROUNDS = 4;
const PHASE_MS = 1500;
const PHASES = { usual: null, history: 'history?path=/app/old', export: 'export?path=/app' };

const txnCount = Number(process.argv[2] ?? 1e6);
const server = await startOkapi({ config: { forceSync: 'no' } });
const client = await connect({ servers: `127.0.0.1:${server.port}` });

async function fill(): Promise<void> {
  await client.create('/app');
  await client.create('/app/old');
  for (let start = 0; start < txnCount; start += IN_FLIGHT) {
    const writes = Array.from({ length: IN_FLIGHT }, (_, i) => {
      const path = `/app/${(start + i) % NODE_COUNT}`;
      return start < NODE_COUNT ? client.create(path, path) : client.setData(path, path);
    });
    await Promise.all(writes);
  }
}

function query(target: string): Promise<void> {
  return new Promise((resolve, reject) => {
    get(
      `http://127.0.0.1:${server.port}/api/v1/${target}`,
      { headers: { 'okapi-request': '1' } },
      (reply) => {
        if (reply.statusCode !== 200) reject(new Error(`${target}: status ${reply.statusCode}`));
        finished(reply.resume()).then(resolve, reject);
      },
    ).on('error', reject);
  });
}

async function repeat(
  step: () => Promise<unknown>,
  times: number[],
  pauseMs: number,
): Promise<void> {
  for (const endMs = performance.now() + PHASE_MS; performance.now() < endMs; ) {
    const startMs = performance.now();
    await step();
    times.push(performance.now() - startMs);
    if (pauseMs > 0) await delay(pauseMs);
  }
}

function percentile(times: readonly number[], part: number): string {
  return `${times.toSorted((a, b) => a - b)[Math.floor(times.length * part)]?.toFixed(2)} ms`;
}

try {
  await fill();
  const phases = Object.entries(PHASES).map(([name, target]) => ({
    name,
    target,
    reads: [] as number[],
    queries: [] as number[],
  }));
  for (let round = 0; round < ROUNDS; round++) {
    for (const { target, reads, queries } of phases) {
      await Promise.all([
        repeat(() => client.getData('/app/old'), reads, 1),
        target === null ? null : repeat(() => query(target), queries, 0),
      ]);
    }
  }
  for (const { name, target, reads, queries } of phases) {
    const figures = `reads p50 ${percentile(reads, 0.5)}, p99 ${percentile(reads, 0.99)}`;
    const query = target === null ? '' : `; one query ${percentile(queries, 0.5)}`;
    process.stdout.write(`${name.padEnd(8)} ${figures}${query}\n`);
  }
} finally {
  await client.close();
  await server.stop();
}
