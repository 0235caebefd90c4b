import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_TIME } from '../../../../cli/output/io/system-time.ts';
import { AuthorFinder } from '../../../../history/reader/author-finder.ts';
import type { History, HistorySource } from '../../../../history/reader/history.ts';
import { openHistoryRows, readPage } from '../../../../history/reader/history-rows.ts';
import { planToMoment, type UndoPorts } from '../../../../history/undo/undo-goals.ts';
import { planRow } from '../../../../history/undo/undo-row.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import type { ApiGap, ApiRow, HistoryApi } from '../../../../subtree/api/api-types.ts';

const hex = (zxid: number): string => `0x${zxid.toString(16)}`;
const point = (zxid: number) => ({ zxid: hex(zxid), wallMs: zxid });

function rowAt(zxid: number): ApiRow {
  const range = { firstZxid: hex(zxid), lastZxid: hex(zxid), firstWallMs: zxid, lastWallMs: zxid };
  const counts = { create: 0, set: 1, acl: 0, delete: 0 };
  const what = {
    path: '/a',
    counts,
    isEphemeral: false,
    changes: [],
    action: null,
    next: `${hex(zxid)},0x1@${hex(zxid)}`,
  };
  return { kind: 'row', ...range, session: '0x1', cause: 'client', ...what };
}

/** A member whose logs have these of the transactions 1 to 6, each a change of /a. */
function member(name: string, zxids: readonly number[]): HistorySource {
  const gaps = zxids.slice(1).flatMap((zxid, i): ApiGap[] => {
    const ends = { after: point(zxids[i]!), before: point(zxid) };
    return zxid === zxids[i]! + 1 ? [] : [{ kind: 'gap', ...ends, reason: 'missing', file: null }];
  });
  const first = zxids[0] ?? 7;
  const reach = { from: point(first - 1), changesFrom: point(first), to: point(6), gaps };
  const api: Partial<HistoryApi> = {
    history: async ({ since = '0', before = '9', limit }) => {
      const rows: (ApiRow | ApiGap)[] = [];
      for (const zxid of zxids.toReversed().filter((it) => it < Number(before))) {
        rows.push(...gaps.filter((it) => it.after.zxid === hex(zxid)));
        if (zxid <= (since.includes('T') ? Date.parse(since) : Number(since))) break;
        if (rows.push(rowAt(zxid)) >= limit!)
          return { rows, next: hex(zxid), endedBy: 'limit', reach };
      }
      return { rows, next: null, endedBy: 'end', reach };
    },
    node: async ({ at }) => ({ at: point(Number(at)), reach, node: null as never }),
    authors: async (txns) => ({
      authors: txns.map(({ zxid }) =>
        zxids.includes(Number(zxid)) ? { address: name, port: 1, users: [] } : null,
      ),
    }),
  };
  return { name, api: api as HistoryApi };
}

function historyOf(first: readonly number[], ...others: readonly number[][]): History {
  const sources = others.map((zxids, i) => member(`other${i}`, zxids));
  const answer = { sources, unreachable: ['down:2181'] };
  return { ...member('first', first), isFiles: false, others: async () => answer };
}

test('a gap is filled from other members, and named if none has its transactions', async () => {
  for (const [history, expected] of [
    [historyOf([1, 2, 5, 6], [1, 2, 3, 4, 5, 6]), '6 5 4 3 2 1'],
    [historyOf([1, 6], [1, 2, 3, 6], [3, 4, 5, 6]), '6 5 4 3 2 1'],
    [historyOf([1, 2, 5, 6], [4, 5, 6]), '6 5 gap 2 1'],
    [historyOf([1, 2, 5, 6], [1, 2, 3, 5, 6]), '6 5 gap 3 2 1'],
    [historyOf([], [5, 6]), '6 5'],
    [historyOf([5, 6], [4, 5, 6], [2, 3, 4, 5, 6]), '6 5 4 3 2'],
  ] as const) {
    const rows = [];
    for await (const page of (await openHistoryRows(history, { path: '/a' })).pages)
      rows.push(...page);
    assert.equal(rows.map((it) => (it.kind === 'gap' ? 'gap' : it.lastWallMs)).join(' '), expected);
  }
});

test('an undo does not cross a gap', async () => {
  const ports: UndoPorts = {
    history: historyOf([1, 2, 6]),
    tree: null as never,
    time: SYSTEM_TIME,
    pathText: String,
    openFile: null,
    overwrites: false,
  };
  await assert.rejects(planToMoment('/a', '0x1', ports), /cannot undo across a gap.*0x2.*0x6/);
  const row = { path: '/a', isRecursive: false, zxid: '0x4' };
  await assert.rejects(planRow(row, ports), /cannot undo across a gap/);
});

test('authors are found on other members, and a member that was not asked is named', async () => {
  const finder = new AuthorFinder(historyOf([1], [2]));
  const rows = [1, 2, 3].map(rowAt);
  const found = await finder.find(rows.slice(0, 2));
  assert.deepEqual(
    [...found.values()].map(({ address }) => address),
    ['first', 'other0'],
  );
  assert.equal(finder.note, null);
  assert.equal((await finder.find(rows.slice(2))).size, 0);
  assert.match(String(finder.note), /Could not query down:2181/);
});

/** Reads one page, and returns its rows as numbers. */
async function pageOf(history: History, query: { since?: string; limit: number }): Promise<string> {
  const { rows } = await readPage(history, { path: '/a', ...query });
  return rows.map((it) => (it.kind === 'gap' ? 'gap' : it.lastWallMs)).join(' ');
}

test('a gap is filled back to the time of since, in whichever zone that is written', async () => {
  const history = historyOf([1, 2, 6], [1, 2, 3, 4, 5, 6]);
  for (const [since, expected] of [
    ['1970-01-01T00:00:00.003Z', '6 5 4'],
    ['1970-01-01T01:00:00.001+01:00', '6 5 4 3 2'],
    ['1970-01-01T00:00Z', '6 5 4 3 2 1'],
  ] as const) {
    assert.equal(await pageOf(history, { since, limit: 100 }), expected, since);
  }
});

test('a member that refuses, or whose log ends before the gap, does not fill it', async () => {
  const history = historyOf([1, 2, 6]);
  const { api } = member('other', [1, 2, 3]);
  const histories: readonly HistoryApi['history'][] = [
    () => Promise.reject(new ApiError('BUSY', 'busy')),
    async (query) => {
      const page = await api.history(query);
      return { ...page, reach: { ...page.reach, to: point(3) } };
    },
  ];
  const sources = histories.map((history) => ({ name: 'other', api: { ...api, history } }));
  const others = async () => ({ sources, unreachable: [] });
  assert.equal(await pageOf({ ...history, others }, { limit: 100 }), '6 gap 2 1');
});

test('a page ends within a gap whose rows exceed the limit, and says where to go on', async () => {
  const history = historyOf([1, 6], [1, 2, 3, 4, 5, 6]);
  const { rows, next } = await readPage(history, { path: '/a', limit: 2 });
  assert.deepEqual([rows.length, next], [2, '0x5,0x1@0x5']);
});

test('a member that may have older rows, and cannot be asked, is named', async () => {
  for (const [zxids, since, expected] of [
    [[5, 6], '0x1', ['down:2181']],
    [[5, 6], '0x5', []],
    [[1, 2, 3, 4, 5, 6], '0x1', []],
  ] as const) {
    const { unread } = await readPage(historyOf(zxids), { path: '/a', since, limit: 9 });
    assert.deepEqual(unread, expected);
  }
});

test('members that refuse to tell authors are named', async () => {
  const api = {
    ...member('', []).api,
    authors: () => Promise.reject(new ApiError('BUSY', 'busy')),
  };
  const others = async () => ({ sources: [{ name: 'zk2', api }], unreachable: [] });
  const finder = new AuthorFinder({ name: 'zk1', api, isFiles: false, others });
  assert.equal((await finder.find([rowAt(1)])).size, 0);
  assert.deepEqual(finder.unasked, ['zk1', 'zk2']);
});
