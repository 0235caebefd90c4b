import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_OTHERS } from '../../../../../../../history/reader/history.ts';
import { ErrorCode } from '../../../../../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../../../../protocol/permission.ts';
import type { ApiRequest } from '../../../../../../../server/ops/http/api/api-handler.ts';
import { runnerApi } from '../../../../../../../server/ops/http/api/history/runner-api.ts';
import { undoRoutes } from '../../../../../../../server/ops/http/api/undo/undo-routes.ts';
import { ApiError } from '../../../../../../../subtree/api/api-error.ts';
import { toApiNode } from '../../../../../../../subtree/api/api-json.ts';
import type { ApiUndoPlan } from '../../../../../../../subtree/api/undo-types.ts';
import { MemoryTree } from '../../../../../subtree/memory-tree.ts';

const AT = { zxid: '0x1', wallMs: 0 };
const REACH = { from: AT, changesFrom: AT, to: AT, gaps: [] };
const OLD = Buffer.alloc(300, 'o');

/** Returns a tree whose znodes have had other data. */
function changedTree(...paths: readonly string[]): MemoryTree {
  const tree = new MemoryTree();
  for (const path of paths) tree.put(path, { data: Buffer.from('new'), version: 1 });
  return tree;
}

/** Plans and executes the return of `path` to a moment at which these znodes had the old data. */
async function undo(
  tree: MemoryTree,
  path: string,
  oldPaths: readonly string[] = tree.paths,
): Promise<void> {
  const old = { data: OLD, acl: OPEN_ACL_UNSAFE, stat: tree.statOf('/') };
  const nodeAt = (it: string) =>
    toApiNode({ ...old, path: it, lifetime: { kind: 'persistent' } }, 'whole');
  const api = runnerApi(async function* (call) {
    if (call.route === 'changes') return;
    if (call.route === 'history') {
      yield Buffer.from(JSON.stringify({ rows: [], reach: REACH }));
      return;
    }
    assert(call.route === 'node' || call.route === 'export');
    const top = call.query.path;
    if (top !== '/' && !oldPaths.includes(top)) throw new ApiError('NO_NODE', 'it did not exist');
    const below = oldPaths.filter((it) => it.startsWith(top));
    const lines =
      call.route === 'node' ? [{ at: AT, reach: REACH, node: nodeAt(top) }] : below.map(nodeAt);
    for (const line of lines) yield Buffer.from(JSON.stringify(line));
  });
  const routes = undoRoutes({
    historyOf: async () => ({ name: 'zk1', api, isFiles: false, others: async () => NO_OTHERS }),
    treeOf: () => tree,
    clock: tree.request.clock,
  });
  const post = (name: string, body: object) =>
    routes[`POST ${name}`]!({
      caller: { address: '127.0.0.1' },
      signal: tree.request.signal,
      body,
    } as ApiRequest);
  const plan = await post('undo/plan', { path, to: AT.zxid });
  assert(plan.kind === 'json');
  const { fingerprint } = plan.value as ApiUndoPlan;
  const answer = await post('undo', { path, to: AT.zxid, fingerprint });
  assert(answer.kind === 'lines');
  let last: object | undefined;
  for await (const line of answer.lines) last = line;
  assert.equal((last as { kind: string }).kind, 'done');
}

/** Resolves with the code and the message of the failure. */
const failureOf = (undone: Promise<void>): Promise<string> =>
  undone.then(
    () => 'none',
    (error) => `${error.problem?.code} ${error.message}`,
  );

test('an undo whose first write is refused says why, and that nothing was changed', async () => {
  const cases: readonly [code: number, failure: RegExp][] = [
    [ErrorCode.BADVERSION, /^CONFLICT nothing was changed: \/a has changed since the plan; check/],
    [ErrorCode.NOAUTH, /^NO_AUTH nothing was changed: .* \/a with NOAUTH; .*Locked out/],
    [ErrorCode.QUOTAEXCEEDED, /^REFUSED nothing was changed: .* \/a: a quota .*; okapi quota/],
  ];
  for (const [code, failure] of cases) {
    const tree = changedTree('/a');
    tree.beforeWrite = () => code;
    assert.match(await failureOf(undo(tree, '/a')), failure);
  }
});

test('an undo whose reply is lost does not claim that nothing was changed', async () => {
  const tree = changedTree('/a');
  tree.beforeWrite = () => {
    throw new ApiError('OUTCOME_UNKNOWN', 'the reply is lost');
  };
  assert.match(
    await failureOf(undo(tree, '/a')),
    /^OUTCOME_UNKNOWN the undo is incomplete: the reply is lost/,
  );
});

test('an undo in steps keeps what a client writes meanwhile, and is incomplete', async () => {
  const tree = changedTree('/a', '/a/b');
  tree.maxRequestBytes = 500;
  const data = Buffer.from('later');
  tree.beforeWrite = () => {
    tree.put('/a/b', { data, version: 2 });
    return ErrorCode.OK;
  };
  assert.match(
    await failureOf(undo(tree, '/a')),
    /^CONFLICT the undo is incomplete: \/a\/b has changed since/,
  );
  assert.deepEqual([tree.nodes.get('/a')!.data, tree.nodes.get('/a/b')!.data], [OLD, data]);
});

test('an undo to a moment also restores the missing parents', async () => {
  const tree = new MemoryTree();
  await undo(tree, '/a/b', ['/a', '/a/b', '/a/other']);
  assert.deepEqual([tree.paths, tree.nodes.get('/a')!.data], [['/a', '/a/b'], OLD]);
});

test('an undo of a znode that has never existed is refused', async () => {
  assert.match(
    await failureOf(undo(new MemoryTree(), '/a')),
    /^NO_NODE .* it did not exist then, and does not exist now/,
  );
});
