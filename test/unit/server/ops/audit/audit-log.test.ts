/** The audit log of a server with the operations of one client. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { writeReconfigRequest } from '../../../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { auditText } from '../../../../../server/ops/audit/audit-event.ts';
import { InProcessServer, simConfig } from '../../../../sim/in-process-server.ts';
import {
  auth,
  create,
  createTtl,
  multi,
  read,
  remove,
  setAcl,
  setData,
} from '../../../../support/vectors/requests.ts';

const NO_CHANGE = {
  joiningServers: null,
  leavingServers: null,
  newMembers: null,
  curConfigId: INT64_MINUS_ONE,
};

/** Starts a server with an audit log. */
function start(): Promise<InProcessServer> {
  return InProcessServer.start({
    config: { audit: { directory: null }, extendedTypesEnabled: true },
  });
}

/** Returns the audit lines without session, user and address. */
function linesOf(server: InProcessServer): string[] {
  return server.audited.map((event) =>
    auditText({ ...event, session: null, user: null, ip: null }).replaceAll('\t', ' '),
  );
}

test('the audit log has the lines of Apache ZooKeeper for each write, successful or not', async () => {
  const server = await start();
  const client = server.session();
  client.send(auth('digest', 'bob:secret'), -4);
  client.request(create('/a'));
  client.request(create('/a'));
  client.request(create('/a/s-', { flags: 2 }));
  client.request(create('/a/e', { flags: 1 }));
  client.request(setData('/a', 'x'));
  client.request(setData('/a', 'x', 77));
  client.request(
    multi(OpCode.multi, [create('/m'), create('/m/s', { flags: 3 }), setData('/m', 'x')]),
  );
  client.request(multi(OpCode.multi, [create('/m2'), remove('/none')]));
  client.request(remove('/none'));
  client.request(remove('/a/e'));
  client.request({ op: OpCode.closeSession, write: () => {} });
  deepEqual(linesOf(server), [
    'operation=create znode=/a znode_type=persistent result=success',
    'operation=create znode=/a znode_type=persistent result=failure',
    'operation=create znode=/a/s-0000000000 znode_type=persistent_sequential result=success',
    'operation=create znode=/a/e znode_type=ephemeral result=success',
    'operation=setData znode=/a result=success',
    'operation=setData znode=/a result=failure',
    'operation=create znode=/m znode_type=persistent result=success',
    'operation=create znode=/m/s0000000000 znode_type=ephemeral_sequential result=success',
    'operation=setData znode=/m result=success',
    'operation=multiOperation result=failure',
    'operation=delete znode=/none result=failure',
    'operation=delete znode=/a/e result=success',
    'operation=ephemeralZNodeDeletionOnSessionCloseOrExpire znode=/m/s0000000000 result=success',
  ]);
  const { user, ip, session } = server.audited[0] ?? {};
  deepEqual([user, ip], [`bob,${ip}`, ip]);
  const last = server.audited.at(-1);
  deepEqual([last?.session, last?.user, last?.ip], [session, 'okapi', undefined]);
});

test('audit.excludeSetData omits only successful changes of data below its paths', async () => {
  const audit = { directory: null, excludedSetData: ['/v'] };
  const server = await InProcessServer.start({ config: { audit } });
  const client = server.session();
  for (const path of ['/v', '/v/lease', '/vault']) client.request(create(path));
  client.request(setData('/v', 'x'));
  client.request(multi(OpCode.multi, [setData('/v/lease', 'x'), setData('/vault', 'x')]));
  client.request(setData('/v/lease', 'x', 77));
  client.request(remove('/v/lease'));
  deepEqual(linesOf(server).slice(2), [
    'operation=create znode=/vault znode_type=persistent result=success',
    'operation=setData znode=/vault result=success',
    'operation=setData znode=/v/lease result=failure',
    'operation=delete znode=/v/lease result=success',
  ]);
});

test('the audit log shows ACLs in the format of Apache ZooKeeper, without hashes', async () => {
  const server = await start();
  const client = server.session();
  client.request(create('/a'));
  const acl = [
    { perms: 31, id: { scheme: 'world', id: 'anyone' } },
    { perms: 1, id: { scheme: 'digest', id: 'bob:hash=' } },
  ];
  client.request(setAcl('/a', acl));
  equal(
    linesOf(server).at(-1),
    'operation=setAcl znode=/a acl=world:anyone:cdrwadigest:bob:x:r result=success',
  );
});

test('the audit log has a write whose client disconnects before the reply', async () => {
  const server = await start();
  const client = server.session();
  server.isDiskHeld = true;
  client.send(create('/a'));
  server.settle();
  client.connection.reset();
  server.isDiskHeld = false;
  server.settle();
  deepEqual(linesOf(server), ['operation=create znode=/a znode_type=persistent result=success']);
});

test('auditText escapes characters that could forge a field, a line or a path', () => {
  const text = auditText({
    operation: 'delete',
    znode: '/a\tresult=x\n\u2028\u009b\u202eb',
    result: 'failure',
  });
  equal(
    text,
    'operation=delete\tznode=/a\\u0009result=x\\u000a\\u2028\\u009b\\u202eb\tresult=failure',
  );
});

test('the audit log has a write that the throttle refuses, but not such a read', async () => {
  const requestThrottle = { ...simConfig().requestThrottle, maxRequests: 1 };
  const server = await InProcessServer.start({
    config: { audit: { directory: null }, requestThrottle, throttledOpWaitMs: 500 },
  });
  const [first, writer, reader] = [server.session(), server.session(), server.session()];
  server.isDiskHeld = true;
  first.send(create('/a'));
  server.settle();
  writer.send(create('/late'));
  reader.send(read(OpCode.exists, '/a'));
  server.advance(1000);
  server.isDiskHeld = false;
  server.settle();
  const refused = [`reply 1 ${ErrorCode.THROTTLEDOP}`];
  deepEqual([writer.takeNotes(), reader.takeNotes()], [refused, refused]);
  deepEqual(linesOf(server), [
    'operation=create znode=/a znode_type=persistent result=success',
    'operation=create result=failure',
  ]);
});

test('the audit log has malformed writes, unknown modes and a reconfig as failures', async () => {
  const server = await start();
  const client = server.session();
  client.request(create('/a', { flags: 77 }));
  client.request({
    op: OpCode.reconfig,
    write: (w) => writeReconfigRequest(w, NO_CHANGE),
  });
  client.send({ op: OpCode.setData });
  server.settle();
  deepEqual(linesOf(server), [
    'operation=create znode=/a znode_type=unknown result=failure',
    'operation=reconfig result=failure',
    'operation=setData result=failure',
  ]);
});

test('the audit log has the containers and TTL nodes that the server deletes', async () => {
  const server = await start();
  const client = server.session();
  client.request(create('/c', { op: OpCode.createContainer, flags: 4 }));
  client.request(create('/c/child'));
  client.request(remove('/c/child'));
  client.request(createTtl('/t', 1));
  server.advance(server.config.container.checkIntervalMs + 1000);
  deepEqual(server.audited.slice(4).map(auditText).sort(), [
    'user=okapi\toperation=delete\tznode=/c\tresult=success',
    'user=okapi\toperation=delete\tznode=/t\tresult=success',
  ]);
});
