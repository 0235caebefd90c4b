/** The routes `rows`, `activity`, `undo/plan` and `undo` on three real servers. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { CreateMode, digestId, type OkapiClient } from '../../../client/index.ts';
import type { ApiActivity } from '../../../subtree/api/api-types.ts';
import type { ApiAuthoredRow, ApiRows, ApiUndoPlan } from '../../../subtree/api/undo-types.ts';
import { until } from '../../support/until.ts';
import { type ConsoleServers, OPEN_TO_ANN, startServers, TOKEN } from './servers.ts';

const ANN = 'digest ann:secret';
const ANN_ID = { scheme: 'digest', id: digestId('ann', 'secret') };
const WORLD = { scheme: 'world', id: 'anyone' };

let servers: ConsoleServers;
let ann: OkapiClient;

before(async () => {
  servers = await startServers();
  ann = await servers.connect('ann:secret', 2, OPEN_TO_ANN);
  await ann.setACL('/', OPEN_TO_ANN);
});
after(() => servers.stop());

type Reply<T> = { readonly status: number; readonly first: T; readonly lines: readonly T[] };

async function call<T = { kind: string; code: string; message: string; remedy: string }>(
  route: string,
  { body, as = ANN, sid }: { body?: unknown; as?: string; sid?: number } = {},
): Promise<Reply<T>> {
  // The clients write through other members.
  await servers.sync(sid);
  const reply = await fetch(new URL(`../api/v1/${route}`, servers.url('', sid)), {
    headers: {
      'content-type': 'application/json',
      'okapi-request': '1',
      ...(as && { authorization: as }),
    },
    ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
  });
  const texts = (await reply.text()).split('\n').filter((line) => line !== '');
  const lines = texts.map((line): T => JSON.parse(line));
  return { status: reply.status, first: lines[0]!, lines };
}

async function rows(query: string, as = ANN): Promise<ApiRows & { rows: ApiAuthoredRow[] }> {
  const { status, first } = await call<never>(`rows?${query}`, { as });
  assert.equal(status, 200, JSON.stringify(first));
  return first;
}

async function planLastRow(path: string, as = ANN): Promise<ApiUndoPlan> {
  const { scope, lastZxid } = (await rows(`path=${path}&recursive`, as)).rows[0] as ApiAuthoredRow;
  return (await call<ApiUndoPlan>('undo/plan', { body: { ...scope, row: lastZxid }, as })).first;
}

function undo(
  { target, fingerprint }: ApiUndoPlan,
  as = ANN,
  more = {},
): ReturnType<typeof call<{ kind: string; code: string; message: string }>> {
  return call('undo', { body: { ...target, fingerprint, ...more }, as });
}

async function textOf(path: string): Promise<string> {
  await ann.sync(path);
  return String((await ann.getData(path)).data);
}

test('rows are filtered by ephemerals, session and end, and activity counts the same', async () => {
  const locker = await servers.connect(undefined, undefined, OPEN_TO_ANN);
  const bob = await servers.connect('bob:secret', 3);
  await ann.multi(['/busy', '/busy/config'].map((path) => ({ kind: 'create', path })));
  await bob.delete('/busy/config');
  for (let i = 0; i < 30; i++) {
    await locker.delete(
      await locker.create('/busy/lock-', '', { mode: CreateMode.EPHEMERAL_SEQUENTIAL }),
    );
  }
  const quiet = await rows('path=/busy&recursive&ephemerals=false&limit=1');
  const deleted = quiet.rows[0] as ApiAuthoredRow;
  assert.deepEqual([deleted.path, deleted.counts.delete, quiet.folded], ['/busy/config', 1, 60]);
  const older = await rows(`path=/busy&recursive&ephemerals=false&before=${quiet.next}`);
  assert.deepEqual([older.rows.length, older.next], [1, null]);
  assert.deepEqual((await rows(`path=/busy&recursive&session=${deleted.session}`)).rows, [deleted]);
  assert.equal((await rows(`path=/busy&recursive&until=${deleted.lastZxid}`)).rows.length, 2);
  assert.equal((await rows('path=/busy&recursive&until=2001-01-01T00:00Z')).rows.length, 0);
  assert.equal((await rows('path=/busy&until=1h30m')).rows.length, 0);
  assert.equal((await rows('path=/busy&since=1h30m')).rows.length, 1);
  for (const [filter, expected] of [
    ['', [63, 31]],
    ['&ephemerals=false', [3, 1]],
    [`&session=${deleted.session}`, [1, 1]],
  ] as const) {
    const { intervals } = (await call<ApiActivity>(`activity?path=/busy&recursive${filter}`)).first;
    const sums = (['changes', 'deletes'] as const).map((name) =>
      intervals.reduce((sum, it) => sum + it[name], 0),
    );
    assert.deepEqual(sums, expected);
  }
});

test('an administrator gets the author of a write on any member, and nobody else does', async () => {
  await ann.create('/who', '');
  // A member waits only briefly for another one, whose first query has to start a thread.
  for (const sid of [1, 2, 3]) await call('history?path=/who', { sid });
  for (const sid of [2, 1, 3]) {
    const { first } = await call<ApiRows>('rows?path=/who', { as: `Bearer ${TOKEN}`, sid });
    const { author } = first.rows[0] as ApiAuthoredRow;
    assert.deepEqual(author?.users, [{ scheme: 'digest', name: 'ann', isClaim: true }]);
    assert.deepEqual([typeof author.port, first.authorsRemedy], ['number', null]);
  }
  for (const [author, count] of [
    ['ann', 1],
    ['digest:ann', 1],
    ['127.0.0.1', 1],
    ['bob', 0],
  ]) {
    assert.equal((await rows(`path=/who&author=${author}`, `Bearer ${TOKEN}`)).rows.length, count);
    assert.equal((await call(`rows?path=/who&author=${author}`, { as: ANN })).status, 403);
  }
  const hidden = await rows('path=/who');
  assert.equal((hidden.rows[0] as ApiAuthoredRow).author, null);
  assert.match(String(hidden.authorsRemedy), /administrator/);
});

test('a subtree above the limit of a request returns in steps, with its ACLs', async () => {
  const data = Buffer.alloc(600_000, 0xfe);
  const sealed = [{ perms: 17, id: ANN_ID }];
  await ann.create('/large', null);
  for (const name of ['a', 'b']) await ann.create(`/large/${name}`, data);
  await ann.setACL('/large', sealed);
  const to = (await rows('path=/large')).reach.to.zxid;
  await ann.setACL('/large', [{ perms: 31, id: ANN_ID }]);
  for (const path of ['/large/a', '/large/b', '/large']) await ann.delete(path);
  const body = { path: '/large', to };
  const stranger = (await call<ApiUndoPlan>('undo/plan', { body, as: 'digest eve:x' })).first;
  assert.doesNotMatch(JSON.stringify(stranger), /large\/a|ann:/);
  const plan = (await call<ApiUndoPlan>('undo/plan', { body, as: ANN })).first;
  assert.deepEqual([plan.counts.create, plan.steps, plan.isAtomic], [3, 3, false]);
  const kinds = (await undo(plan)).lines.map(({ kind }) => kind);
  assert.deepEqual(kinds, ['progress', 'progress', 'progress', 'done', 'end']);
  await ann.sync('/');
  assert.deepEqual((await ann.getACL('/large')).acl, sealed);
  assert.equal((await ann.getData('/large')).data, null);
  assert.ok(data.equals((await ann.getData('/large/b')).data!));
  assert.equal((await undo(plan)).status, 409);
  assert.equal((await call<ApiUndoPlan>('undo/plan', { body, as: ANN })).first.steps, 0);
});

test('a plan is not executed after a change, even by one that leaves the same value', async () => {
  await ann.create('/raced', 'old');
  await ann.setData('/raced', 'new');
  const plan = await planLastRow('/raced');
  await ann.setData('/raced', 'new');
  assert.equal((await undo(plan)).first.code, 'CONFLICT');
  assert.equal(await textOf('/raced'), 'new');
});

test('a conflict stops an undo unless it is partial', async () => {
  await ann.create('/part', '');
  for (const name of ['a', 'b']) await ann.create(`/part/${name}`, 'old');
  await ann.multi(['/part/a', '/part/b'].map((path) => ({ kind: 'setData', path, data: 'bad' })));
  const { target } = await planLastRow('/part');
  await ann.setData('/part/a', 'other');
  const plan = (await call<ApiUndoPlan>('undo/plan', { body: target })).first;
  assert.deepEqual(
    plan.conflicts.map(({ reason, paths }) => [reason, paths]),
    [['changedLater', ['/part/a']]],
  );
  assert.equal((await undo(plan)).status, 409);
  assert.equal((await undo(plan, ANN, { partial: true })).status, 200);
  assert.deepEqual([await textOf('/part/a'), await textOf('/part/b')], ['other', 'old']);
});

test('an undo needs a login, and the rights of a client', async () => {
  const acl = [
    { perms: 1, id: WORLD },
    { perms: 31, id: ANN_ID },
  ];
  await ann.create('/guarded', 'old', { acl });
  await ann.setData('/guarded', 'new');
  const plan = await planLastRow('/guarded');
  assert.equal((await undo(plan, '')).first.code, 'LOGIN_REQUIRED');
  for (const as of ['digest eve:x', 'digest ann:wrong', `Bearer ${TOKEN}`]) {
    assert.equal((await undo(plan, as)).first.code, 'NO_AUTH', as);
  }
  assert.equal(await textOf('/guarded'), 'new');
  assert.equal((await undo(plan)).status, 200);
  assert.equal(await textOf('/guarded'), 'old');
});

test('a plan beyond the limit is refused, and names the command', async () => {
  await ann.create('/wide', '');
  const to = (await rows('path=/wide')).reach.to.zxid;
  const data = Buffer.alloc(1_000_000);
  await Promise.all(Array.from({ length: 17 }, (_, i) => ann.create(`/wide/${i}`, data)));
  const { status, first } = await call('undo/plan', { body: { path: '/wide', to } });
  assert.deepEqual([status, first.code], [413, 'TOO_LARGE']);
  assert.match(first.remedy, /okapi undo/);
});

test('bad input gets 400', async () => {
  for (const body of [
    [],
    { path: '/a' },
    { path: 'a', row: '0x1' },
    { path: '/a', row: 1 },
    { path: '/a', row: '0xffffffffffffffff' },
    { path: '/a', row: '0x1', to: '0x1' },
    { path: '/a', to: 'yesterday' },
    { path: '/a', to: '0x1', recursive: false },
    { path: '/a', row: '0x1', force: true },
    { path: '/zookeeper/quota', to: '0x1' },
  ]) {
    assert.equal((await call('undo/plan', { body })).status, 400, JSON.stringify(body));
  }
  assert.equal((await call('undo', { body: { path: '/a', to: '0x1' }, as: ANN })).status, 400);
  for (const query of ['limit=201', 'session=7', 'until=soon', 'ephemerals=maybe']) {
    assert.equal((await call(`rows?path=/&${query}`)).status, 400, query);
  }
  assert.equal((await call('undo/plan', { body: { path: '/never', row: '0x0' } })).status, 404);
});

test('an undo in steps is completed after its caller has gone', async () => {
  // With long names, the Stats of a step are read in slices.
  const paths = Array.from({ length: 400 }, (_, i) => `/left/${String(i).padStart(4000, '0')}`);
  await ann.create('/left', '');
  await Promise.all(paths.map((path) => ann.create(path, 'old')));
  const to = (await rows('path=/left')).reach.to.zxid;
  await Promise.all(paths.map((path) => ann.setData(path, 'new')));
  const caller = { as: ANN, body: { path: '/left', to } };
  const { target, fingerprint, steps } = (await call<ApiUndoPlan>('undo/plan', caller)).first;
  assert.ok(steps > 2);
  // The head of the reply comes with the first step.
  const reply = await fetch(new URL('../api/v1/undo', servers.url('')), {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: ANN },
    body: JSON.stringify({ ...target, fingerprint }),
  });
  await reply.body!.cancel();
  const isOld = async (path: string) => String((await ann.getData(path)).data) === 'old';
  await until(
    async () => (await Promise.all(paths.map(isOld))).every(Boolean),
    () => 'the undo has stopped',
  );
});
