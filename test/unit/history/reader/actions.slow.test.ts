import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findRow, rowChanges } from '../../../../history/reader/find-row.ts';
import type { History } from '../../../../history/reader/history.ts';
import {
  openHistoryRows,
  type RowsQuery,
  readPage,
} from '../../../../history/reader/history-rows.ts';
import type { FoundRow } from '../../../../history/reader/whole-rows.ts';
import { countOf } from '../../../../lib/text/repeats.ts';
import type { ApiChange } from '../../../../subtree/api/api-types.ts';
import { Random } from '../../../support/random.ts';
import { collect } from '../files/history-model.ts';
import { WrittenLog } from './written-log.ts';

const ALL = { path: '/', recursive: true };

async function rowsOf(history: History, query: RowsQuery = ALL): Promise<FoundRow[]> {
  return (await collect((await openHistoryRows(history, query)).pages)).flat() as FoundRow[];
}

async function pagedRows(history: History, query: RowsQuery, limit: number): Promise<FoundRow[]> {
  const rows: FoundRow[] = [];
  for (let before = {}; ;) {
    const page = await readPage(history, { ...query, ...before, limit });
    rows.push(...(page.rows as FoundRow[]));
    if (page.next === null) return rows;
    before = { before: page.next };
  }
}

async function zxidsOf(row: unknown): Promise<string[]> {
  const changes = (await collect(rowChanges(row as FoundRow))) as ApiChange[];
  assert.equal(changes.length, countOf(row as FoundRow));
  return [...new Set(changes.map(({ zxid }) => zxid))].reverse();
}

function textOf(row: FoundRow): string {
  const notes = `${row.whole ? ` of ${row.whole.path}` : ''}${row.action?.pauseMs ? ' paused' : ''}`;
  const retries = row.action?.retryCount ? ' retried' : '';
  return `${row.action?.kind ?? 'run'} ${row.path} ${countOf(row)}${notes}${retries}`;
}

const times = (count: number, line: (i: number) => string, separator = ', '): string =>
  Array.from({ length: count }, (_, i) => line(i)).join(separator);

for (const [title, script, expected] of [
  ['a retry is named', '1 -/a/b, 2 +/a/c, 1 notEmpty, 1 -/a/c, 1 -/a', 'delete /a 3 retried'],
  [
    'the first attempts of Curator are no retries',
    `${times(1001, (i) => `1 notEmpty, 1 -/a/${i}/x, 1 -/a/${i}`)}, 1 -/a`,
    'delete /a 2003',
  ],
  [
    'the delete of a child that was restored stays apart',
    `${times(4, (i) => `1 -/a/k${i}`)}, 2 ${times(4, (i) => `+/a/k${i}`, ' ')}, ${times(4, (i) => `1 -/a/k${i}`)}, pause, 1 -/a`,
    'delete /a 5 of /a paused, run /a 4',
  ],
  [
    'also before a first attempt of Curator',
    '1 -/a/b, 2 +/a/b, pause, 1 notEmpty, 1 -/a/b, 1 -/a',
    'delete /a 2 of /a, run /a/b 1',
  ],
  [
    'an undo can delete and create',
    `1 ${times(2000, (i) => `-/a/b/child${i}`, ' ')}, 1 -/a/b large/a/c -/a/d/x, 1 -/a/d/y -/a/d`,
    'copy /a 2005',
  ],
  ['a pause is named', '1 -/a/b, pause, 1 -/a', 'delete /a 2 paused'],
  [
    'two subtrees are two rows',
    '1 -/a/b/x, 1 -/a/b, pause, 1 -/a/c/x, 1 -/a/c',
    'delete /a/c 2, delete /a/b 2',
  ],
  [
    'also without a pause',
    '1 -/a/b/x, 1 -/a/b, 1 -/a/c/x, 1 -/a/c',
    'delete /a/c 2, delete /a/b 2',
  ],
  [
    'complete multis are commands',
    '1 -/a/b/x -/a/b, 1 -/a/c/x -/a/c, pause, 1 -/a/d -/a',
    'delete /a 2 of /a, delete /a/c 2, delete /a/b 2',
  ],
  [
    'a delete before a deleteall stays apart',
    '1 -/a/b, pause, 1 -/a/c -/a',
    'delete /a 2 of /a, run /a/b 1',
  ],
  [
    'a tree that was restored is deleted anew',
    '1 -/a/b, 1 -/a, 2 +/a +/a/b, 1 -/a/b, 1 -/a',
    'delete /a 2, delete /a 2',
  ],
  [
    'a delete before a new sibling stays apart',
    '1 -/a/b, pause, 2 +/a/c, 1 -/a/c, 1 -/a',
    'delete /a 2 of /a, run /a/b 1',
  ],
  [
    'a tree can be deleted at once',
    '1 +/a, 1 +/a/b, 1 +/a/c, 1 -/a/c, 1 -/a/b, 1 -/a',
    'delete /a 3, run /a 3',
  ],
  [
    'a delete can fail in its middle',
    '1 -/a/b/x, 1 -/a/b, 1 -/a/c/x, 2 +/a/c/y, 1 notEmpty',
    'delete /a 3',
  ],
  [
    'a delete can break off after a full multi',
    `1 ${times(2000, (i) => `-/a/b/child${i}`, ' ')}, pause, 1 ${times(2000, (i) => `-/a/c/child${i}`, ' ')}`,
    'delete /a 4000 paused',
  ],
  [
    'consumed items do not go with their queue',
    `${times(9, (i) => `2 +/q/n${i}, 1 -/q/n${i}`)}, 2 +/q/n9, pause, 1 -/q/n9, 1 -/q`,
    'delete /q 2 of /q, run /q 9',
  ],
  [
    'nor does the last item of an empty queue',
    `${times(9, (i) => `2 +/q/n${i}, 1 -/q/n${i}`)}, pause, 1 -/q`,
    'delete /q 1 of /q, run /q 9',
  ],
  [
    'nor do items before the first attempt of Curator',
    `2 +/q/n0, ${times(9, (i) => `2 +/q/n${i + 1}, 1 -/q/n${i}`)}, 1 notEmpty, 1 -/q/n9, 1 -/q`,
    'delete /q 2 of /q, run /q 9',
  ],
  [
    'nor does a backlog that went slowly',
    `${times(8, (i) => `1 -/q/n${i}, pause`)}, 1 -/q/n8, 1 -/q`,
    `delete /q 2 of /q, ${times(8, (i) => `run /q/n${7 - i} 1`)}`,
  ],
  [
    'different ACLs are different rows',
    '1 acl/a, 1 acl/a/b, 1 open/a, 1 open/a/b, 1 acl/c',
    'run /c 1, acl /a 2, acl /a 2',
  ],
  [
    'a repeated setAcl is another row',
    '1 acl/a/b, 1 acl/a, pause, 1 acl/a/b, 1 acl/a',
    'acl /a 2, acl /a 2',
  ],
  [
    'a new ACL is no part of a copy',
    '1 +/a large/a/b, 1 +/a/c +/a/d, 1 acl/a, 1 acl/a/b',
    'acl /a 2, copy /a 4',
  ],
  [
    'two copies are two rows',
    '1 +/a/b large/a/b/x, pause, 1 +/a/c large/a/c/x',
    'run /a/c 2, run /a/b 2',
  ],
  [
    'a copy and the delete of other names are no move',
    '1 +/b large/b/x, 1 -/a/y -/a',
    'delete /a 2, run /b 2',
  ],
  [
    'a retry after a lost connection names the whole',
    '1 -/a/k, 1 -/a/b/x, 1 -/a/b, pause, 2 +/a/b, 1 -/a/b, 1 -/a',
    'delete /a 2 of /a, delete /a/b 2, run /a/k 1',
  ],
  [
    'a delete that fails after leaves is two rows',
    '1 -/a/k1, 1 -/a/k2, 1 -/a/c/x, 1 -/a/c/y, 2 +/a/c/z, 1 notEmpty',
    'delete /a/c 2, run /a 2',
  ],
  [
    'an earlier setAcl does not cut a recursive one',
    '1 acl/a/b, 1 acl/a, pause, 1 acl/a/a, 1 acl/a/b, 1 acl/a/c',
    'acl /a 4 paused, run /a/b 1',
  ],
  [
    'an undo has the ACL of a znode that it fills',
    '1 acl/t, 1 =/t interim/t/q, 1 acl/t/q',
    'copy /t 4',
  ],
  [
    'a chain can be deleted at once',
    '1 +/a, 1 +/a/b, 1 +/a/b/c, 1 -/a/b/c, 1 -/a/b, 1 -/a',
    'delete /a 3, run /a 3',
  ],
  ['one multi can be a move', '1 +/p +/p/b +/p/b/x -/a/x -/a', 'move / 5'],
] as const) {
  test(title, async () => {
    const log = new WrittenLog();
    log.write(script);
    const rows = await rowsOf(log.history(), { ...ALL, session: '0x1' });
    assert.equal(rows.map(textOf).join(', '), expected);
    for (const row of rows) await zxidsOf(row);
  });
}

const TOP = '/app/t';
const TREE = [
  TOP,
  ...['a', 'b', 'c'].flatMap((it) => ['', '/k1', '/k2', '/k3'].map((key) => `${TOP}/${it}${key}`)),
];
const BY_LEVEL = TREE.toSorted((a, b) => a.length - b.length);
const COPY = TREE.map((path) => path.replace(TOP, '/app/new'));
const each = (op: string, paths: readonly string[]): string[] => paths.map((it) => `1 ${op}${it}`);
const batches = (op: string, paths: readonly string[]): string[] =>
  [0, 5, 10].map(
    (at) =>
      `1 ${paths
        .slice(at, at + 5)
        .map((it) => op + it)
        .join(' ')}`,
  );
const BELOW = each('-', TREE.slice(1).reverse());

/** The last transaction of each line belongs to the action, unless it is a refusal. */
const ACTIONS: Readonly<Record<string, readonly string[]>> = {
  'a delete by kazoo': [...BELOW, `1 -${TOP}`],
  'a delete by Curator with a retry': [
    '1 notEmpty',
    ...BELOW,
    `2 +${TOP}/a, 1 notEmpty`,
    `1 -${TOP}/a`,
    `1 -${TOP}`,
  ],
  'a delete that fails at its top': [...BELOW, `2 +${TOP}/late, 1 notEmpty`],
  'a delete by zkCli': batches('-', BY_LEVEL.toReversed()),
  'a delete by zkCli that fails': [
    ...batches('-', BY_LEVEL.toReversed()).slice(0, 2),
    `2 +${TOP}/late, 1 -${TOP}/a notEmpty`,
  ],
  'setAcl -R': each('acl', BY_LEVEL),
  'okapi acl -R': each('acl', [...TREE.slice(6), ...TREE.slice(0, 6)]),
  'a copy': [
    ...batches('large', COPY),
    '1 interim/app/new/d +/app/new/e',
    '1 open/app/new/a',
    '1 acl/app/new/d',
  ],
  'a move': [...batches('large', COPY), '1 open/app/new/a', ...batches('-', TREE.toReversed())],
};

for (const [name, lines] of Object.entries(ACTIONS)) {
  test(`${name} is one row, whatever happens between its transactions`, async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const random = new Random(seed);
      const log = new WrittenLog();
      log.write(`1 session, 2 +/app ${TREE.map((it) => `+${it}`).join(' ')}, pause`);
      const own: string[] = [];
      for (const [i, line] of lines.entries()) {
        const noises = [
          'pause',
          'leader',
          '1 =/app',
          `1 =${TOP}`,
          `1 =/app =${TOP}`,
          `1 +/app/x${i}`,
          `1 -/app/y${i}`,
          `1 +${TOP}/beat${i}, 1 -${TOP}/beat${i}`,
          `1 ephemeral${TOP}/lock, 1 -${TOP}/lock`,
          `3 +${TOP}/z, 3 -${TOP}/z`,
          times(9, () => '3 =/app'),
        ];
        for (let n = own.length > 0 ? random.below(4) : 0; n > 0; n--)
          log.write(random.pick(noises));
        const zxid = log.write(line);
        if (!line.endsWith('notEmpty')) own.push(zxid);
      }
      const history = log.history();
      const rows = await rowsOf(history);
      const row = rows.find((it) => it.lastZxid === own.at(-1))!;
      const message = `seed ${seed}: ${rows.filter((it) => it.action).map(textOf)}`;
      assert.deepEqual([await zxidsOf(row), row.whole], [own, undefined], message);
      assert.deepEqual(await pagedRows(history, ALL, random.between(3, 9)), rows, message);
      const path = name === 'a copy' ? '/app/new' : `${TOP}/b/k2`;
      const middle = random.pick(own.slice(0, -1));
      for (const query of [{ path }, { ...ALL, since: middle }, { ...ALL, until: middle }]) {
        const same = (await rowsOf(history, query)).filter((it) => own.includes(it.lastZxid));
        assert.deepEqual(
          same.map((it) => ({ ...it, next: row.next })),
          [row],
          message,
        );
      }
      const found = (await findRow(history, { path, recursive: false, zxid: middle }))
        .row as FoundRow;
      if (found.whole === undefined) assert.deepEqual(await zxidsOf(found), own, message);
      else
        assert(row.action!.pauseMs > 0 && Number(found.whole.to) === Number(own[0]) - 1, message);
      log.write(`pause, 1 -${TOP}/late, 1 -${TOP}, 1 acl/app, 1 -/app`);
      const later = await findRow(log.history(), { ...row.scope, zxid: row.lastZxid });
      assert.deepEqual(await zxidsOf(later.row), own, message);
    }
  });
}

test('a move names its source, also if ACLs follow', async () => {
  const log = new WrittenLog();
  log.write('1 +/b +/b/x -/a/x -/a, 1 open/b/x');
  assert.deepEqual((await rowsOf(log.history()))[0]?.move, { from: '/a', into: '/b' });
});

test('a run that a later delete divides keeps its changes, or names them', async () => {
  const later = async (script: string): Promise<FoundRow> => {
    const log = new WrittenLog();
    const zxid = log.write(script);
    log.write('pause, 1 -/app/a');
    return (await findRow(log.history(), { path: '/app', recursive: true, zxid })).row as FoundRow;
  };
  const whole = { path: '/app', to: '0x0', until: '0x2', deletedBy: '0x1' };
  assert.deepEqual((await later('1 -/app/a/1, 1 -/app/b/1')).whole, whole);
  assert.equal((await zxidsOf(await later('1 -/app/a/1, 1 -/app/b/1, 1 -/app/a/2'))).length, 3);
});

test('a delete is found in a block with very many parents', async () => {
  const log = new WrittenLog();
  log.write(`1 -/a/b, 2 ${times(2000, (i) => `+/p${i}/x`, ' ')}, 1 -/a`);
  assert.equal(
    textOf((await rowsOf(log.history({ blockBytes: 1 << 20 }), { path: '/a' }))[0]!),
    'delete /a 2',
  );
});

test('a later refusal does not add to a row that was shown', async () => {
  const log = new WrittenLog();
  const zxid = log.write('1 -/a/old, pause, 1 -/a/b/x, 1 -/a/b');
  log.write('2 +/a/new, pause, 1 notEmpty');
  const { row } = await findRow(log.history(), { path: '/a/b', recursive: true, zxid });
  assert.deepEqual(await zxidsOf(row), ['0x2', '0x3']);
});

test('more rows of other clients than may wait do not divide an action', async () => {
  const log = new WrittenLog();
  log.write(`1 -/a/b, 2 acl/x, ${times(10_100, () => '2 =/x')}, 1 -/a`);
  const rows = await rowsOf(log.history({ blockBytes: 1 << 16 }), {
    ...ALL,
    kinds: ['delete', 'acl'],
  });
  assert.deepEqual(rows.map(textOf), ['delete /a 2 paused', 'run /x 1']);
});

test('a member that lacks the beginning of an action asks one that has it', async () => {
  const log = new WrittenLog();
  log.write('1 -/a/b, 1 -/a/c, 1 -/a/d, 1 -/a');
  const others = async () => ({ sources: [log.history()], unreachable: [] });
  assert.deepEqual((await rowsOf({ ...log.history({ purged: 2 }), others })).map(textOf), [
    'delete /a 4',
  ]);
});

test('repetitions are folded up to the change of another session', async () => {
  const log = new WrittenLog();
  log.write(
    `${times(6, () => '1 =/a, 3 =/b')}, 2 =/a, ${times(7, () => '1 =/a')}, 2 =/c, 2 =/c, 2 -/c`,
  );
  const history = log.history();
  for (const limit of [1, 50]) {
    const rows = await pagedRows(history, { ...ALL, fold: true, kinds: ['set'] }, limit);
    const texts = rows.map(({ path, repeats }) => `${path} ${repeats?.count ?? 1}`);
    assert.equal(texts.join(', '), '/c 1, /c 1, /a 7, /a 1, /b 6, /a 6');
  }
});
