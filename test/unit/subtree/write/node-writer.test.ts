/** What a recursive watch sees while counters are raised. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ClientTree } from '../../../../cli/connect/client-tree.ts';
import { parentPath } from '../../../../protocol/path.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { isCounterChild } from '../../../../protocol/raising.ts';
import { AddWatchMode } from '../../../../protocol/watch-event.ts';
import { countersOf, NO_COUNTERS } from '../../../../subtree/tree/counters.ts';
import { type PresentNode, readPresent } from '../../../../subtree/tree/present-nodes.ts';
import type { NodeChange } from '../../../../subtree/write/node-change.ts';
import { NodeWriter, type WriterOptions } from '../../../../subtree/write/node-writer.ts';
import { startCli } from '../../../support/in-process-cli.ts';
import { addWatch } from '../../../support/vectors/requests.ts';

const counters = { ...NO_COUNTERS, sequence: 5000 };

function leaf(path: string, bytes = 10): NodeChange & { kind: 'create' } {
  return { kind: 'create', path, data: Buffer.alloc(bytes), acl: OPEN_ACL_UNSAFE };
}
const parent = (path: string, bytes = 10): NodeChange => ({ ...leaf(path, bytes), counters });
const leaves = (path: string, length: number): NodeChange[] =>
  Array.from({ length }, (_, at) => leaf(`${path}/${at}`));

async function start(t: TestContext) {
  const { client, port } = await startCli(t);
  const tree = ClientTree.of(client);
  const watcher = port.server.session();
  watcher.request(addWatch('/', AddWatchMode.PERSISTENT_RECURSIVE));
  const raised = async (path: string): Promise<NodeChange> => {
    const present = (await readPresent(tree, [path]))[0] as PresentNode;
    return { kind: 'change', path, present, counters };
  };
  const assertHigh = async (path: string): Promise<void> =>
    assert(countersOf((await client.exists(path))!).sequence >= counters.sequence, path);
  /** Resolves with the parents of helpers. No multi may leave a new znode with a low number. */
  const write = (changes: readonly NodeChange[], options: WriterOptions = {}) =>
    tree.write(async (session) => {
      const high = changes.filter((it) => 'counters' in it).map(({ path }) => path);
      const multi: typeof session.multi = async (ops) => {
        const outcome = await session.multi(ops);
        const created = ops.filter(({ kind }) => kind === 'create' && outcome.kind === 'done');
        const paths = new Set(created.flatMap(({ path }) => [path, parentPath(path)]));
        await Promise.all(high.filter((it) => paths.has(it)).map(assertHigh));
        return outcome;
      };
      const writer = new NodeWriter(tree, { ...session, multi }, options);
      for (const change of changes) await writer.add(change);
      await writer.end();
      await Promise.all(high.map(assertHigh));
      const helpers = watcher
        .takeNotes()
        .filter((it) => it.startsWith('event 1') && isCounterChild(it));
      return helpers.map((it) => parentPath(it.split(' ')[2]!));
    });
  return { client, raised, write };
}

test('only a parent without a new child gets a helper, wherever the multis end', async (t) => {
  const { write } = await start(t);
  for (let maxBytes = 1400; maxBytes < 2600; maxBytes += 100) {
    const top = `/${maxBytes}`;
    const branches = [1, 2, 3, 4, 5].flatMap((at) => [
      parent(`${top}/${at}`),
      parent(`${top}/${at}/a`),
      ...leaves(`${top}/${at}/a`, at),
    ]);
    assert.deepEqual(
      await write([parent(top), ...branches, parent(`${top}/empty`)], { maxBytes }),
      [`${top}/empty`],
    );
  }
});

test('a long first child stays with its parent, unless both exceed a request', async (t) => {
  const { write } = await start(t);
  const changes = [
    parent('/a', 600_000),
    leaf('/a/x', 600_000),
    parent('/b'),
    leaf('/b/x', 600_000),
  ];
  assert.deepEqual(await write(changes), ['/a']);
});

test('an existing parent is raised with its first new child, also in a later multi', async (t) => {
  const { client, raised, write } = await start(t);
  for (const path of ['/a', '/a/b', '/a/b/c']) await client.create(path);
  const changes = [await raised('/a'), await raised('/a/b'), ...leaves('/a/b/c', 40), leaf('/a/z')];
  assert.deepEqual(await write(changes, { maxBytes: 1000 }), ['/a/b']);
});

test('a parent and a first child that a client has created meanwhile need no helper', async (t) => {
  const { client, raised, write } = await start(t);
  for (const path of ['/a', '/a/0']) await client.create(path);
  const onConflict = async ({ path }: NodeChange) => (path === '/a' ? raised(path) : null);
  assert.deepEqual(
    await write([parent('/a'), ...leaves('/a', 40)], { maxBytes: 600, onConflict }),
    [],
  );
});
