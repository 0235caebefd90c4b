import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { WatchMode, WatchTable } from '../../../../../server/clients/watch/watch-table.ts';
import { hashPath } from '../../../../../storage/tree/memory/path-hash.ts';
import { SlabPool } from '../../../../../storage/tree/memory/slab-pool.ts';
import { Random } from '../../../../support/random.ts';
import { seedCount } from '../../../../support/seed-count.ts';
import { usedHeapBytes } from '../../../../support/used-heap.ts';

type Client = { readonly id: number };

const MIB = 1 << 20;
const { STANDARD, PERSISTENT, PERSISTENT_RECURSIVE } = WatchMode;
const MODES = [STANDARD, STANDARD, STANDARD, PERSISTENT, PERSISTENT_RECURSIVE];
/** Paths that are empty, not ASCII, or on either side of the limit for digests. */
const ODD_PATHS = [
  ...['', '/', '\0', '\0/a', '/ä', '/ä/€😀', '/\ufffd', 'null'],
  ...[16_382, 16_383].flatMap((length) => ['€', 'a'].map((it) => `/${it.repeat(length)}`)),
  `/${'a'.repeat(16_383)}/b`,
];

/** A watch table of plain maps, which keep the order of insertion. */
class Model {
  readonly byPath = new Map<string, Map<Client, number>>();
  readonly byWatcher = new Map<Client, Set<string>>();

  modes(path: string, watcher: Client): number {
    return this.byPath.get(path)?.get(watcher) ?? 0;
  }

  set(path: string, watcher: Client, modes: number): void {
    const watches = this.byPath.get(path) ?? new Map<Client, number>();
    const paths = this.byWatcher.get(watcher) ?? new Set<string>();
    this.byPath.set(path, watches.set(watcher, modes));
    this.byWatcher.set(watcher, paths.add(path));
    if (modes !== 0) return;
    watches.delete(watcher);
    paths.delete(path);
    if (watches.size === 0) this.byPath.delete(path);
    if (paths.size === 0) this.byWatcher.delete(watcher);
  }

  watchersOf(path: string): Client[] {
    const watchers = new Set(this.byPath.get(path)?.keys());
    for (let above = path; above.length > 1;) {
      above = above.slice(0, Math.max(1, above.lastIndexOf('/')));
      for (const [watcher, modes] of this.byPath.get(above) ?? []) {
        if ((modes & PERSISTENT_RECURSIVE) !== 0) watchers.add(watcher);
      }
    }
    return [...watchers];
  }
}

/** Takes a random step in both; `addPercent` of the steps add a watch. */
function step(
  { table, model, random }: { table: WatchTable<Client>; model: Model; random: Random },
  path: string,
  watcher: Client,
  addPercent: number,
): void {
  const before = model.modes(path, watcher);
  equal(table.modes(path, watcher), before);
  if (random.chance(addPercent)) {
    const mode = random.pick(MODES);
    table.add(path, watcher, mode);
    model.set(path, watcher, before | mode);
  } else if (random.chance(50)) {
    const modes = random.between(1, 7);
    equal(table.remove(path, watcher, modes), (before & modes) !== 0);
    model.set(path, watcher, before & ~modes);
  } else if (random.chance(98)) {
    const expected = model.watchersOf(path);
    deepEqual([...(table.watchersOf(path) ?? [])], expected);
    deepEqual([...(table.trigger(path) ?? [])], expected);
    for (const [other, modes] of model.byPath.get(path) ?? []) {
      model.set(path, other, modes & ~STANDARD);
    }
  } else {
    table.removeWatcher(watcher);
    for (const other of model.byWatcher.get(watcher) ?? []) model.set(other, watcher, 0);
  }
}

function assertEqual(table: WatchTable<Client>, { byPath, byWatcher }: Model): void {
  const lists = [...byWatcher].map(([watcher, paths]) => [watcher, [...paths]] as const);
  deepEqual([...table.watchersWithPaths()], lists);
  for (const [watcher, paths] of lists) equal(table.watchCountOf(watcher), paths.length);
  const listed = [...table.pathsWithWatchers()];
  for (const [path, watchers] of listed) deepEqual(watchers, [...byPath.get(path)!.keys()]);
  deepEqual(
    [listed.length, table.pathCount, table.watcherCount, table.watchCount],
    [byPath.size, byPath.size, byWatcher.size, lists.flatMap(([, paths]) => paths).length],
  );
}

const SHAPES = [
  { pathCount: 5, watcherCount: 5, stepCount: 2000 },
  { pathCount: 300, watcherCount: 300, stepCount: 30_000 },
  { pathCount: 100_000, watcherCount: 50, stepCount: 30_000 },
];

for (const { pathCount, watcherCount, stepCount } of SHAPES) {
  test(`the table equals plain maps, with ${pathCount} paths and ${watcherCount} watchers`, async (t) => {
    for (let seed = 0; seed < seedCount(1, 5); seed++) {
      await t.test(`seed ${seed}`, () => {
        const random = new Random(seed);
        const table = new WatchTable<Client>({ hashSeed: seed, slabs: new SlabPool() });
        const parts = { table, model: new Model(), random };
        const watchers = Array.from({ length: watcherCount }, (_, id) => ({ id }));
        for (const addPercent of [100, 20, 90, 50]) {
          for (let i = 0; i < stepCount; i++) {
            const n = random.below(pathCount);
            const usual = n < 3 ? `/${n}` : `/${n % 3}/${'x'.repeat(n % 70)}${n}`;
            const path = random.below(200) === 0 ? random.pick(ODD_PATHS) : usual;
            step(parts, path, random.pick(watchers), addPercent);
          }
          assertEqual(table, parts.model);
        }
        for (const watcher of watchers) table.removeWatcher(watcher);
        assertEqual(table, new Model());
      });
    }
  });
}

test('paths with the same hash are different paths', () => {
  const seen = new Map<number, string>();
  const random = new Random(1);
  for (;;) {
    const path = `/${1e8 + random.below(1e8)}${1e8 + random.below(1e8)}`;
    const hash = hashPath(Buffer.from(path), 0, path.length, 7);
    const other = seen.get(hash);
    seen.set(hash, path);
    if (other === undefined) continue;
    const table = new WatchTable<Client>({ hashSeed: 7 });
    table.add(path, { id: 1 }, STANDARD);
    table.add(other, { id: 2 }, STANDARD);
    deepEqual([...table.trigger(path)!], [{ id: 1 }]);
    deepEqual([...table.trigger(other)!], [{ id: 2 }]);
    return;
  }
});

test('watches are outside the heap, and another table reuses their memory', () => {
  const COUNT = 200_000;
  const slabs = new SlabPool();
  const watcher = { id: 0 };
  const heapBytes = usedHeapBytes();
  let peakBytes = 0;
  for (let round = 0; round < 3; round++) {
    const table = new WatchTable<Client>({ slabs });
    equal(table.reservedBytes, 0);
    for (let i = 0; i < COUNT; i++) table.add(`/${round}/${i}`.padEnd(61), watcher, STANDARD);
    peakBytes = table.reservedBytes;
    ok(peakBytes < 130 * COUNT, `${peakBytes} bytes`);
    ok(usedHeapBytes() - heapBytes < 2 * MIB);
    for (let i = 0; i < COUNT; i += 2) equal(table.trigger(`/${round}/${i}`.padEnd(61))?.size, 1);
    table.removeWatcher(watcher);
    ok(table.reservedBytes < 4 * MIB, `${table.reservedBytes} bytes`);
  }
  const pooledBytes = slabs.release();
  ok(pooledBytes > peakBytes / 2 && pooledBytes <= peakBytes, `${pooledBytes} bytes`);
  equal(slabs.take(), undefined);
});
