import { cpSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { type Bench, homeOf, Samples } from './bench-options.ts';
import { changeNodes, fillTree } from './fill.ts';
import { processMemory } from './process-facts.ts';
import { type Row, table } from './report.ts';
import {
  BenchServer,
  forgetNewFiles,
  lastNodeOf,
  listFiles,
  OKAPI,
  removeSnapshotFiles,
  snapshotFiles,
} from './servers.ts';

/** Okapi's medians by Apache's. */
const TARGET = 0.25;
const MEMORY_TARGET = 0.35;
/** After a start, until memory is looked at. */
const SETTLE_MS = 3000;
const SNAPSHOT_TIMEOUT_MS = 180_000;
const POLL_MS = 100;
const TXNS_BEHIND = 100_000;
/** No snapshot and no checkpoint by count. */
const NEVER = '1000000000';

/** Makes the tree on each server over the wire, and leaves it in files as a clean stop does. */
export async function prepareTrees(bench: Bench): Promise<void> {
  const samples = new Samples();
  for (const kind of bench.kinds) {
    const home = homeOf(bench, kind);
    const server = await BenchServer.start(kind, home, {});
    const startMs = performance.now();
    await fillTree(server.port, bench.nodes);
    samples.add(kind, 'seconds', (performance.now() - startMs) / 1000);
    samples.add(kind, 'anon', processMemory(server.pid).anonBytes / 1e6);
    await server.stop();
    // Apache's server makes its snapshot when it starts, Okapi its checkpoint when it stops;
    // another start and stop leave both with one that has everything, and next to no log behind it.
    for (const pass of [1, 2]) {
      // The one that it has may be of the empty tree: without it, one of the whole comes at once.
      if (kind === OKAPI && pass === 1) removeSnapshotFiles(home);
      bench.say(`${kind.name}: start and stop ${pass} after the tree was made`);
      const again = await BenchServer.start(kind, home, {}, lastNodeOf(bench.nodes));
      await untilSnapshot(bench, home);
      await again.stop();
    }
  }
  bench.say(
    table(`${bench.nodes} nodes made over the wire`, COLUMNS, [
      row(samples, 'seconds', { what: 'time', unit: 's', atMost: null }),
      row(samples, 'anon', { what: 'RssAnon right after', unit: 'MB', atMost: null }),
    ]),
  );
}

/**
 * Okapi makes its first snapshot file in the background; without it, all that follows has this work
 * in it.
 */
export async function untilSnapshot(bench: Bench, home: string): Promise<void> {
  const endMs = performance.now() + SNAPSHOT_TIMEOUT_MS;
  while (snapshotFiles(home).length === 0) {
    if (performance.now() > endMs) {
      bench.say(`no snapshot file has come in ${home}`);
      return;
    }
    await delay(POLL_MS);
  }
}

/** Starts from a clean stop, and the memory held after them. */
export async function measureStarts(bench: Bench): Promise<string> {
  const samples = new Samples();
  for (let round = 1; round <= bench.rounds; round++) {
    for (const kind of bench.kinds) {
      const home = homeOf(bench, kind);
      const files = listFiles(home);
      const server = await BenchServer.start(kind, home, {}, lastNodeOf(bench.nodes));
      samples.add(kind, 'start', server.firstReadMs / 1000);
      await delay(SETTLE_MS);
      const { anonBytes, fileBytes, totalBytes } = processMemory(server.pid);
      samples.add(kind, 'anon', anonBytes / 1e6);
      samples.add(kind, 'file', fileBytes / 1e6);
      samples.add(kind, 'total', totalBytes / 1e6);
      bench.say(
        `round ${round}, ${kind.name}: first read after ${(server.firstReadMs / 1000).toFixed(2)} s`,
      );
      await server.kill('SIGKILL');
      // The sessions that have asked are gone with the log of this start.
      forgetNewFiles(home, files);
    }
  }
  return table(`Starts from a clean stop, ${bench.nodes} nodes`, COLUMNS, [
    row(samples, 'start', { what: 'start to first answered read', unit: 's', atMost: TARGET }),
    row(samples, 'anon', { what: 'RssAnon after load', unit: 'MB', atMost: MEMORY_TARGET }),
    row(samples, 'file', { what: 'RssFile', unit: 'MB', atMost: null }),
    row(samples, 'total', { what: 'RSS', unit: 'MB', atMost: null }),
  ]);
}

/**
 * Starts after SIGKILL, with many txns behind the checkpoint and the snapshot; the same ones every
 * time.
 */
export async function measureRestarts(bench: Bench): Promise<string> {
  const samples = new Samples();
  const homes = new Map<string, { readonly home: string; readonly files: ReadonlySet<string> }>();
  for (const kind of bench.kinds) {
    const home = `${homeOf(bench, kind)}-behind`;
    cpSync(homeOf(bench, kind), home, { recursive: true });
    const server = await startKept(bench, kind, home);
    await changeNodes(server.port, { nodes: bench.nodes, count: TXNS_BEHIND, generation: 1 });
    await server.kill('SIGKILL');
    homes.set(kind.name, { home, files: listFiles(home) });
    bench.say(`${kind.name}: killed with ${TXNS_BEHIND} txns behind the last snapshot`);
  }
  for (let round = 1; round <= bench.rounds; round++) {
    for (const kind of bench.kinds) {
      const { home, files } = homes.get(kind.name)!;
      const server = await startKept(bench, kind, home);
      samples.add(kind, 'start', server.firstReadMs / 1000);
      bench.say(
        `round ${round}, ${kind.name}: first read after ${(server.firstReadMs / 1000).toFixed(2)} s`,
      );
      await server.kill('SIGKILL');
      forgetNewFiles(home, files);
    }
  }
  return table(
    `Restarts after SIGKILL, ${bench.nodes} nodes and ${TXNS_BEHIND} txns behind`,
    COLUMNS,
    [row(samples, 'start', { what: 'start to first answered read', unit: 's', atMost: TARGET })],
  );
}

function startKept(bench: Bench, kind: Bench['kinds'][number], home: string): Promise<BenchServer> {
  return BenchServer.start(kind, home, { snapCount: NEVER }, lastNodeOf(bench.nodes));
}

export const COLUMNS: readonly [string, string] = ['Okapi', 'Apache ZooKeeper'];

function row(samples: Samples, sample: string, facts: Pick<Row, 'what' | 'unit' | 'atMost'>): Row {
  return {
    ...facts,
    okapi: samples.of('Okapi', sample),
    other: samples.of('Apache ZooKeeper', sample),
  };
}
