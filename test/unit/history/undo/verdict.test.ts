import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Goal, GoalValue } from '../../../../history/undo/goals.ts';
import { judge } from '../../../../history/undo/verdict.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import type { ACL, Stat } from '../../../../protocol/generated/data.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { NO_COUNTERS } from '../../../../subtree/tree/counters.ts';
import type { PresentNode } from '../../../../subtree/tree/present-nodes.ts';
import { interimAcl } from '../../../../subtree/write/interim-acl.ts';
import { opsOf } from '../../../../subtree/write/node-change.ts';

const SINCE = int64FromNumber(10);
const LATER = int64FromNumber(11);
const BOB: readonly ACL[] = [{ perms: 31, id: { scheme: 'digest', id: 'bob:hash' } }];
const MASKED = { acl: [{ perms: 31, id: { scheme: 'digest', id: 'bob:x' } }], isMasked: true };
const CONTAINER = { lifetime: { kind: 'container' } } as const;
const EPHEMERAL = { lifetime: { kind: 'ephemeral', session: LATER } } as const;

function value(text: string | null, other: Partial<GoalValue> = {}): GoalValue {
  const data = text === null ? null : Buffer.from(text);
  return { data, acl: OPEN_ACL_UNSAFE, lifetime: { kind: 'persistent' }, ...other };
}

function node(text: string, stat: Partial<Stat> = {}, acl = OPEN_ACL_UNSAFE): PresentNode {
  const ids = {
    czxid: SINCE,
    mzxid: SINCE,
    mtime: SINCE,
    pzxid: SINCE,
    dataLength: text.length,
    ephemeralOwner: int64FromNumber(0),
  };
  const counts = { version: 0, cversion: 0, aversion: 0, numChildren: 0 };
  return { data: Buffer.from(text), acl, stat: { ...ids, ...counts, ...stat } as Stat };
}

const NEW = node('1', { czxid: LATER });
const UNREADABLE: PresentNode = { ...node(''), data: 'unknown' };
const INTERIM: PresentNode = {
  ...UNREADABLE,
  acl: interimAcl({ from: BOB, to: BOB }, BOB[0]!, 'marked'),
};
const NO_DATA = value('', { data: 'unknown' });
const NO_ACL = value('1', { acl: 'unknown' });

type Case = [string, Goal['wanted'], Goal['left'], PresentNode | 'denied' | null, string];

const CASES: readonly Case[] = [
  ['a change', value('1'), value('2'), node('2'), 'change'],
  ['a change that is taken back', value('1'), value('2'), node('1'), ''],
  ['null data after empty data', value(null), 'any', node(''), 'change'],
  ['a later change', value('1'), value('2'), node('3'), 'changedLater'],
  ['a later ACL', value('1', { acl: [] }), value('1'), node('1', {}, BOB), 'changedLater'],
  ['a later delete', value('1'), value('2'), null, 'deletedLater'],
  ['a later create', value('1'), null, node('2', { czxid: LATER }), 'kept'],
  ['an empty later create', value('1'), null, node('', { czxid: LATER }), 'change,filled'],
  ['a later create that was emptied', value('1'), null, node('', { version: 1 }), 'kept'],
  ['an equal later create', value('1'), null, NEW, 'same'],
  ['a later create with a chosen ACL', value('1'), null, node('', { aversion: 1 }, BOB), 'kept'],
  ['a later container', value('1'), null, { ...NEW, ...CONTAINER }, 'create,filled'],
  [
    'a later container with a child',
    value('1'),
    null,
    { ...node('1', { numChildren: 1 }), ...CONTAINER },
    'otherKind,same',
  ],
  [
    'a hidden later write',
    value('1'),
    null,
    { ...INTERIM, stat: node('2', { mzxid: LATER }).stat },
    'change,kept',
  ],
  ['a heartbeat', value('1'), 'any', node('2', { version: 5, mzxid: LATER }), 'change,heartbeat'],
  ['a heartbeat after a row', value('1'), value('2'), node('3', { version: 5 }), 'changedLater'],
  ['a create with a later change', null, value('1'), node('2'), 'changedLater'],
  ['an unknown old value', value('', { data: 'unknown' }), value('2'), node('2'), 'unknownValue'],
  ['an unknown old ACL', value('1', { acl: 'unknown' }), null, null, 'unknownValue'],
  ['a masked ACL', value('1', MASKED), null, null, 'maskedAcl'],
  [
    'a masked ACL that is unchanged',
    value('1', { ...MASKED, aversion: 0 }),
    'any',
    node('2', {}, MASKED.acl),
    'change',
  ],
  ['an unreadable znode', null, 'any', 'denied', 'hidden'],
  ['a past ephemeral', value('1', EPHEMERAL), null, null, 'wasEphemeral'],
  ['a present ephemeral', value('1'), 'any', node('2', { ephemeralOwner: LATER }), 'isEphemeral'],
  ['a create that is taken back', null, value('1'), null, ''],
  ['a past ephemeral that is replaced', value('1', EPHEMERAL), 'any', NEW, 'delete,wasEphemeral'],
  ['a past ephemeral with a later create', value('1', EPHEMERAL), null, NEW, 'wasEphemeral'],
  ['a create with unreadable data', null, 'any', UNREADABLE, 'hidden'],
  ['a change with unreadable data', value('1'), 'any', UNREADABLE, 'hidden'],
  ['unreadable data of an interrupted undo', value('1'), value('2'), INTERIM, 'change'],
  ['a create with unknown data', null, NO_DATA, node('1'), 'unknownValue'],
  ['a create with an unknown ACL', null, NO_ACL, node('1'), 'unknownValue'],
  ['a change to unknown data', value('1'), NO_DATA, node('2'), 'unknownValue'],
  ['a change from an unknown ACL', NO_ACL, 'any', node('1'), 'unknownValue'],
  ['a change to an unknown ACL', value('1'), NO_ACL, node('1', {}, BOB), 'unknownValue'],
  ['a later create with another ACL', value('1', { acl: BOB }), null, NEW, 'change,filled'],
];

function verdictOf(goal: Partial<Goal>, now: Case[3], overwrites = false) {
  const rest = { path: '/a', wanted: null, left: null, hasData: true, hasAcl: true };
  const counters = { counters: NO_COUNTERS, knowsCounters: true, isDeletedAgain: false };
  return judge({ ...rest, ...counters, ...goal }, now ?? 'missing', {
    sinceZxid: SINCE,
    overwrites,
    nowMs: 0,
  });
}

test('a znode returns only if its old value is known, and no later change is lost', () => {
  for (const [name, wanted, left, now, expected] of CASES) {
    const { change, obstacle, limit, live } = verdictOf({ wanted, left }, now);
    assert.equal([change?.kind, obstacle, limit, live].filter(Boolean).join(), expected, name);
  }
});

test('an old value is not written into a znode that has got more readers', () => {
  const [wanted, left] = [value('secret', { acl: BOB }), value('2', { acl: BOB })];
  assert.deepEqual(verdictOf({ wanted, left, hasAcl: false }, node('2')), {
    obstacle: 'changedLater',
  });
});

test('a newer value stays unless it is to be overwritten, and never has the old version', () => {
  const goal = { wanted: value('old'), counters: { sequence: 9, version: 4, aversion: 0 } };
  const change = { kind: 'change', path: '/a', present: NEW, counters: goal.counters };
  assert.deepEqual(verdictOf(goal, NEW).change, {
    ...change,
    counters: { ...goal.counters, version: 5 },
  });
  assert.deepEqual(verdictOf(goal, NEW, true).change, { ...change, data: Buffer.from('old') });
});

test('an equal znode of a rebuilt ensemble, whose zxids are lower, gets its counters', () => {
  const counters = { ...NO_COUNTERS, sequence: 9 };
  const { change } = verdictOf({ wanted: value('1'), left: 'any', counters }, node('1'));
  assert.deepEqual(change, { kind: 'change', path: '/a', present: node('1'), counters });
});

test('a znode that is gone does not prevent the return of the ACLs of others', () => {
  assert.deepEqual(
    verdictOf({ wanted: value('1'), left: value('1', { acl: BOB }), hasData: false }, null),
    { limit: 'gone' },
  );
});

test('the znodes of the server are never changed', () => {
  const limits = ['/zookeeper', '/zookeeper/quota', '/zookeepers'].map(
    (path) => verdictOf({ path, left: 'any' }, NEW).limit,
  );
  assert.deepEqual(limits, ['system', 'system', undefined]);
});

test('a znode with a time to live is created with it again', () => {
  const wanted = value('1', { lifetime: { kind: 'ttl', ttlMs: 5000 } });
  const [write] = opsOf(verdictOf({ wanted }, null).change!);
  assert(write?.kind === 'create');
  assert.deepEqual([write.mode, write.ttlMs], [CreateMode.PERSISTENT_WITH_TTL, 5000]);
});
