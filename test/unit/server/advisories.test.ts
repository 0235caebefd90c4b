/**
 * The security advisories of Apache ZooKeeper that SECURITY.md lists, on a server in this process.
 * Those about TLS, HTTP and peers are tested elsewhere; each title has the id of its advisory.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { type ACL, readACL } from '../../../protocol/generated/data.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE, Permission, READ_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { AddWatchMode, WatcherType } from '../../../protocol/watch-event.ts';
import { digestResponse } from '../../../security/sasl/digest-md5/digest-response.ts';
import { auditText } from '../../../server/ops/audit/audit-event.ts';
import { checkQuota } from '../../../storage/tree/quota.ts';
import { InProcessServer, simConfig } from '../../sim/in-process-server.ts';
import type { NetworkClient } from '../../sim/network-client.ts';
import type { SentOperation } from '../../support/frames.ts';
import * as ask from '../../support/vectors/requests.ts';
import { create, logged, newTree } from '../storage/tree-txns.ts';

const OWNER = { scheme: 'digest', id: digestId('owner', 'secret') };
const PRIVATE: readonly ACL[] = [{ perms: Permission.ALL, id: OWNER }];

function must(client: NetworkClient, operation: SentOperation): void {
  assert.equal(client.request(operation).err, ErrorCode.OK);
}

async function startWithClients() {
  const server = await InProcessServer.start();
  const owner = server.session();
  must(owner, ask.auth('digest', 'owner:secret'));
  return { server, owner, anonymous: server.session() };
}

function eventsOf(server: InProcessServer, client: NetworkClient): (string | null)[] {
  server.settle();
  return client.take().flatMap((frame) => (frame.kind === 'event' ? [frame.path] : []));
}

test('CVE-2017-5637: wchp and wchc are not executed by default', async () => {
  const { server, owner } = await startWithClients();
  owner.request(ask.read(OpCode.exists, '/watched', true));
  for (const word of ['wchp', 'wchc']) {
    const connection = server.connect();
    connection.send(Buffer.from(word));
    server.settle();
    assert.match(connection.take().toString(), /^wch. is not executed because it is not in/);
  }
});

test('CVE-2019-0201: getACL needs a permission, and shows hashes only with ADMIN', async () => {
  const { owner, anonymous } = await startWithClients();
  must(owner, ask.create('/private', { acl: PRIVATE }));
  must(owner, ask.create('/readable', { acl: [...PRIVATE, ...READ_ACL_UNSAFE] }));
  assert.equal(anonymous.request(ask.onPath(OpCode.getACL, '/private')).err, ErrorCode.NOAUTH);
  const firstId = (client: NetworkClient): string | null => {
    const { body } = client.request(ask.onPath(OpCode.getACL, '/readable'));
    body.readInt();
    return readACL(body).id.id;
  };
  assert.deepEqual([firstId(anonymous), firstId(owner)], ['owner:x', OWNER.id]);
});

test('CVE-2024-23944: a persistent watch reports no node that its client may not read', async () => {
  const { server, owner, anonymous } = await startWithClients();
  must(anonymous, ask.addWatch('/', AddWatchMode.PERSISTENT_RECURSIVE));
  must(owner, ask.create('/private', { acl: PRIVATE }));
  must(owner, ask.setData('/private', 'x'));
  must(owner, ask.remove('/private'));
  must(owner, ask.multi(OpCode.multi, [ask.create('/in-a-multi', { acl: PRIVATE })]));
  must(owner, ask.create('/ephemeral', { acl: PRIVATE, flags: 1 }));
  must(owner, ask.create('/public'));
  must(owner, { op: OpCode.closeSession });
  assert.deepEqual(eventsOf(server, anonymous), ['/public']);
});

test('CVE-2026-59739: setWatches reports no change of a node that its client may not read', async () => {
  for (const request of [ask.setWatches, ask.setWatches2]) {
    for (const list of ['dataWatches', 'existWatches', 'childWatches']) {
      const { server, owner, anonymous } = await startWithClients();
      must(owner, ask.create('/private', { acl: PRIVATE }));
      must(owner, ask.create('/public'));
      for (const client of [owner, anonymous]) {
        client.send(request(INT64_ZERO, { [list]: ['/private', '/public'] }));
      }
      assert.deepEqual(eventsOf(server, owner), ['/private', '/public']);
      assert.deepEqual(eventsOf(server, anonymous), ['/public']);
      // A missing watch would reveal the change, too.
      must(anonymous, ask.onWatches(OpCode.checkWatches, '/private', WatcherType.Any));
    }
  }
});

test('CVE-2026-79993: a client cannot send deleteContainer', async () => {
  const { server, owner, anonymous } = await startWithClients();
  must(owner, ask.create('/private', { acl: PRIVATE }));
  must(owner, ask.create('/private/node', { acl: PRIVATE }));
  const { err } = anonymous.request(ask.onPath(OpCode.deleteContainer, '/private/node'));
  assert.equal(err, ErrorCode.UNIMPLEMENTED);
  const inMulti = ask.multi(OpCode.multi, [ask.onPath(OpCode.deleteContainer, '/private/node')]);
  assert.equal(server.session().request(inMulti).err, ErrorCode.MARSHALLINGERROR);
  must(owner, ask.read(OpCode.exists, '/private/node'));
});

test('CVE-2026-84439: a user name or an ACL cannot add a field to the audit log', async () => {
  const server = await InProcessServer.start({ config: { audit: { directory: null } } });
  const client = server.session();
  const forged = 'eve\tresult=forged\nuser=admin';
  must(client, ask.auth('digest', `${forged}:password`));
  must(client, ask.setAcl('/', [{ perms: 31, id: { scheme: 'digest', id: `${forged}:hash` } }]));
  const fields = auditText(server.audited.at(-1)!).split(/[\t\n]/);
  assert.deepEqual(
    fields.map((field) => field.split('=', 1)[0]),
    ['session', 'user', 'ip', 'operation', 'znode', 'acl', 'result'],
  );
});

test('CVE-2026-100235: a write is checked against an ACL that is not yet committed', async () => {
  const { server, owner, anonymous } = await startWithClients();
  must(owner, ask.create('/a'));
  must(owner, ask.create('/a/child'));
  server.isDiskHeld = true;
  owner.send(ask.setAcl('/a', PRIVATE));
  server.settle();
  const writes = [
    ask.setData('/a', 'x'),
    ask.create('/a/new'),
    ask.remove('/a/child'),
    ask.setAcl('/a', OPEN_ACL_UNSAFE),
  ];
  anonymous.sendTogether(writes);
  server.settle();
  assert.deepEqual(owner.take(), []);
  server.isDiskHeld = false;
  server.settle();
  assert.deepEqual(
    anonymous.take().map((frame) => frame.kind === 'reply' && frame.err),
    writes.map(() => ErrorCode.NOAUTH),
  );
});

test('CVE-2026-100252: a client of DIGEST-MD5 cannot choose its identity', async () => {
  // Apache's server 3.9.5 finds no short name for this user, and then believes the client.
  const [user, password] = ['eve@OTHER', 'secret'];
  const users = new Map([[user, password]]);
  const sasl = { ...simConfig().sasl, users, superUsers: new Set(['admin']) };
  const client = (await InProcessServer.start({ config: { sasl } })).session();
  const say = (token: string) =>
    client.request({ op: OpCode.sasl, write: (w) => w.writeBuffer(Buffer.from(token)) });
  const [, nonce = ''] = /nonce="(.*?)"/.exec(Buffer.from(say('').body.readBuffer()!).toString())!;
  const [uri, realm] = ['zookeeper/zk-sasl-md5', 'zk-sasl-md5'];
  const bytes = { nonce: Buffer.from(nonce), cnonce: Buffer.from('c') };
  const facts = { user, password, uri, realm, ...bytes, authzid: Buffer.from('admin') };
  const { err } = say(
    `username="${user}",realm="${realm}",nonce="${nonce}",nc=00000001,cnonce="c",qop=auth,` +
      `digest-uri="${uri}",authzid="admin",response=${digestResponse(facts, 'client')}`,
  );
  assert.equal(err, ErrorCode.AUTHFAILED);
});

test('CVE-2026-100300: invalid quota nodes are refused', async () => {
  const client = (await InProcessServer.start()).session();
  const isRefused = (operation: SentOperation): void =>
    assert.equal(client.request(operation).err, ErrorCode.BADARGUMENTS);
  const texts = [null, 'x', 'count=', '=;=,', `count=${'9'.repeat(19)}`, 'a=1,'.repeat(129)];
  must(client, ask.create('/zookeeper/quota/a'));
  for (const name of ['zookeeper_limits', 'zookeeper_stats']) {
    const path = `/zookeeper/quota/a/${name}`;
    for (const data of texts) isRefused(ask.create(path, { data }));
    must(client, ask.create(path, { data: 'count=1' }));
    for (const data of texts) isRefused(ask.setData(path, data));
    must(client, ask.setData(path, 'a=1,'.repeat(128)));
    isRefused(ask.create(`/zookeeper/quota/${name}`, { data: 'count=1' }));
  }
});

test('CVE-2026-100300: invalid quota nodes in an older log do not stop a server', () => {
  for (const text of [null, 'x', 'count=x,bytes=', '=;=,', 'count=1e99']) {
    const data = text === null ? null : Buffer.from(text);
    const folders = ['/zookeeper/quota/a', '/zookeeper/quota/absent', '/zookeeper/quotas'];
    const quotas = [...folders, '/zookeeper/quota'].flatMap((folder) =>
      ['stats', 'limits'].map((name) => create(`${folder}/zookeeper_${name}`, { data })),
    );
    const tree = newTree();
    const ops = [...['/a', ...folders].map((path) => create(path)), ...quotas, create('/a/child')];
    for (const [index, op] of ops.entries()) tree.apply(logged(index + 1, op));
    assert.deepEqual([tree.quotaPrefix('/a/child'), tree.quotaPrefix('/b')], ['/a', null]);
    assert.equal(checkQuota(tree, { path: '/a/b', bytesDiff: 1, countDiff: 1 }).kind, 'within');
  }
});
