import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import type { ACL, Stat } from '../../../../protocol/generated/data.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import type { PresentNode } from '../../../../znodes/tree/present-nodes.ts';
import { type Goal, type GoalValue, planUndo } from '../../../../znodes/undo/undo-plan.ts';
import { interimAcl } from '../../../../znodes/write/interim-acl.ts';
import type { NodeChange } from '../../../../znodes/write/node-change.ts';
import { opsOf } from '../../../../znodes/write/node-change.ts';

const SINCE = int64FromNumber(10);
const LATER = int64FromNumber(11);
const BOB: readonly ACL[] = [{ perms: 31, id: { scheme: 'digest', id: 'bob:hash' } }];
const MASKED = { acl: [{ perms: 31, id: { scheme: 'digest', id: 'bob:x' } }], isMasked: true };
const EPHEMERAL = { lifetime: { kind: 'ephemeral', session: LATER } } as const;

function value(text: string | null, other: Partial<GoalValue> = {}): GoalValue {
  const data = text === null ? null : Buffer.from(text);
  return { data, acl: OPEN_ACL_UNSAFE, lifetime: { kind: 'persistent' }, ...other };
}

function node(text: string, stat: Partial<Stat> = {}, acl = OPEN_ACL_UNSAFE): PresentNode {
  const ids = { czxid: SINCE, mzxid: SINCE, ephemeralOwner: int64FromNumber(0) };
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

type Case = [string, Goal['wanted'], Goal['left'], PresentNode | 'hidden' | null, string];

const CASES: readonly Case[] = [
  ['a change', value('1'), value('2'), node('2'), 'change'],
  ['a change that is taken back', value('1'), value('2'), node('1'), ''],
  ['null data after empty data', value(null), 'any', node(''), 'change'],
  ['a later change', value('1'), value('2'), node('3'), 'changedLater'],
  ['a later ACL', value('1', { acl: [] }), value('1'), node('1', {}, BOB), 'changedLater'],
  ['a later delete', value('1'), value('2'), null, 'deletedLater'],
  ['a later create', value('1'), null, node('2', { czxid: LATER }), 'createdLater'],
  ['a create with a later change', null, value('1'), node('2'), 'changedLater'],
  ['a create with a later child', null, value('1'), node('1', { numChildren: 1 }), 'hasChildren'],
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
  ['an unreadable znode', null, 'any', 'hidden', 'hidden'],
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
  ['a later create with another ACL', value('1', { acl: BOB }), null, NEW, 'createdLater'],
];

test('a znode returns only if its old value is known, and no later change is lost', () => {
  for (const [name, wanted, left, now, expected] of CASES) {
    const present = new Map<string, PresentNode | 'hidden'>([['/', node('')]]);
    if (now !== null) present.set('/a', now);
    const goal = { path: '/a', wanted, left, hasData: true, hasAcl: true };
    const { actions, obstacles, limits } = planUndo([goal], present, SINCE);
    const reasons = [...obstacles, ...limits].map(({ reason }) => reason);
    assert.equal([...actions.map(({ kind }) => kind), ...reasons].join(), expected, name);
  }
});

test('an old value is not written into a znode that has got more readers', () => {
  const [wanted, left] = [value('secret', { acl: BOB }), value('2', { acl: BOB })];
  const goal = { path: '/a', wanted, left, hasData: true, hasAcl: false };
  const { obstacles } = planUndo([goal], new Map([['/a', node('2')]]), SINCE);
  assert.deepEqual(obstacles, [{ path: '/a', reason: 'changedLater' }]);
});

test('the counter of a restored parent is advanced, or the plan warns', () => {
  const planOf = (name: string) => {
    const rest = { wanted: value(''), left: null, hasData: true, hasAcl: true };
    const goals = ['/q', `/q/${name}`].map((path) => ({ path, ...rest }));
    return planUndo(goals, new Map([['/', node('')]]), SINCE);
  };
  assert.deepEqual([...planOf('n-0000000007').counters], [['/q', 7]]);
  assert.deepEqual(planOf('n-0000100000').limits, [{ path: '/q', reason: 'counterBehind' }]);
  assert.equal(planOf('1767225600').counters.size + planOf('1767225600').limits.length, 0);
});

test('the znodes of the server are never changed', () => {
  const rest = { wanted: null, left: 'any', hasData: true, hasAcl: true } as const;
  const paths = ['/zookeeper', '/zookeeper/quota', '/zookeepers'];
  const goals = paths.map((path) => ({ path, ...rest }));
  const { actions, limits } = planUndo(goals, new Map(paths.map((path) => [path, NEW])), SINCE);
  assert.deepEqual(actions, [{ kind: 'delete', path: '/zookeepers', present: NEW }]);
  assert.deepEqual(
    limits,
    paths.slice(0, 2).map((path) => ({ path, reason: 'system' })),
  );
});

test('a znode with a time to live is created with it again', () => {
  const wanted = value('1', { lifetime: { kind: 'ttl', ttlMs: 5000 } });
  const goal = { path: '/a', wanted, left: null, hasData: true, hasAcl: true };
  const plan = planUndo([goal], new Map([['/', node('')]]), SINCE);
  const [write] = opsOf(plan.actions[0] as NodeChange);
  assert(write?.kind === 'create');
  assert.deepEqual([write.mode, write.ttlMs], [CreateMode.PERSISTENT_WITH_TTL, 5000]);
});
