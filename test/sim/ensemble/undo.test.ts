import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareInt64 } from '../../../protocol/int64.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { HistoricalNode } from '../../../storage/history-types.ts';
import { usualOrFull } from '../../support/full-run.ts';
import type { ModelState } from '../../unit/history/files/history-model.ts';
import { forEachSeed } from '../runner.ts';
import { HistoryRun } from './history-run.ts';
import { refused, UndoRun, USER } from './undo-run.ts';

/** Makes about two writes a multi. */
const SMALL_PARTS = ['--max-bytes', '400'];

test('after undo --to, data and ACLs are those of then, also after interruptions', async () => {
  const total = { interruptions: 0, interim: 0 };
  let runCount = 0;
  await forEachSeed(usualOrFull(3, 12), async (seed) => {
    const run = new UndoRun(await HistoryRun.start(seed));
    await run.storedHistory.play(40);
    await run.drive((client) => run.fill(client));
    const then = run.state;
    await run.drive((client) => run.scramble(client));
    await run.storedHistory.play(40);
    const before = run.state;
    const line = ['undo', '/', '--to', zxidToString(then.zxid), '--yes'];
    const isWhole = ++runCount % 4 === 0;
    for (let attempt = 0; ; attempt++) {
      assert(attempt < 200, 'the undo does not end');
      const start = run.state.zxid;
      const writes = isWhole ? Number.POSITIVE_INFINITY : run.storedHistory.random.between(1, 2);
      const { exitCode, text } = await run.okapi(
        [...line, ...(isWhole ? [] : SMALL_PARTS)],
        writes,
      );
      if (/reaches back to .* name a later moment/.test(text)) return;
      if (exitCode !== 0) {
        assert.match(text, /is incomplete|since the plan|has children/);
        total.interruptions += 1;
        continue;
      }
      // The server deletes restored containers and TTL nodes again, and ends sessions.
      const later = run.storedHistory
        .model()
        .changes.filter((it) => compareInt64(it.zxid, start) > 0);
      if (later.every(({ cause }) => cause === 'client')) break;
    }
    assert.deepEqual(lasting(run.state, run.state, then), lasting(then, run.state, then));
    total.interim += assertProtected(run, before, then);
  });
  assert(total.interruptions > 10 && total.interim > 0, JSON.stringify(total));
});

test('the plain repetition of an interrupted undo restores the rest of a delete', () =>
  repeatUntilRestored((path) => [path]));

test('so does the repetition of --missing-since, which also replaces its interim ACLs', () =>
  repeatUntilRestored((_, zxid) => ['/p', '--missing-since', zxid]));

async function repeatUntilRestored(
  target: (path: string, zxid: string) => string[],
): Promise<void> {
  let interruptions = 0;
  await forEachSeed(usualOrFull(3, 12), async (seed) => {
    const run = new UndoRun(await HistoryRun.start(seed));
    await run.drive((client) => run.fill(client));
    await run.drive(async (client) => {
      for (let i = 0; i < 4; i++) await client.create('/p/n/q-', null, { mode: 2 }).catch(refused);
    });
    const then = run.state;
    const paths = then.nodes.map(({ path }) => path).filter((path) => path.startsWith('/p'));
    await run.drive(async (client) => {
      for (const path of paths.toReversed()) await client.delete(path);
    });
    const before = run.state;
    const line = [
      'undo',
      ...target(run.storedHistory.random.pick(paths), zxidToString(then.zxid)),
      '--yes',
      ...SMALL_PARTS,
    ];
    const isRestored = (): boolean =>
      JSON.stringify(lasting(run.state, then, then)) === JSON.stringify(lasting(then, then, then));
    for (let attempt = 0; !isRestored(); attempt++) {
      const count = run.state.nodes.length;
      const { text } = await run.okapi(line, 1);
      assert(attempt < 100 && run.state.nodes.length >= count, text);
      interruptions += 1;
    }
    assertProtected(run, before, then);
  });
  assert(interruptions > 10);
}

/** Returns the znodes of `state` that an undo to `then` controls, given the ephemerals of `now`. */
function lasting(state: ModelState, now: ModelState, then: ModelState): unknown[] {
  const isEphemeral = ({ lifetime }: HistoricalNode): boolean => lifetime.kind === 'ephemeral';
  const live = now.nodes.filter(isEphemeral).map(({ path }) => path);
  const existed = new Set(then.nodes.filter((it) => !isEphemeral(it)).map(({ path }) => path));
  const isControlled = ({ path }: HistoricalNode): boolean =>
    !live.some((it) => `${path}/`.startsWith(`${it}/`)) &&
    (existed.has(path) || !live.some((it) => it.startsWith(`${path}/`)));
  return state.nodes
    .filter((node) => !isEphemeral(node) && isControlled(node))
    .map(({ path, data, acl }) => ({ path, data: data?.toString() ?? null, acl }));
}

/**
 * Asserts that after `before` no value below /p had a reader that its own ACL did not have, besides
 * the user. Returns the number of interim ACLs seen.
 */
function assertProtected(run: UndoRun, before: ModelState, then: ModelState): number {
  const readers = ({ acl }: HistoricalNode): string[] =>
    acl.filter(({ perms, id }) => (perms & 17) !== 0 && id.id !== USER.id).map(({ id }) => id.id!);
  const states = run.storedHistory
    .model()
    .states.filter((it) => compareInt64(it.zxid, before.zxid) > 0);
  let interimCount = 0;
  for (const node of states.flatMap(({ nodes }) => nodes)) {
    if (!node.path.startsWith('/p')) continue;
    if (node.acl.some(({ perms }) => perms === 0)) interimCount += 1;
    const allowed = [...before.nodes, ...then.nodes]
      .filter(({ path, data }) => path === node.path && String(data) === String(node.data))
      .flatMap(readers);
    const others = readers(node).filter((it) => !allowed.includes(it));
    assert(allowed.includes('anyone') || others.length === 0, `${others} can read ${node.path}`);
  }
  return interimCount;
}
