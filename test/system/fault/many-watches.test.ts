import { doesNotMatch, equal, match, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { heapMib } from '../../../cli/run/container/heap-size.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { bytesOf, frame, request } from '../../support/frames.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { USUAL_THREADS } from '../../support/socket-threads.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { create, type Operation, setWatches } from '../../support/vectors/requests.ts';
import { WireClient } from '../../support/wire-client.ts';
import { MemoryCgroup } from './memory-cgroup.ts';
import { OkapiRun } from './okapi-run.ts';

const MIB = 1 << 20;
const LIMIT_MIB = 1024;
const HEAP_MIB = heapMib(new Map(), LIMIT_MIB * MIB);
const WATCH_COUNT = 3_000_000;
const BATCH = 1000;
/** Longer than a test, because the sessions send no pings. */
const SESSION_TIMEOUT_MS = 1_200_000;
const skip = skipWithoutOkapi() || MemoryCgroup.skip;

type Server = { readonly run: OkapiRun; readonly port: number };

/** Starts a server as the image does in a container of 1 GiB. */
async function start(t: TestContext, socketThreads: number): Promise<Server> {
  const temp = await makeTempDir('watches');
  const port = await freePort();
  const run = await OkapiRun.start(t, {
    dataDir: temp.path,
    port,
    cgroup: MemoryCgroup.make(t, 'watches', LIMIT_MIB),
    env: { NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB}` },
    config: {
      '4lw.commands.whitelist': 'srvr, mntr, wchp',
      maxClientCnxns: '0',
      maxSessionTimeout: String(SESSION_TIMEOUT_MS),
      socketThreads: String(socketThreads),
    },
  });
  t.after(() => temp.remove());
  await run.whenServing();
  return { run, port };
}

async function connect(t: TestContext, { port }: Server): Promise<WireClient> {
  const client = await WireClient.withSession({ port }, SESSION_TIMEOUT_MS);
  t.after(() => client.disconnect('rst'));
  return client;
}

/** Resolves with the error code of the reply; undefined if the connection is closed. */
async function call(client: WireClient, { op, write }: Operation): Promise<number | undefined> {
  client.send(frame(request(1, op, bytesOf(write))));
  await client.expect(() => client.peek().length > 0);
  return client.take().frames[0]?.readInt32BE(12);
}

/** Sets watches on absent znodes. */
async function watch(client: WireClient, existWatches: string[]): Promise<void> {
  equal(await call(client, setWatches(INT64_ZERO, { existWatches })), 0);
}

function paths(from: number, count: number, length = 61): string[] {
  return Array.from({ length: count }, (_, i) => `/jobs/${from + i}-`.padEnd(length, 'x'));
}

/** Memory of the server that the kernel cannot reclaim. */
function usedMib({ run }: Server): number {
  const status = readFileSync(`/proc/${run.pid}/status`, 'utf8');
  return Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]) >> 10;
}

/** The condition of the alert OkapiMemoryLow. */
async function isLow({ port }: Server): Promise<boolean> {
  const availableBytes = await metric(port, 'zk_memory_available_bytes');
  return availableBytes <= (await metric(port, 'zk_memory_low_water_bytes'));
}

async function assertFits(t: TestContext, server: Server, client: WireClient): Promise<void> {
  equal(await metric(server.port, 'zk_watch_count'), WATCH_COUNT);
  t.diagnostic(`${usedMib(server)} MiB with ${WATCH_COUNT} watches`);
  // The last reading of the server may be too old to show it.
  ok(usedMib(server) < LIMIT_MIB * 0.75, `${usedMib(server)} MiB`);
  equal(await isLow(server), false);
  match(await fourLetterWord(server.port, 'wchp'), /^cannot list 3000000 watches/);
  equal(await call(client, create('/fits')), 0);
  doesNotMatch(server.run.output, /memory is almost full/);
}

for (const threads of [0, USUAL_THREADS]) {
  const name = `with ${threads} socket threads`;

  test(`1 GiB holds 3 million watches, and reports low memory before it is full, ${name}`, {
    skip,
  }, async (t) => {
    const server = await start(t, threads);
    const clients = await Promise.all(Array.from({ length: 20 }, () => connect(t, server)));
    let count = 0;
    const addWatches = async (): Promise<void> => {
      await watch(clients[(count / BATCH) % clients.length]!, paths(count, BATCH));
      count += BATCH;
    };
    while (count < WATCH_COUNT) await addWatches();
    await assertFits(t, server, clients[0]!);

    while (usedMib(server) < LIMIT_MIB - 80) await addWatches();
    await until(() => isLow(server));
    t.diagnostic(`low with ${count} watches`);
    equal(await metric(server.port, 'zk_memory_limit_bytes'), LIMIT_MIB * MIB);

    for (const client of clients) client.disconnect('fin');
    await until(() => usedMib(server) < LIMIT_MIB / 4);
    await until(async () => !(await isLow(server)));
  });

  test(`1 GiB holds 3,000 sessions that watch the same 1,000 paths, ${name}`, {
    skip,
  }, async (t) => {
    const server = await start(t, threads);
    const shared = paths(0, BATCH);
    for (let count = 0; count < WATCH_COUNT; count += BATCH) {
      await watch(await connect(t, server), shared);
    }
    await assertFits(t, server, await connect(t, server));
  });
}

test('a server reports low memory before its heap is full', { skip }, async (t) => {
  const server = await start(t, 0);
  const client = await connect(t, server);
  // Paths of this length stay on the heap. Together with the server, they fill over four fifths.
  const length = 20_000;
  for (let count = 0; count * length < 0.77 * HEAP_MIB * MIB; count += 10) {
    await watch(client, paths(count, 10, length));
  }
  await until(() => isLow(server));
  equal(await metric(server.port, 'zk_memory_limit_bytes'), HEAP_MIB * MIB);
});
