/** The routes on the present tree, on real servers. */

import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import {
  CreateMode,
  connect,
  digestId,
  isZkError,
  type OkapiClient,
} from '../../../client/index.ts';
import { errorCodeName } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../../protocol/permission.ts';
import { toApiAcl, toHex } from '../../../subtree/api/api-json.ts';
import type { ApiAuthors, ApiLastLine } from '../../../subtree/api/api-types.ts';
import type * as Api from '../../../subtree/api/tree-types.ts';
import { UNKNOWN_TOKENS } from '../../../subtree/transfer/tree-copy.ts';
import { ApiCaller, RefusedError, refusalOf } from '../../support/api-caller.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

const { READ, WRITE, CREATE, DELETE, ADMIN, ALL } = Permission;
const [ANN, BOB, SUPER] = ['ann:secret', 'bob:secret', 'super:secret'];
const SUPER_CONFIG = { 'DigestAuthenticationProvider.superDigest': digestId('super', 'secret') };
const ann = (perms: number): ACL => ({
  perms,
  id: { scheme: 'digest', id: digestId('ann', 'secret') },
});
const world = (perms: number): ACL => ({ perms, id: { scheme: 'world', id: 'anyone' } });
const ip = (id: string): ACL => ({ perms: ALL, id: { scheme: 'ip', id } });

async function clientOf(t: TestContext, port: number, login?: string): Promise<OkapiClient> {
  const client = await connect({ servers: `127.0.0.1:${port}` });
  t.after(() => client.close());
  if (login !== undefined) await client.addAuth('digest', login);
  return client;
}

async function serverOf(t: TestContext, config: Record<string, string>): Promise<TestServer> {
  const server = await startOkapi({ config });
  t.after(() => server.stop());
  return server;
}

async function createAll(client: OkapiClient, paths: readonly string[]): Promise<void> {
  for (let at = 0; at < paths.length; at += 500) {
    await client.multi(paths.slice(at, at + 500).map((path) => ({ kind: 'create', path })));
  }
}

async function codeOf(reply: Promise<unknown>): Promise<string> {
  const { status, code } = await refusalOf(reply);
  return `${status} ${code}`;
}

describe('a standalone server', () => {
  let server: TestServer;
  let caller: ApiCaller;
  const node = async (path: string) => (await caller.get<Api.ApiTreeNode>('node', { path })).node;
  before(async () => {
    const limits = {
      'jute.maxbuffer': '100000',
      extendedTypesEnabled: 'true',
      enforceQuota: 'true',
    };
    // A session that is left behind must not expire during the test.
    const timeouts = { minSessionTimeout: '600000', maxSessionTimeout: '600000' };
    const config = {
      ...SUPER_CONFIG,
      ...limits,
      ...timeouts,
      'audit.enable': 'true',
    };
    server = await startOkapi({ config: { ...config, 'http.ipAcls': 'true' } });
    caller = new ApiCaller(server.port, ANN);
  });
  after(() => server.stop());

  test('a caller has the outcomes and the audit lines of a client with the same login', async (t) => {
    const admin = await clientOf(t, server.port, SUPER);
    const acls = [
      [world(ALL)],
      [world(READ), ann(ALL)],
      ...[READ, WRITE, CREATE, DELETE, ADMIN, READ | ADMIN].map((perms) => [ann(perms)]),
      [ip('127.0.0.0/8')],
      [ip('192.0.2.1')],
    ];
    const text = { text: 'new' };
    type Pair = [
      (c: OkapiClient, p: string) => Promise<unknown>,
      (v: ApiCaller, p: string) => Promise<unknown>,
    ];
    const operations: readonly Pair[] = [
      [
        async (c, p) => [
          String((await c.getData(p)).data),
          (await c.getACL(p)).acl.map(({ id }) => id.id),
        ],
        async (v, path) => {
          const { data, acl } = (await v.get<Api.ApiTreeNode>('node', { path })).node;
          return [(data as { text: string }).text, acl.map(({ id }) => id)];
        },
      ],
      [
        async (c, p) => (await c.getChildren(p)).length,
        async (v, path) => (await v.get<Api.ApiTreeChildren>('children', { path })).total,
      ],
      ...[7, 0].map(
        (version): Pair => [
          async (c, p) => (await c.setData(p, 'new', version)).version,
          async (v, path) =>
            (await v.change({ op: 'set', path, version, data: text })).results[0]!.stat!.version,
        ],
      ),
      // The quota permits one further child.
      ...['old', 'none/x', 'one', 'two'].map(
        (name): Pair => [
          async (c, p) => void (await c.create(`${p}/${name}`)),
          async (v, p) =>
            void (await v.change({
              op: 'create',
              path: `${p}/${name}`,
              acl: toApiAcl([world(ALL)], 'whole'),
            })),
        ],
      ),
      [
        async (c, p) =>
          void (await c.multi([
            { kind: 'setData', path: `${p}/old`, data: 'new', version: 0 },
            { kind: 'delete', path: `${p}/old`, version: 1 },
          ])),
        async (v, p) =>
          void (await v.change(
            { op: 'set', path: `${p}/old`, data: text, version: 0 },
            { op: 'delete', path: `${p}/old`, version: 1 },
          )),
      ],
      [
        async (c, p) => void (await c.setACL(p, [ann(ALL)], 1)),
        async (v, path) =>
          void (await v.change({
            op: 'acl',
            path,
            version: 1,
            acl: toApiAcl([ann(ALL)], 'whole'),
          })),
      ],
    ];
    const errorOf = (error: unknown): string => {
      if (isZkError(error)) return errorCodeName(error.code);
      if (!(error instanceof RefusedError)) throw error;
      return error.refusal.details?.error ?? error.refusal.code.replace('_', '');
    };
    const seen = new Set<unknown>();
    for (const login of [ANN, BOB, SUPER]) {
      const client = await clientOf(t, server.port, login);
      const other = new ApiCaller(server.port, login, client);
      const tops = acls.map((_, index) => `-${login.split(':')[0]}${index}`);
      for (const [index, top] of tops.entries()) {
        for (const path of [`/zk${top}`, `/web${top}`]) {
          const quota = `/zookeeper/quota${path}`;
          await admin.multi([
            { kind: 'create', path, data: 'old' },
            { kind: 'create', path: `${path}/old` },
            { kind: 'create', path: quota },
            {
              kind: 'create',
              path: `${quota}/zookeeper_limits`,
              data: 'count=-1,bytes=-1=;countHardLimit=3',
            },
            { kind: 'create', path: `${quota}/zookeeper_stats`, data: 'count=0,bytes=0' },
          ]);
          await admin.setACL(path, acls[index]!);
        }
      }
      const from = await auditLength(admin, `/from${tops[0]}`);
      for (const top of tops) {
        for (const [index, [asClient, asCaller]] of operations.entries()) {
          const expected = await asClient(client, `/zk${top}`).catch(errorOf);
          assert.deepEqual(
            await asCaller(other, `/web${top}`).catch(errorOf),
            expected,
            `${top}, operation ${index}`,
          );
          seen.add(expected);
        }
      }
      const to = await auditLength(admin, `/to${tops[0]}`);
      const lines = auditLines().slice(from, to - 1);
      const own = `session=${toHex(client.session!.id)}\t`;
      const general = (line: string): string =>
        line.replace(/session=\w+/, '').replace(/\/(zk|web)-/, '/');
      const ofClient = lines.filter((line) => line.includes(own)).map(general);
      assert.ok(ofClient.length >= 8 * acls.length, lines.join('\n'));
      assert.deepEqual(lines.filter((line) => !line.includes(own)).map(general), ofClient);
    }
    for (const name of ['NOAUTH', 'BADVERSION', 'NODEEXISTS', 'NONODE', 'QUOTAEXCEEDED'])
      assert.ok(seen.has(name), name);
  });

  function auditLines(): string[] {
    const found = server.log().matchAll(/"logger":"audit","msg":"(.*)"\}/g);
    return [...found].map(([, line]) => line!.replaceAll('\\t', '\t'));
  }

  /** Returns the number of audit lines up to that of a new znode. */
  async function auditLength(client: OkapiClient, mark: string): Promise<number> {
    await client.create(mark);
    const at = (): number => auditLines().findIndex((line) => line.includes(`znode=${mark}\t`));
    await until(
      () => at() >= 0,
      () => server.log(),
    );
    return at() + 1;
  }

  test('keeps each byte, and creates parents and each mode', async (t) => {
    const client = await clientOf(t, server.port);
    const values = [null, { text: '' }, { text: '\ufeff<b>\r\n\0\u202e🦓' }, { base64: '/wDA' }];
    for (const [index, data] of values.entries()) {
      const path = `/bytes/a b+&%é/${index}`;
      const { results } = await caller.change({ op: 'create', path, data, parents: true });
      assert.equal(results[0]!.count, index === 0 ? 3 : 1);
      assert.deepEqual((await node(path)).data, data);
    }
    assert.deepEqual([...(await client.getData('/bytes/a b+&%é/3')).data!], [0xff, 0, 0xc0]);
    const { results, transactions } = await caller.change(
      { op: 'create', path: '/modes/deep/', sequential: true, parents: true },
      { op: 'create', path: '/modes/box', mode: 'container', parents: true },
      { op: 'create', path: '/modes/ttl', mode: 'ttl', ttlMs: 900_000 },
    );
    assert.deepEqual([results[0]!.path, transactions], ['/modes/deep/0000000000', 1]);
    assert.deepEqual((await node('/modes/box')).lifetime, { kind: 'container' });
    assert.deepEqual((await node('/modes/ttl')).lifetime, { kind: 'ttl', ttlMs: 900_000 });
  });

  test('a conflict has the present value, also for a successor with the same version', async (t) => {
    const client = await clientOf(t, server.port);
    const path = '/conflict';
    await client.create(path, 'first');
    const { czxid } = (await node(path)).stat;
    const save = () =>
      caller.change(
        { op: 'create', path: '/with-it' },
        { op: 'set', path, version: 0, czxid, data: null },
      );
    await client.setData(path, 'theirs');
    const { status, details } = await refusalOf(save());
    assert.deepEqual(
      [status, details?.index, details?.present?.data],
      [409, 1, { text: 'theirs' }],
    );
    await client.delete(path);
    assert.equal((await refusalOf(save())).details?.present, null);
    await client.create(path, 'second');
    assert.deepEqual((await refusalOf(save())).details?.present?.data, { text: 'second' });
    assert.equal(await client.exists('/with-it'), null);
    await client.setACL(path, [world(WRITE)]);
    const hidden = await refusalOf(caller.change({ op: 'set', path, version: 5, data: null }));
    assert.deepEqual([hidden.status, hidden.details?.present], [409, null]);
  });

  test('the longest value of a client fits, and one more byte is refused', async () => {
    await caller.change({ op: 'create', path: '/long' });
    const set = (length: number) =>
      caller.change({ op: 'set', path: '/long', version: -1, data: { text: 'x'.repeat(length) } });
    // xid, type, version, two lengths, and the path.
    await set(100_000 - 25);
    assert.equal(await codeOf(set(100_000 - 24)), '413 TOO_LARGE');
    const half = {
      op: 'create',
      path: '/long/',
      sequential: true,
      data: { text: 'x'.repeat(60_000) },
    } as const;
    assert.equal(await codeOf(caller.change(half, half)), '413 TOO_LARGE');
    assert.equal((await node('/long')).stat.numChildren, 0);
  });

  test('a recursive delete is one transaction if it fits, and deletes no more than confirmed', async (t) => {
    const client = await clientOf(t, server.port);
    await createAll(client, ['/small', '/small/a', '/small/a/b', '/small/c']);
    await client.setACL('/small/a', [ip('192.0.2.1')]);
    const small = { op: 'delete', path: '/small', version: 0, recursive: true } as const;
    assert.equal(await codeOf(caller.change(small)), '403 NO_AUTH');
    await (await clientOf(t, server.port, SUPER)).setACL('/small/a', OPEN_ACL_UNSAFE);
    assert.equal(await codeOf(caller.change({ ...small, recursive: false })), '409 NOT_EMPTY');
    assert.equal(await codeOf(caller.change({ ...small, count: 3 })), '409 CONFLICT');
    const done = await caller.change({ ...small, count: 4 });
    assert.deepEqual([done.results[0]!.count, done.transactions], [4, 1]);

    await createAll(client, ['/large', ...Array.from({ length: 4000 }, (_, i) => `/large/${i}`)]);
    const large = { ...small, path: '/large' };
    assert.equal(await codeOf(caller.change({ ...large, version: 1 })), '409 CONFLICT');
    const { results, transactions } = await caller.change(large);
    assert.deepEqual(
      [results[0]!.count, transactions, await client.exists('/large')],
      [4001, 3, null],
    );
  });

  test('pages of a wide parent follow its changes, and are the same in the past', async (t) => {
    const client = await clientOf(t, server.port);
    let names = Array.from({ length: 3000 }, (_, i) => `Näme-${(i * 7919) % 3001}`);
    await createAll(client, ['/wide', ...names.map((name) => `/wide/${name}`)]);
    const page = (query: object, who = caller) =>
      who.get<Api.ApiTreeChildren>('children', { path: '/wide', limit: 50, ...query });
    for (let round = 0; round < 3; round++) {
      const sorted = names.toSorted();
      const some = sorted.filter((name) => name.includes('me-2'));
      const cases = [
        [{}, sorted, 0],
        [{ offset: sorted.length - 50 }, sorted, sorted.length - 50],
        [{ offset: 9999 }, sorted, sorted.length],
        [{ from: sorted[700] }, sorted, 700],
        [{ after: sorted[700] }, sorted, 701],
        [{ filter: 'ÄME-2', offset: 10 }, some, 10],
        [{ filter: 'äme-29' }, some.filter((name) => name.includes('-29')), 0],
        [{ filter: '.*' }, [], 0],
      ] as const;
      for (const [query, list, offset] of cases) {
        const { at, reach: _, ...present } = await page(query);
        assert.deepEqual(
          [present.children.map(({ name }) => name), present.offset, present.total, present.next],
          [
            list.slice(offset, offset + 50),
            offset,
            list.length,
            offset + 50 < list.length ? list[offset + 49] : null,
          ],
        );
        if (round > 0) continue;
        const { at: _at, reach: _reach, ...past } = await page({ ...query, at: at.zxid });
        assert.deepEqual(past, present);
      }
      for (const name of [sorted[round]!, sorted[705]!]) await client.delete(`/wide/${name}`);
      await client.create(`/wide/A${round}`);
      names = [...(await client.getChildren('/wide'))];
    }
    await client.setACL('/wide', [ann(ALL)]);
    await page({});
    assert.equal(await codeOf(page({}, new ApiCaller(server.port))), '403 NO_AUTH');
    assert.equal(await codeOf(page({ offset: 1, after: 'a' })), '400 BAD_REQUEST');
  });

  test('search and sizes leave out what may not be read, and say why they have ended', async (t) => {
    const client = await clientOf(t, server.port, ANN);
    await client.create('/find', 'İ\nhost=10.0.0.5;\r\nport=1');
    await client.create('/find/10.0.0.5', '10a0b0c5');
    await client.create('/find/secret', '10.0.0.5', { acl: [ann(ALL)] });
    await client.create('/find/secret/10.0.0.5', 'x'.repeat(100));
    const stranger = new ApiCaller(server.port);
    const find = async (query: object, who = stranger) => {
      const lines = await who.allLines<Api.ApiSearchLine | ApiLastLine>('search', {
        path: '/find',
        ...query,
      });
      return lines.flatMap((it) =>
        it.kind === 'match' ? it.path : it.kind === 'done' ? `${it.endedBy} ${it.denied}` : [],
      );
    };
    assert.deepEqual(await find({ any: '10.0.0.5' }), ['/find', '/find/10.0.0.5', 'end 1']);
    assert.deepEqual(await find({ text: '10.0.0.5' }, caller), ['/find', '/find/secret', 'end 0']);
    assert.deepEqual(await find({ name: 'SECRET' }), ['/find/secret', 'end 1']);
    assert.deepEqual(await find({ name: 'secret/1', text: 'X' }, caller), [
      '/find/secret/10.0.0.5',
      'end 0',
    ]);
    assert.deepEqual(await find({ any: '10.0', limit: 1 }, caller), ['/find', 'limit 0']);
    assert.equal(await codeOf(find({ path: '/find/secret', any: 'x' })), '403 NO_AUTH');
    assert.equal(await codeOf(find({ name: '' })), '400 BAD_REQUEST');
    const [match] = await stranger.allLines<Api.ApiMatch>('search', {
      path: '/find',
      text: '10.0',
    });
    assert.deepEqual(match!.excerpt, { line: 2, before: 'host=', match: '10.0', after: '.0.5;' });

    const sizes = async (who: ApiCaller) =>
      (await who.allLines<Api.ApiSizes>('sizes', { path: '/find', limit: 1 })).at(-2)!;
    const { total, byBytes, largest, widest } = await sizes(caller);
    assert.deepEqual(
      [total, byBytes, largest, widest],
      [
        { path: '/find', count: 4, bytes: 141 },
        [{ path: '/find/secret', count: 2, bytes: 108 }],
        [{ path: '/find/secret/10.0.0.5', bytes: 100 }],
        [{ path: '/find', children: 2 }],
      ],
    );
    assert.deepEqual((await sizes(stranger)).total, { path: '/find', count: 2, bytes: 33 });
  });

  test('a download can be imported in another place, with ACLs that forbid children', async (t) => {
    const client = await clientOf(t, server.port, ANN);
    await client.create('/out', Buffer.from([0xff]));
    await client.create('/out/é', null);
    await client.create('/out/é/leaf', '');
    await client.setACL('/out/é', [ann(READ | ADMIN), world(READ)]);
    await client.create('/out/ülock', null, { mode: CreateMode.EPHEMERAL });
    const download = async (query: Record<string, string>, who = caller) =>
      (await who.open('download', query)).text();
    const { headers } = await caller.open('download', { path: '/out/é/leaf' });
    assert.equal(headers.get('content-disposition'), 'attachment; filename="out-leaf.jsonl"');
    const text = await download({ path: '/out' });
    assert.equal(await download({ path: '/out', at: toHex(client.lastZxidSeen) }), text);
    const send = (body: Partial<Api.ImportBody>) =>
      caller.post<Api.ApiImported>('import', { file: { text }, path: '/in/copy', ...body });
    const counts = {
      source: '/out',
      raised: 0,
      notes: [],
      path: '/in/copy',
      created: 4,
      existing: 0,
      overwritten: 0,
      ephemeral: 1,
    };
    const warned = { ...counts, warnings: [UNKNOWN_TOKENS] };
    assert.deepEqual(await send({ dryRun: true }), warned);
    assert.equal(await codeOf(send({ file: { text: text.slice(0, -40) } })), '400 BAD_REQUEST');
    const masked = { text: await download({ path: '/out' }, new ApiCaller(server.port)) };
    assert.match((await refusalOf(send({ file: masked }))).message, /masked hash/);
    assert.equal(await client.exists('/in'), null);
    assert.deepEqual(
      await send({ file: { base64: Buffer.from(`\ufeff${text}`, 'utf16le').toString('base64') } }),
      warned,
    );
    const copy = await download({ path: '/in/copy' });
    assert.deepEqual(
      copy.replaceAll('/in/copy', '/out').split('\n').slice(0, -2),
      text.split('\n').slice(0, -3),
    );
    await client.setData('/in/copy/é/leaf', null);
    assert.equal(await codeOf(send({})), '409 NODE_EXISTS');
    assert.deepEqual(await send({ existing: 'keep' }), { ...counts, created: 0, existing: 3 });
    assert.equal((await send({ existing: 'overwrite' })).overwritten, 1);
    const afterTwoWrites = copy.replace(/(?<=leaf.*"version":)0/, '2');
    assert.equal(await download({ path: '/in/copy' }), afterTwoWrites);
  });

  test('events name what has changed, and follow the ACLs', async (t) => {
    const client = await clientOf(t, server.port, ANN);
    const stop = new AbortController();
    t.after(() => stop.abort());
    const query: [string, string][] = [
      ['path', '/live'],
      ['path', '/zookeeper'],
    ];
    const events = new ApiCaller(server.port).lines<Api.ApiTreeEvent>('events', query, stop.signal);
    const next = async (): Promise<unknown> => {
      const event = (await events.next()).value as Api.ApiTreeEvent;
      assert.ok(event.kind === 'tree');
      if (event.nodes.length === 0) return next();
      return event.nodes.map(({ stat }) =>
        typeof stat === 'string' ? stat : `${stat.version} ${stat.numChildren}`,
      );
    };
    assert.deepEqual(await next(), ['missing', '0 2']);
    await client.create('/live');
    assert.deepEqual(await next(), ['0 0']);
    await client.setData('/live', 'x');
    assert.deepEqual(await next(), ['1 0']);
    await client.create('/live/child');
    assert.deepEqual(await next(), ['1 1']);
    await client.setACL('/live', [ann(ALL)]);
    assert.deepEqual(await next(), ['denied']);
  });

  test('callers that go away leave no session, connection or slot', async () => {
    for (let round = 0; round < 30; round++) {
      const signal = AbortSignal.timeout(round % 6);
      const changes = [{ op: 'create', path: '/gone-', sequential: true }];
      await Promise.allSettled([
        caller.post('changes', { changes }, signal),
        caller.open('download', { path: '/' }, signal),
        caller.open('search', { path: '/', any: 'x' }, signal),
      ]);
    }
    await caller.change({ op: 'create', path: '/stayed' });
    await caller.allLines('search', { path: '/stayed', any: 'x' });
    let state = '';
    const isEmpty = async (): Promise<boolean> => {
      state =
        (await fourLetterWord(server.port, 'mntr')) + (await fourLetterWord(server.port, 'cons'));
      // The connection of a caller has the port 0.
      return /^zk_global_sessions\t0$/m.test(state) && !state.includes('/127.0.0.1:0[');
    };
    await until(isEmpty, () => state);
    assert.doesNotMatch(server.log(), /cannot answer an HTTP request/);
  });
});

test('required authentication and the limit of connections apply to callers', async (t) => {
  const required = { 'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'digest' };
  const server = await serverOf(t, { ...required, maxClientCnxns: '1', 'http.history': 'false' });
  const caller = new ApiCaller(server.port, ANN);
  assert.equal(
    await codeOf(new ApiCaller(server.port).get('node', { path: '/' })),
    '401 UNAUTHENTICATED',
  );
  await caller.change({ op: 'create', path: '/one' });
  await clientOf(t, server.port, ANN);
  const { status, message } = await refusalOf(caller.change({ op: 'create', path: '/two' }));
  assert.deepEqual([status, /nothing was changed.*maxClientCnxns/.test(message)], [503, true]);
  assert.equal((await caller.get<Api.ApiTreeChildren>('children', { path: '/' })).total, 2);
});

test('a follower forwards changes with their author, and says when it cannot', async (t) => {
  const plans = { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;
  const config = { ...SUPER_CONFIG, witness: '3', localSessionsEnabled: 'true' };
  const ensemble = await Ensemble.make(plans, { config });
  t.after(() => ensemble.remove());
  const witness = await ensemble.start(3, { ready: 'answering' });
  await ensemble.startAll([1, 2]);
  const leader = await ensemble.leader();
  const follower = ensemble.member(3 - leader.sid);
  const port = follower.ports.client;
  const [caller, admin] = [new ApiCaller(port, ANN), new ApiCaller(port, SUPER)];
  const acl = [{ scheme: 'auth', id: '', perms: ALL }];
  const { session, lastZxid, results } = await caller.change({ op: 'create', path: '/own', acl });
  assert.equal(results[0]!.stat!.czxid, lastZxid);
  const { authors } = await admin.get<ApiAuthors>('authors', { of: `${session}@${lastZxid}` });
  const users = [
    { scheme: 'token', name: '', isClaim: false },
    { scheme: 'digest', name: 'ann', isClaim: true },
  ];
  assert.deepEqual(authors, [{ address: '127.0.0.1', port: null, users }]);
  const set = { op: 'set', path: '/own', version: -1, data: null } as const;
  assert.equal(await codeOf(new ApiCaller(port, BOB).change(set)), '403 NO_AUTH');
  assert.equal(
    await codeOf(new ApiCaller(witness.ports.client, ANN, 'none').change(set)),
    '503 UNAVAILABLE',
  );

  const command = async (name: string): Promise<void> => {
    const init = { method: 'POST', headers: { authorization: `digest ${SUPER}` } };
    assert.equal((await fetch(`http://127.0.0.1:${port}/commands/${name}`, init)).status, 200);
  };
  await command('drain');
  assert.match((await refusalOf(caller.change(set))).message, /nothing was changed.*drained/);
  await caller.get('node', { path: '/own' });
  await command('undrain');
  await caller.change(set);

  const events = caller.lines<Api.ApiTreeEvent>('events', { path: '/own' });
  assert.equal((await events.next()).value.kind, 'tree');
  await Promise.all([leader.end('SIGKILL'), witness.end('SIGKILL')]);
  while ((await events.next()).value.kind !== 'unavailable');
  assert.equal(await codeOf(caller.change(set)), '503 UNAVAILABLE');
  await ensemble.start(leader.sid);
  let event: Api.ApiTreeEvent = (await events.next()).value;
  while (event.kind !== 'tree') event = (await events.next()).value;
  assert.deepEqual(
    event.nodes.map(({ path }) => path),
    ['/own'],
  );
  // An open stream does not delay the stop.
  await follower.end('SIGTERM');
  await events.return(undefined).catch(() => {});
});

test('a password alone gets only what an ACL entry for it grants, also with skipACL', async (t) => {
  for (const config of [{}, { skipACL: 'yes' }]) {
    const server = await startOkapi({ config });
    t.after(() => server.stop());
    const client = await clientOf(t, server.port, ANN);
    await client.create('/open', 'x');
    await client.create('/ann', 'x', { acl: [ann(ALL)] });
    await client.create('/ann/open', 'x');
    await client.create('/ann/shown', 'x', { acl: [ann(READ), world(ALL)] });
    const caller = new ApiCaller(server.port, ANN, 'none');
    const read = (path: string) => codeOf(caller.get('node', { path }));
    const set = (path: string) => ({ op: 'set', path, version: -1, data: null }) as const;
    const acl = toApiAcl([world(ALL)], 'whole');

    await caller.get('node', { path: '/ann/shown' });
    await caller.change(set('/ann'), { op: 'create', path: '/ann/a/b', parents: true, acl });
    assert.equal(await read('/ann/none'), '404 NO_NODE');
    // Whether a path exists is a secret, too.
    for (const path of ['/', '/open', '/none', '/ann/open', '/ann/open/none']) {
      assert.equal(await read(path), '403 NO_AUTH', path);
    }
    const refused: readonly (readonly Api.ApiEdit[])[] = [
      [set('/open')],
      [set('/none')],
      [set('/ann/shown')],
      [{ op: 'create', path: '/made', acl }],
      [{ op: 'create', path: '/ann/open', sequential: true, acl }, set('/ann/open')],
      [{ op: 'delete', path: '/open', version: -1 }],
      [{ op: 'acl', path: '/ann/shown', version: -1, acl }],
    ];
    for (const edits of refused) {
      const { code, remedy } = await refusalOf(caller.change(...edits));
      assert.equal(code, 'NO_AUTH', JSON.stringify(edits));
      assert.match(remedy!, /^world:anyone does not apply/);
    }
  }
});
