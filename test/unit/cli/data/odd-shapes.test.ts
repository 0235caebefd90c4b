/** The work of the commands on long names and deep trees, counted at the keys of maps and sets. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { type TestContext, test } from 'node:test';
import { zxidToString } from '../../../../protocol/zxid.ts';
import { startCli } from '../../../support/in-process-cli.ts';
import { moduleUrl } from '../../../support/repository.ts';

/** V8 hashes a longer string by its length alone. */
const MAX_HASHED_LENGTH = 16_383;

/** Copies, deletes and restores a subtree, and reports each string that is looked up meanwhile. */
async function runCommands(
  t: TestContext,
  paths: readonly string[],
  onKey: (key: string) => void,
): Promise<void> {
  const { okapi, client } = await startCli(t, { 'http.anonymous': 'true' });
  for (const path of ['/app', ...paths]) await client.create(path, 'x');
  const zxid = zxidToString(client.lastZxidSeen);
  const run = async (line: string, input = ''): Promise<string> => {
    const { exitCode, out, err } = await okapi(line, { input });
    assert.equal(exitCode, 0, err);
    return out;
  };
  const restores = [Map.prototype, Set.prototype].flatMap((prototype) =>
    ['get', 'has', 'set', 'add'].map((name) => {
      const original = Reflect.get(prototype, name);
      if (original === undefined) return () => true;
      Reflect.set(prototype, name, function (this: unknown, key: unknown, value: unknown) {
        if (typeof key === 'string') onKey(key);
        return original.call(this, key, value);
      });
      return () => Reflect.set(prototype, name, original);
    }),
  );
  try {
    const file = await run('export /app');
    await run('import - /copy', file);
    await run('mv /copy /moved');
    await run('history -r /moved');
    await run('rm -r /app --yes');
    assert.match(await run('history -r /app'), new RegExp(`deleted ${paths.length + 1} znodes`));
    assert.equal(await run(`export /app --at ${zxid}`), file);
    await run(`undo /app --to ${zxid} --dry-run`);
    await run(`undo /app --missing-since ${zxid} --dry-run`);
    await run('undo /app --yes');
    assert.equal(await run('diff /app /moved'), '');
  } finally {
    for (const restore of restores) restore();
  }
}

test('no long name becomes a key that would be compared with all others', async (t) => {
  const parents = [1, 2, 3].map((it) => `/app/${String(it).padStart(MAX_HASHED_LENGTH + 1, 'n')}`);
  const places: string[] = [];
  const paths = parents.flatMap((it) => [it, `${it}/child`]);
  await runCommands(t, paths, (key) => {
    if (key.length > MAX_HASHED_LENGTH) places.push(new Error().stack!.split('\n')[3]!);
  });
  assert.deepEqual([...new Set(places)], []);
});

test('the sort keys of deep paths take no more memory than the paths', () => {
  // The paths have 16 MB together.
  const script = `
    import { toSortKey } from ${JSON.stringify(moduleUrl('history/files/path-filter'))};
    console.log(Array.from({ length: 4000 }, (_, i) => toSortKey('/d'.repeat(i))).length);`;
  const flags = ['--max-old-space-size=64', '--input-type=module', '--eval', script];
  assert.equal(String(execFileSync(process.execPath, flags, { stdio: 'pipe' })), '4000\n');
});

test('no change in a deep tree looks up each of its ancestors', async (t) => {
  const countAt = async (depth: number): Promise<number> => {
    const chain = Array.from({ length: depth }, (_, i) => `/app${'/d'.repeat(i + 1)}`);
    const leaves = Array.from({ length: 300 }, (_, i) => `${chain.at(-1)}/${i}`);
    let count = 0;
    await runCommands(t, [...chain, ...leaves], (key) => {
      if (key.includes('/d')) count++;
    });
    return count;
  };
  const [shallow, deep] = [await countAt(10), await countAt(100)];
  assert.ok(deep < 2 * shallow, `${shallow} and ${deep} lookups`);
});
