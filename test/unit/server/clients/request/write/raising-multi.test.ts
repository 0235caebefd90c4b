/** The requests that raise numbers, from the client's encoder through a server and back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Chroot } from '../../../../../../client/chroot.ts';
import { MultiError, type MultiOp, multi } from '../../../../../../client/multi.ts';
import * as operations from '../../../../../../client/operations.ts';
import type { Request } from '../../../../../../client/request.ts';
import type { Config } from '../../../../../../config/config-type.ts';
import { CreateMode } from '../../../../../../protocol/create-mode.ts';
import { errorCodeName } from '../../../../../../protocol/error-code.ts';
import type { ACL } from '../../../../../../protocol/generated/data.ts';
import { MAX_LIFETIME_PATHS } from '../../../../../../protocol/lifetimes.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../../../../protocol/permission.ts';
import { COUNTER_CHILD } from '../../../../../../protocol/raising.ts';
import { AddWatchMode } from '../../../../../../protocol/watch-event.ts';
import { auditText } from '../../../../../../server/ops/audit/audit-event.ts';
import { CallerSession } from '../../../../../../server/ops/backend/caller-session.ts';
import { InProcessServer } from '../../../../../sim/in-process-server.ts';
import { encoded } from '../../../../../support/encode-txn.ts';
import { Random } from '../../../../../support/random.ts';
import { addWatch, create, fromClient, read } from '../../../../../support/vectors/requests.ts';
import * as txns from '../../../../storage/tree-txns.ts';
import { bytesOf, PrepareFixture, verdictOf } from './prepare-fixture.ts';

const NO_CHROOT = new Chroot('');
/** The highest targets of jumps. */
const LAST_SEQUENCE = 2_100_000_000;
const LAST_VERSION = 4_200_000_000 | 0;
const MAX = 2 ** 31 - 1;

const at = (path: string): operations.RequestPath => ({ client: path, server: path });
const world = (perms: number): ACL[] => [{ perms, id: { scheme: 'world', id: 'anyone' } }];
const raise = (path: string, sequence: number) => ({ kind: 'raise', path, sequence }) as const;
const set = (path: string, minVersion: number): MultiOp => ({
  kind: 'setData',
  path,
  data: 'set',
  minVersion,
});
const make = (path: string, fields: Partial<MultiOp & { kind: 'create' }> = {}): MultiOp => ({
  kind: 'create',
  path,
  ...fields,
});

const CHILDREN = [
  {},
  { minVersion: 4, data: 'x' },
  { withStat: true, data: 'x'.repeat(5000) },
  { mode: CreateMode.EPHEMERAL },
  { mode: CreateMode.CONTAINER },
  { mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 2 ** 39 },
];

async function start(config: Partial<Config> = {}) {
  const server = await InProcessServer.start({
    config: { extendedTypesEnabled: true, audit: { directory: null }, ...config },
  });
  const client = server.session();
  const ask = <T>(request: Request<T>): T => {
    const { err, body } = client.request(fromClient(request));
    if (err !== 0) throw new Error(errorCodeName(err));
    return request.decode(body);
  };
  /** Returns the version or kind of each result, or the index and name of the error. */
  const run = (...ops: MultiOp[]): string => {
    const results = ask(multi(ops, NO_CHROOT));
    if (results instanceof MultiError) {
      assert.equal(results.codes.length, ops.length);
      return `${results.index} ${errorCodeName(results.code)}`;
    }
    return results
      .map((it) => ('stat' in it && it.stat ? `v${it.stat.version}` : it.kind))
      .join(' ');
  };
  const next = (path: string): number => {
    const { body } = client.request(
      create(`${path}/n-`, { flags: CreateMode.PERSISTENT_SEQUENTIAL }),
    );
    return Number(body.readString()!.slice(-10));
  };
  const setAcl = (path: string, minAversion: number): number =>
    ask(operations.raisingSetACL(at(path), { acl: OPEN_ACL_UNSAFE, version: -1, minAversion }))
      .aversion;
  return { server, ask, run, next, setAcl };
}

test('a znode of each kind is created with its version and data', async () => {
  const { ask, run } = await start();
  const ops = [
    make('/plain', { minVersion: 1, data: 'grün' }),
    make('/plain/a'),
    make('/plain/s-', { minVersion: 7, data: '', mode: CreateMode.EPHEMERAL_SEQUENTIAL }),
    make('/box', { minVersion: MAX, mode: CreateMode.CONTAINER }),
    make('/ttl', { minVersion: -MAX, mode: CreateMode.PERSISTENT_WITH_TTL, ttlMs: 2 ** 39 }),
    make('/secret', { withStat: true, acl: world(Permission.ADMIN) }),
  ];
  assert.equal(run(...ops), `v1 create v7 v${MAX} v-${MAX} v0`);
  const paths = ['/plain', '/plain/s-0000000001', '/box', '/ttl'];
  const data = paths.map((path) => ask(operations.getData(at(path), null)).data?.toString());
  assert.deepEqual(data, ['grün', '', undefined, undefined]);
  assert.deepEqual(ask(operations.getLifetimes([...paths, '/secret', '/none'])), [
    { kind: 'persistent' },
    { kind: 'ephemeral' },
    { kind: 'container' },
    { kind: 'ttl', ttlMs: 2 ** 39 },
    null,
    null,
  ]);
});

test('the client divides a list that is too long for one getLifetimes', async () => {
  const { ask } = await start();
  const paths = Array.from({ length: MAX_LIFETIME_PATHS + 1 }, () => '/');
  assert.throws(() => ask(operations.getLifetimes(paths)), /BADARGUMENTS/);
  const batches = [...operations.lifetimeBatches(paths)];
  assert.equal(batches.flatMap((it) => ask(operations.getLifetimes(it))).length, paths.length);
});

test('versions only go up, also after they have wrapped', async () => {
  const { run, setAcl } = await start();
  run(make('/a'));
  const minimums = [1, 50, 7, MAX, 3, MAX, LAST_VERSION, LAST_VERSION + 1];
  const expected = [1, 50, 51, MAX, -MAX - 1, -MAX, LAST_VERSION, LAST_VERSION + 1];
  assert.equal(run(...minimums.map((it) => set('/a', it))), `v${expected.join(' v')}`);
  assert.deepEqual(
    minimums.map((it) => setAcl('/a', it)),
    expected,
  );
  assert.throws(() => setAcl('/zookeeper/quota', 9), /BADARGUMENTS/);
});

test('the next sequential number is at least the raised one, and no child changes', async () => {
  const { ask, run, next } = await start();
  run(make('/a'), make('/b'), make(`/b/${COUNTER_CHILD}`), raise('/a', 900));
  assert.equal(
    run(raise('/a', 5), raise('/b', LAST_SEQUENCE), raise('/', 70)),
    'raise raise raise',
  );
  const children = ['/a', '/b'].map((path) => ask(operations.getChildren(at(path), null)));
  assert.deepEqual(children, [[], [COUNTER_CHILD]]);
  assert.deepEqual(['/a', '/a', '/b', '/b', ''].map(next), [
    900,
    901,
    LAST_SEQUENCE,
    LAST_SEQUENCE + 1,
    70,
  ]);
});

test('no jump leads near the end of a range, where numbers would repeat', async () => {
  const { run, next, setAcl } = await start();
  run(make('/a'), make('/high'), raise('/high', LAST_SEQUENCE));
  for (const path of ['/a', '/high']) {
    for (const sequence of [LAST_SEQUENCE + 1, MAX - 1, MAX])
      assert.equal(run(raise(path, sequence)), '0 BADARGUMENTS');
  }
  for (const minVersion of [LAST_VERSION + 1, -2, -1]) {
    assert.equal(run(set('/a', minVersion)), '0 BADARGUMENTS');
    assert.equal(run(make('/b', { minVersion })), '0 BADARGUMENTS');
    assert.throws(() => setAcl('/a', minVersion), /BADARGUMENTS/);
  }
  assert.deepEqual([next('/a'), run(set('/a', 1)), setAcl('/a', 1)], [0, 'v1', 1]);
});

test('a refusal has the index of the request, and changes nothing', async () => {
  const { run, next } = await start();
  const setUp = [
    make('/a'),
    make('/no-admin', { acl: world(Permission.ALL & ~Permission.ADMIN) }),
    make('/admin', { acl: world(Permission.ADMIN) }),
    make('/closed', { acl: world(0), minVersion: 4 }),
    raise('/closed', 4),
    make('/e', { mode: CreateMode.EPHEMERAL }),
  ];
  assert.equal(run(...setUp), 'create create create v4 raise create');
  const refusals: [MultiOp, string][] = [
    [raise('/none', 1), 'NONODE'],
    [raise('/no-admin', 1), 'NOAUTH'],
    [raise('/closed', 1), 'NOAUTH'],
    [raise('/e', 1), 'NOCHILDRENFOREPHEMERALS'],
    [raise('/a', -2), 'BADARGUMENTS'],
    [raise('/zookeeper', 9), 'BADARGUMENTS'],
    [set('/no-admin', 2), 'NOAUTH'],
    [set('/admin', 2), 'NOAUTH'],
    [set('/a', -1), 'BADARGUMENTS'],
    [set('/zookeeper/quota', 9), 'BADARGUMENTS'],
    [{ kind: 'setData', path: '/a', data: null, version: 3, minVersion: 99 }, 'BADVERSION'],
    [make('/a', { minVersion: 2 }), 'NODEEXISTS'],
    [make('/closed/a', { minVersion: 2 }), 'NOAUTH'],
    [make('/zookeeper/a', { minVersion: 2 }), 'BADARGUMENTS'],
  ];
  const before = [make('/new', { minVersion: 3 }), raise('/a', 50), set('/a', 9)];
  for (const [op, error] of refusals) {
    assert.equal(run(...before, op, raise('/a', 60)), `3 ${error}`, JSON.stringify(op));
  }
  assert.equal(next('/a'), 0);
  const allowed = [set('/a', 1), set('/no-admin', 1), raise('/no-admin', 0), raise('/admin', 8)];
  assert.equal(run(...allowed), 'v1 v1 raise raise');
});

test('watches and the audit log see a jump, and nothing of a raise without effect', async () => {
  const { server, run, setAcl } = await start();
  const watcher = server.session();
  watcher.request(addWatch('/', AddWatchMode.PERSISTENT_RECURSIVE));
  run(make('/a', { minVersion: 3 }), make('/closed', { acl: world(0) }), raise('/closed', 2));
  assert.deepEqual(watcher.takeNotes(), ['event 1 /a', 'event 3 /a']);
  watcher.request(read(OpCode.getChildren, '/a', true));
  run(raise('/a', 9));
  const child = `/a/${COUNTER_CHILD}`;
  assert.deepEqual(watcher.takeNotes(), [`event 1 ${child}`, 'event 4 /a', `event 2 ${child}`]);
  run(raise('/a', 9));
  assert.deepEqual(watcher.takeNotes(), []);
  run(raise('/a', 9), set('/a', 20), set('/a', 20));
  setAcl('/a', 6);
  const lines = server.audited.map((it) => auditText(it).split('\t').slice(3, -1).join(' '));
  assert.deepEqual(lines, [
    'operation=create znode=/a znode_type=persistent version=3',
    'operation=create znode=/closed znode_type=persistent',
    'operation=raise znode=/closed sequence=2',
    'operation=raise znode=/a sequence=9',
    'operation=setData znode=/a version=20',
    'operation=setData znode=/a',
    'operation=setAcl znode=/a acl=world:anyone:cdrwa aversion=6',
  ]);
});

test('a new child of any kind carries the jump, so that watches see no helper', async () => {
  const { server, run, next } = await start();
  const watcher = server.session();
  watcher.request(addWatch('/', AddWatchMode.PERSISTENT_RECURSIVE));
  for (const [index, fields] of CHILDREN.entries()) {
    const top = `/p${index}`;
    run(make(top));
    watcher.takeNotes();
    run(make(`${top}/a`), make(`${top}/b`, fields), raise(top, 70), raise(top, 5));
    const notes = watcher.takeNotes().filter((it) => !it.startsWith('event 3'));
    assert.deepEqual(notes, [`event 1 ${top}/a`, `event 1 ${top}/b`]);
    assert.match(auditText(server.audited.at(-1)!), /operation=raise\tznode=\/p\d\tsequence=70/);
    assert.equal(run(make(`${top}/c`), raise(top, 900), make(top)), '2 NODEEXISTS');
    assert.equal(next(top), 70);
  }
});

test('a follower reads the carried number, also from a transaction that has grown', () => {
  const filling = Array.from({ length: 300 }, (_, at) =>
    make(`/${at}`.padEnd(500, 'x'), { minVersion: 2 }),
  );
  const again: MultiOp[] = [
    { kind: 'delete', path: '/p/a' },
    { kind: 'delete', path: '/p' },
    make('/p'),
  ];
  for (const fields of CHILDREN) {
    for (const between of [[], filling, again]) {
      const fixture = new PrepareFixture({ extendedTypesEnabled: true });
      const follower = new PrepareFixture({ extendedTypesEnabled: true }).tree;
      const ops = [make('/p'), make('/p/a', fields), ...between, raise('/p', 70)];
      follower.apply(encoded(fixture.prepare(fromClient(multi(ops, NO_CHROOT)))));
      fixture.apply();
      assert.equal(follower.statPersisted(follower.find('/p')).cversion, 70);
      assert.deepEqual(follower.digest, fixture.tree.digest);
    }
  }
});

test('quotas and limits apply to what stays', () => {
  const fixture = new PrepareFixture({ maxChildrenReplyBytes: 100 }, (it) => {
    it.make(txns.create('/full'));
    it.make(txns.create('/small'));
    it.makeQuota('/full', 'count=-1,bytes=-1=;countHardLimit=1', 'count=1,bytes=0');
    it.makeQuota('/small', 'count=-1,bytes=-1=;byteHardLimit=2', 'count=1,bytes=0');
  });
  const run = (op: MultiOp): string => {
    fixture.prepare(fromClient(multi([op], NO_CHROOT)));
    return errorCodeName(fixture.apply()[0]!.err);
  };
  assert.equal(run(make('/full/a', { minVersion: 2 })), 'QUOTAEXCEEDED');
  assert.equal(run(make('/small/a', { minVersion: 2, data: 'abc' })), 'QUOTAEXCEEDED');
  assert.equal(run(make(`/small/${COUNTER_CHILD}`, { minVersion: 2 })), 'BADARGUMENTS');
  assert.equal(run(raise('/full', 9)), 'OK');
  Object.assign(fixture.growthLimit, { isLow: true, isExhausted: true });
  assert.equal(run(make('/small/a', { minVersion: 2 })), 'SYSTEMERROR');
  assert.equal(run(raise('/small', 9)), 'SYSTEMERROR');
});

test('leader and follower have the announced digest after random and damaged requests', () => {
  const random = new Random(1);
  const [fixture, follower] = [new PrepareFixture(), new PrepareFixture().tree];
  const draw = (): MultiOp => {
    const path = random.pick(['/', '/a', '/a', '/a/b', `/a/${COUNTER_CHILD}`]);
    const minVersion = random.below(3000);
    return random.pick<MultiOp>([
      make(path, { minVersion, data: 'new' }),
      set(path, minVersion),
      raise(path, minVersion),
      { kind: 'delete', path },
    ]);
  };
  const verdicts = new Set<string>();
  for (let round = 0; round < 2000; round++) {
    const request = fromClient(
      multi(Array.from({ length: random.between(1, 3) }, draw), NO_CHROOT),
    );
    const body = bytesOf(request);
    if (random.chance(30)) body[random.below(body.length)] = random.pick([0, 1, 5, 47, 255]);
    const txn = fixture.prepareBytes(request.op, body);
    verdicts.add(verdictOf(txn));
    follower.apply(encoded(txn));
    assert.deepEqual(follower.digest, fixture.pending.digest);
    if (random.chance(70)) continue;
    fixture.apply();
    assert.deepEqual(fixture.tree.digest, follower.digest);
  }
  assert.deepEqual([...verdicts].sort(), ['MARSHALLINGERROR', 'OK']);
  assert(follower.statPersisted(follower.find('/')).cversion > 2000);
});

test('an ordinary multi cannot contain a raise', () => {
  const request = { ...fromClient(multi([raise('/', 9)], NO_CHROOT)), op: OpCode.multi };
  assert.equal(new PrepareFixture().verdict(request), 'MARSHALLINGERROR');
});

test('the session of a caller raises all three numbers', async () => {
  const { server, ask, next } = await start();
  const settled = <T>(reply: Promise<T>): Promise<T> => {
    server.settle();
    return reply;
  };
  const session = await settled(
    CallerSession.open({
      caller: { address: '127.0.0.1', ids: [] },
      accept: (transport) => server.peer.accept(transport),
      maxRequestBytes: 1000,
      clock: server.clock,
    }),
  );
  const node = { path: '/a', data: null, acl: OPEN_ACL_UNSAFE, mode: CreateMode.PERSISTENT };
  const created = await settled(
    session!.multi([
      { kind: 'create', ...node, minVersion: 4 },
      { kind: 'create', ...node, path: '/b' },
      { kind: 'create', ...node, path: '/c', withStat: true },
    ]),
  );
  assert(created.kind === 'done');
  assert.deepEqual(
    created.results.map(({ path, stat }) => `${path} ${stat?.version}`),
    ['/a 4', '/b undefined', '/c 0'],
  );
  const change = { kind: 'setData', ...node, version: 4, minVersion: 8 } as const;
  const done = await settled(session!.multi([raise('/a', 30), change]));
  assert(done.kind === 'done');
  assert.deepEqual(
    done.results.map(({ stat }) => stat?.version),
    [undefined, 8],
  );
  await settled(session!.setAcl('/a', OPEN_ACL_UNSAFE, 0, 6));
  assert.deepEqual([ask(operations.exists(at('/a'), null)).aversion, next('/a')], [6, 30]);
});
