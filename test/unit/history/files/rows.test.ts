import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_PAUSE_MS, ROW_CHANGES, rows as rowsOf } from '../../../../history/files/rows.ts';
import type { Change, ChangeOp, Gap, Row, RowCursor } from '../../../../storage/history-types.ts';
import { Random } from '../../../support/random.ts';
import { zxid } from '../../storage/txn-log-fixtures.ts';
import { collect } from './history-model.ts';

const VALUE = { data: null, version: 0, acl: [], lifetime: { kind: 'persistent' } } as const;

/** Parses transactions, oldest first: `<session> <op> <path>…`, `pause` or `gap`. */
function changesOf(lines: readonly string[]): (Change | Gap)[] {
  let wallMs = 0;
  const items = lines.flatMap((line, i): (Change | Gap)[] => {
    const point = { zxid: zxid(i + 1), wallMs };
    if (line === 'pause') wallMs += MAX_PAUSE_MS + 1;
    if (line === 'gap') {
      return [{ kind: 'gap', after: point, before: point, reason: 'missing', file: null }];
    }
    const [session, op, ...paths] = line.split(' ') as [string, ChangeOp, ...string[]];
    const values = {
      before: op === 'create' ? null : VALUE,
      after: op === 'delete' ? null : VALUE,
    };
    const common = { ...point, ...values, session: zxid(Number(session)), op, parentAcl: [] };
    return paths.map((path) => ({ kind: 'change', cause: 'client', path, ...common }));
  });
  return items.reverse();
}

const NO_ACTIONS = { of: async () => null };

function rows(changes: readonly (Change | Gap)[], cursor?: RowCursor): AsyncGenerator<Row | Gap> {
  return rowsOf({ changes: () => changes, actions: NO_ACTIONS }, cursor);
}

function textOf(row: Row | Gap): string {
  if (row.kind === 'gap') return 'gap';
  const count = Object.values(row.counts).reduce((a, b) => a + b);
  return `${row.firstZxid.lo}-${row.lastZxid.lo} ${row.path} ${count}`;
}

for (const [title, lines, expected] of [
  [
    'a run is one row, also with writes of others in between',
    '1 delete /a/b/c, 2 set /x, 1 delete /a/b /a/d, 2 set /x, 1 delete /a',
    '1-5 /a 4, 4-4 /x 1, 2-2 /x 1',
  ],
  ['a multi is one row', '1 set /a/b /c', '1-1 / 2'],
  ['sets are not folded', '1 set /a, 1 set /a', '2-2 /a 1, 1-1 /a 1'],
  ['a pause ends a run', '1 delete /a/b, pause, 1 delete /a', '3-3 /a 1, 1-1 /a/b 1'],
  ['a gap ends a run', '1 delete /a/b, gap, 1 delete /a', '3-3 /a 1, gap, 1-1 /a/b 1'],
  ['sessions have their own runs', '1 delete /a/b, 2 delete /a', '2-2 /a 1, 1-1 /a/b 1'],
  ['a run stays in one subtree', '1 create /a, 1 create /ab', '2-2 /ab 1, 1-1 /a 1'],
  [
    'another change of the session ends a run',
    '1 create /a, 1 set /a, 1 create /a/b, 1 delete /a/b',
    '4-4 /a/b 1, 3-3 /a/b 1, 2-2 /a 1, 1-1 /a 1',
  ],
] as const) {
  test(title, async () => {
    assert.equal(
      (await collect(rows(changesOf(lines.split(', '))))).map(textOf).join(', '),
      expected,
    );
  });
}

test('a long run keeps only its newest changes', async () => {
  const changes = changesOf(Array.from({ length: 214 }, (_, i) => `1 delete /app/${i}`));
  const [row] = (await collect(rows(changes))) as [Row];
  assert.equal(textOf(row), '1-214 /app 214');
  assert.deepEqual(row.changes, changes.slice(0, ROW_CHANGES));
});

test('the cursor of each row continues with the same rows, and a row is its range', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = new Random(seed);
    const op = (): string => random.pick(['delete', 'delete', 'delete', 'create', 'set']);
    const line = (): string => `${random.below(3)} ${op()} /${random.pick([...'aaab'])}/x`;
    const lines = Array.from({ length: 30 }, () => (random.chance(5) ? 'pause' : line()));
    const changes = changesOf(lines) as Change[];
    const all = (await collect(rows(changes))) as Row[];
    for (const [i, row] of all.entries()) {
      assert.deepEqual(await collect(rows(changes, row.next)), all.slice(i + 1), `seed ${seed}`);
      const own = changes.filter(
        ({ session, zxid: { lo } }) =>
          session.lo === row.session.lo && lo >= row.firstZxid.lo && lo <= row.lastZxid.lo,
      );
      assert.deepEqual(row.changes, own);
    }
  }
});

test('rows with too much data do not wait behind an unfinished run, but are read again', async () => {
  // Each run of session 2 has 19 MiB, and its newest change has none.
  const group = [...Array(19).fill('2 create /b/large'), '2 create /b/small', '2 set /b'];
  const lines = Array.from({ length: 10 }, () => [...group, '1 delete /a/x']).flat();
  const after = { ...VALUE, data: Buffer.alloc(1 << 20) };
  const all = (changesOf(lines) as Change[]).map((it) =>
    it.path === '/b/large' ? { ...it, after } : it,
  );
  let passCount = 0;
  const changes = (): Change[] => {
    passCount += 1;
    return all;
  };
  const found = await collect(rowsOf({ changes, actions: NO_ACTIONS }));
  assert.deepEqual(found.map(textOf), (await collect(rows(changesOf(lines)))).map(textOf));
  assert.equal(passCount, 2);
});
