/** The writes of ClickHouse Keeper under the limits and guards that other writes have. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { auditText } from '../../../../../../server/ops/audit/audit-event.ts';
import { InProcessServer } from '../../../../../sim/in-process-server.ts';
import { encodeRequest } from '../../../../../support/keeper-requests.ts';
import { create, read, setAcl } from '../../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../../ensemble-script.ts';
import { ask, fill, startWithKey, WITH_KEY } from '../../../keeper-fixture.ts';
import { READ_ONLY_ACL } from '../write/prepare-fixture.ts';

const removeAll = (path: string) => ({ kind: 'removeRecursive', path, limit: -1 }) as const;
const ensure = (path: string, flags = 0) =>
  ({ kind: 'createIfNotExists', path, data: '', flags }) as const;

test('without the key, they are unknown operations', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  assert.deepEqual(ask(client, { kind: 'multi', ops: [ensure('/a')] }), {
    err: ErrorCode.MARSHALLINGERROR,
  });
  assert.equal(client.request(create('/keeper')).err, ErrorCode.OK);
  assert.deepEqual(ask(client, ensure('/a')), { err: ErrorCode.UNIMPLEMENTED });
  assert.notEqual(client.ended, undefined);
});

test('a quota is removed only by those who may change /zookeeper/quota', async () => {
  const client = (await startWithKey()).session();
  for (const path of ['/zookeeper/quota/a', '/zookeeper/quota/a/b', '/zookeeper/quota/a/b/c'])
    client.request(create(path));
  assert.equal(client.request(setAcl('/zookeeper/quota', READ_ONLY_ACL)).err, ErrorCode.OK);
  assert.equal(ask(client, removeAll('/zookeeper/quota/a/b')).err, ErrorCode.NOAUTH);
});

test('a subtree that does not fit into a transaction stays whole', async () => {
  const server = await startWithKey({ juteMaxBufferBytes: 20_000, juteMaxBufferExtraBytes: 1024 });
  const client = server.session();
  const names = fill(client, '/a', 1200);
  fill(client, '/b', 600);
  fill(client, '/c', 600);
  assert.equal(ask(client, removeAll('/a')).err, ErrorCode.NOTEMPTY);
  assert.equal(server.log.matching('does not fit into one transaction')[0]?.fields['path'], '/a');
  assert.deepEqual(ask(client, { kind: 'getChildren', path: '/a', watch: false }).names, names);
  const { results } = ask(client, { kind: 'multi', ops: [removeAll('/b'), removeAll('/c')] });
  assert.deepEqual(results, [{ err: ErrorCode.OK }, { err: ErrorCode.NOTEMPTY }]);
  assert.equal(ask(client, { kind: 'exists', path: '/b', watch: false }).stat?.numChildren, 600);
  assert.equal(ask(client, removeAll('/b')).err, ErrorCode.OK);
});

test('others read the whole subtree while its removal is prepared, and then nothing', async () => {
  const server = await startWithKey();
  const [remover, other] = [server.session(), server.session()];
  fill(other, '/a', 5000);
  remover.send(encodeRequest(removeAll('/a')));
  const counts = [];
  for (let isGone = false; !isGone;) {
    other.send(read(OpCode.getChildren, '/a'));
    server.turn();
    for (const frame of other.take()) {
      assert(frame.kind === 'reply');
      isGone = frame.err === ErrorCode.NONODE;
      if (!isGone) counts.push(frame.body.readInt());
    }
  }
  // It is prepared in steps of 500 deletes; a read takes up to two turns.
  assert(counts.length >= 5, `${counts.length} reads`);
  assert.deepEqual(new Set(counts), new Set([5000]));
});

test('thousands of short ones can wait for a long one', async () => {
  const server = await startWithKey({ globalOutstandingLimit: 100_000 });
  const client = server.session();
  fill(client, '/a', 30_000);
  const xids = client.sendTogether(
    [removeAll('/a'), ...Array(10_000).fill(removeAll('/none'))].map(encodeRequest),
  );
  server.settle();
  assert.deepEqual(
    client.takeNotes(),
    xids.map((xid) => `reply ${xid} 0`),
  );
});

test('removes of thousands of pending znodes take few turns', async () => {
  const server = await startWithKey();
  const client = server.session();
  const paths = Array.from({ length: 3000 }, (_, i) => `/n${i}`);
  const ops = [...paths.map((path) => ensure(path)), ...paths.map(removeAll)];
  client.send(encodeRequest({ kind: 'multi', ops }));
  let turnCount = 0;
  while (client.take().length === 0 && server.turn()) turnCount += 1;
  assert(turnCount < 100, `${turnCount} turns`);
  assert.deepEqual(ask(client, { kind: 'getChildren', path: '/', watch: false }).names, [
    'zookeeper',
  ]);
});

test('quotas apply, and count what a recursive remove frees', async () => {
  const server = await startWithKey({ enforceQuota: true });
  const client = server.session();
  client.request(create('/q'));
  client.request(create('/zookeeper/quota/q'));
  client.request(
    create('/zookeeper/quota/q/zookeeper_limits', {
      data: 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=3',
    }),
  );
  client.request(create('/zookeeper/quota/q/zookeeper_stats', { data: 'count=0,bytes=0' }));
  const errors = [
    ensure('/q/a'),
    ensure('/q/a/b'),
    ensure('/q/c'),
    ensure('/q/a'),
    removeAll('/q/a'),
    ensure('/q/c'),
  ].map((it) => ask(client, it).err);
  assert.deepEqual(errors, [0, 0, ErrorCode.QUOTAEXCEEDED, 0, 0, 0]);
});

test('the audit log has a line for each znode that changes, and for each failure', async () => {
  const server = await startWithKey({ audit: { directory: null } });
  const client = server.session();
  const tryRemove = (path: string) => ({ kind: 'tryRemove', path, version: -1 }) as const;
  for (const request of [
    ensure('/a'),
    ensure('/a'),
    ensure('/none/a'),
    tryRemove('/none'),
    {
      kind: 'multi',
      ops: [
        ensure('/a'),
        ensure('/a/b'),
        ensure('/a/b/e', 1),
        tryRemove('/a'),
        removeAll('/a/b'),
        { kind: 'setData', path: '/a', data: '', version: -1 },
      ],
    },
    ensure('/a/c'),
    { ...removeAll('/a'), limit: 1 },
    removeAll('/a'),
  ] as const)
    ask(client, request);
  assert.deepEqual(
    server.audited.map((it) =>
      auditText({ ...it, session: null, user: null, ip: null }).replaceAll('\t', ' '),
    ),
    [
      'operation=create znode=/a znode_type=persistent result=success',
      'operation=create znode=/none/a znode_type=persistent result=failure',
      'operation=create znode=/a/b znode_type=persistent result=success',
      'operation=create znode=/a/b/e znode_type=ephemeral result=success',
      'operation=delete znode=/a/b/e result=success',
      'operation=delete znode=/a/b result=success',
      'operation=setData znode=/a result=success',
      'operation=create znode=/a/c znode_type=persistent result=success',
      'operation=delete znode=/a result=failure',
      'operation=delete znode=/a/c result=success',
      'operation=delete znode=/a result=success',
    ],
  );
});

test('a local session cannot create an ephemeral znode with them', async () => {
  const script = await EnsembleScript.start({
    config: WITH_KEY,
    settings: { localSessionsEnabled: true },
  });
  const client = await script.session(script.inMode('follower'));
  for (const request of [ensure('/e', 1), { kind: 'multi', ops: [ensure('/e', 1)] }] as const) {
    assert.equal(await client.errorOf(encodeRequest(request)), ErrorCode.EPHEMERALONLOCALSESSION);
  }
  assert.equal(await client.errorOf(encodeRequest(ensure('/p'))), ErrorCode.OK);
});
