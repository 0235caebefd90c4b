/**
 * Compares the recipes of Okapi's client with Curator's and kazoo's, on one server and in turn:
 * hand-overs of a lock, and filling a cache.
 *
 *   npm run bench -- recipes --dir /var/tmp
 *   npm run bench -- recipes --parts lock --waiters 2,100 --seconds 2 --rounds 3 --server apache
 *   npm run bench -- recipes --parts cache --nodes 20000 --clients Okapi,Curator
 *
 * Each client is a process with the default options of its runtime. Each contender for the lock has
 * its own session, and releases the lock at once. The server counts syncs, requests and bytes. Each
 * cache is filled in a new process, after a cache of a tenth of the size as a warm-up.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { connect } from '../../client/index.ts';
import { RecipeProcess } from '../compat/recipes/recipe-process.ts';
import { fourLetterWord } from '../support/four-letter-word.ts';
import { cpuMs, processMemory } from './at-size/process-facts.ts';
import { table } from './at-size/report.ts';
import { apache, BenchServer, OKAPI, type ServerKind } from './at-size/servers.ts';
import { record } from './samples.ts';

const HEAP_MB = 1000;
const CHILD_COUNT = 1000;
const DATA_BYTES = 100;
/** The warm-up of a lock. A JVM compiles for several seconds. */
const WARM_UP_MS = 3000;
/** A client that needs longer to fill its cache gets no further round. */
const SLOW_FILL_MS = 15_000;

/** The figures of one round, by `what (unit)`. */
type Figures = Readonly<Record<string, number>>;

const { values } = parseArgs({
  options: {
    parts: { type: 'string', default: 'lock,cache' },
    clients: { type: 'string', default: 'Okapi,Curator,kazoo' },
    server: { type: 'string', default: 'okapi' },
    waiters: { type: 'string', default: '2,100' },
    seconds: { type: 'string', default: '1.5' },
    rounds: { type: 'string', default: '3' },
    nodes: { type: 'string', default: '100000' },
    dir: { type: 'string', default: tmpdir() },
  },
});
const STARTS: Readonly<Record<string, (servers: string) => RecipeProcess>> = {
  Okapi: (servers) => {
    const program = path.join(import.meta.dirname, 'recipes/okapi-process.js');
    return new RecipeProcess('Okapi', process.execPath, [program, servers]);
  },
  Curator: (servers) => RecipeProcess.curator(servers, []),
  kazoo: (servers) => RecipeProcess.kazoo(servers),
};
const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  lock: compareLocks,
  cache: compareCaches,
};
const roundCount = positive('rounds', values.rounds);
const starts = chosen('clients', STARTS);
const parts = chosen('parts', PARTS);
const directory = mkdtempSync(path.join(values.dir, 'okapi-bench-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
process.on('SIGINT', () => process.exit(1));

const server = await BenchServer.start(serverKind(), directory, { maxSessionTimeout: '120000' });
const address = `127.0.0.1:${server.port}`;
for (const part of parts) await part();
await server.stop();

async function compareLocks(): Promise<void> {
  const ms = Math.round(1000 * positive('seconds', values.seconds));
  const clients = starts.map((start) => start(address));
  for (const count of values.waiters.split(',').map((text) => positive('waiters', text))) {
    for (const client of clients) {
      await client.call('open', { count });
      await client.call('contend', { path: lockOf(client), ms: WARM_UP_MS });
    }
    const found = new Map(clients.map(({ name }) => [name, [] as Figures[]]));
    for (let round = 0; round < roundCount; round++) {
      for (const client of clients) found.get(client.name)?.push(await handOver(client, ms));
    }
    report(`A lock with ${count} contenders, for each hand-over`, `${count}`, found);
  }
  for (const client of clients) {
    await client.call('open', { count: 0 });
    await client.stop();
  }
}

/** Paths of the same length, so that the bytes can be compared. */
function lockOf(client: RecipeProcess): string {
  return `/locks/${client.name.slice(0, 5)}`;
}

async function handOver(client: RecipeProcess, ms: number): Promise<Figures> {
  const [count, cost] = await costOf(client, () =>
    client.call('contend', { path: lockOf(client), ms }),
  );
  return {
    'hand-overs (1/s)': (1000 * count) / cost.ms,
    'CPU time of the client (µs)': (1000 * cost.clientCpuMs) / count,
    'CPU time of the server (µs)': (1000 * cost.serverCpuMs) / count,
    'syncs of the log (count)': cost.syncCount / count,
    'requests (count)': cost.requestCount / count,
    'requests and replies (B)': cost.bytes / count,
  };
}

async function compareCaches(): Promise<void> {
  const nodeCount = positive('nodes', values.nodes);
  await createTree('/warm', Math.ceil(nodeCount / 10));
  await createTree('/tree', nodeCount);
  const found = new Map<string, Figures[]>();
  const remaining = new Set(starts);
  for (let round = 0; round < roundCount; round++) {
    for (const start of remaining) {
      const client = start(address);
      const figures = await fill(client, nodeCount);
      if ((figures['time (ms)'] ?? 0) > SLOW_FILL_MS) remaining.delete(start);
      found.set(client.name, [...(found.get(client.name) ?? []), figures]);
      await client.stop();
    }
  }
  report(`Filling a cache of ${nodeCount} znodes of ${DATA_BYTES} B`, 'cache', found);
}

/** Creates `nodeCount` znodes, including `root`, in two levels below it. */
async function createTree(root: string, nodeCount: number): Promise<void> {
  const client = await connect(address);
  const data = Buffer.alloc(DATA_BYTES, 'x');
  await client.create(root, data);
  for (let first = 1; first < nodeCount; first += CHILD_COUNT) {
    const parent = `${root}/group-${first}`;
    const transaction = client.transaction().create(parent, data);
    for (let i = first + 1; i < Math.min(first + CHILD_COUNT, nodeCount); i++) {
      transaction.create(`${parent}/node-${i}`, data);
    }
    await transaction.commit();
  }
  await client.close();
}

async function fill(client: RecipeProcess, nodeCount: number): Promise<Figures> {
  await client.call('open', { count: 1 });
  await client.call('fill', { key: 'warm', path: '/warm' });
  await client.call('release', { key: 'warm' });
  await client.call('open', { count: 1 });
  const heapBytes = await client.call('heap', {});
  const rssBytes = processMemory(client.pid).totalBytes;
  const [count, cost] = await costOf(client, () =>
    client.call('fill', { key: 'tree', path: '/tree' }),
  );
  assert.equal(count, nodeCount, `the znodes in the cache of ${client.name}`);
  const rssGrowthBytes = processMemory(client.pid).totalBytes - rssBytes;
  const heapGrowthBytes = (await client.call('heap', {})) - heapBytes;
  await client.call('open', { count: 0 });
  return {
    'time (ms)': cost.ms,
    'CPU time of the client (ms)': cost.clientCpuMs,
    'CPU time of the server (ms)': cost.serverCpuMs,
    'requests (count)': cost.requestCount,
    'requests and replies (MB)': cost.bytes / 1e6,
    'growth of the heap after a collection (MB)': heapGrowthBytes / 1e6,
    'growth of RSS (MB)': rssGrowthBytes / 1e6,
  };
}

type Cost = Readonly<
  Record<'ms' | 'clientCpuMs' | 'serverCpuMs' | 'syncCount' | 'requestCount' | 'bytes', number>
>;

async function costOf<T>(client: RecipeProcess, work: () => Promise<T>): Promise<[T, Cost]> {
  const before = await serverCounts();
  const [clientCpuMs, serverCpuMs] = [cpuMs(client.pid), cpuMs(server.pid)];
  const startMs = performance.now();
  const result = await work();
  const times = {
    ms: performance.now() - startMs,
    clientCpuMs: cpuMs(client.pid) - clientCpuMs,
    serverCpuMs: cpuMs(server.pid) - serverCpuMs,
  };
  const after = await serverCounts();
  const requestCount = after.requestCount - before.requestCount;
  const syncCount = after.syncCount - before.syncCount;
  return [result, { ...times, syncCount, requestCount, bytes: after.bytes - before.bytes }];
}

async function serverCounts(): Promise<Pick<Cost, 'syncCount' | 'requestCount' | 'bytes'>> {
  const text = await fourLetterWord(server.port, 'mntr');
  const figure = (name: string): number =>
    Number(new RegExp(`^zk_${name}\t(.*)$`, 'm').exec(text)?.[1]);
  return {
    syncCount: figure('cnt_fsynctime'),
    requestCount: figure('packets_received'),
    bytes: figure('bytes_received_count') + figure('response_bytes'),
  };
}

/** Prints a table of Okapi's figures beside those of each other client. */
function report(title: string, key: string, found: ReadonlyMap<string, readonly Figures[]>): void {
  for (const [name, rounds] of found) {
    for (const [label, value] of rounds.flatMap((it) => Object.entries(it)))
      record([name, key, label], value);
  }
  const labels = Object.keys([...found.values()][0]?.[0] ?? {});
  const column = (name: string, label: string): number[] =>
    (found.get(name) ?? []).map((figures) => figures[label] ?? Number.NaN);
  const others = [...found.keys()].filter((name) => name !== 'Okapi');
  for (const other of others.length === 0 ? [''] : others) {
    const rows = labels.map((label) => {
      const [what = '', unit = ''] = label.split(/ \(|\)/);
      const figures = { okapi: column('Okapi', label), other: column(other, label) };
      return { what, unit, ...figures, atMost: null };
    });
    process.stdout.write(table(title, ['Okapi', other], rows));
  }
}

function serverKind(): ServerKind {
  if (values.server === 'okapi') return OKAPI;
  if (values.server !== 'apache') throw new Error('--server must be okapi or apache');
  const kind = apache(HEAP_MB);
  if ('missing' in kind) throw new Error(`Apache ZooKeeper cannot be started: ${kind.missing}`);
  return kind;
}

function chosen<T>(option: 'clients' | 'parts', choices: Readonly<Record<string, T>>): T[] {
  return values[option].split(',').map((name) => {
    const choice = choices[name];
    if (choice !== undefined) return choice;
    throw new Error(`--${option} must be a list of ${Object.keys(choices).join(', ')}`);
  });
}

function positive(option: string, text: string): number {
  if (!(Number(text) > 0)) throw new Error(`--${option} must be a positive number`);
  return Number(text);
}
