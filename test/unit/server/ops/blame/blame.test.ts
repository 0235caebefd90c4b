/** Reports about znodes and clients of a standalone server. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import {
  addWatch,
  auth,
  create,
  multi,
  read,
  remove,
  setData,
} from '../../../../support/vectors/requests.ts';

const { getData, getChildren } = OpCode;

test('blame names the holder of an ephemeral znode, and the last writer with zxid and time', async () => {
  const server = await InProcessServer.start();
  const holder = server.session();
  holder.send(auth('digest', 'bob:secret'), -4);
  holder.request(create('/lock', { flags: 1 }));
  const other = server.session();
  other.request(setData('/lock', 'x'));
  const report = server.ops.blame.blame('/lock');
  deepEqual([report.exists, report.watcherCount], [true, 0]);
  deepEqual(report.holder?.users, ['digest:bob']);
  equal(report.holder?.place, 'connected to this server');
  equal(report.lastWrite?.operation, 'setData');
  equal(report.lastWrite?.client?.users?.length, 0);
  equal(report.lastWrite?.zxid, '0x4');
  equal(report.lastWrite?.client?.session === report.holder?.session, false);
  equal(JSON.stringify(report).includes('secret'), false);
});

test('blame names who has deleted a znode, also after the client has left', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.request(create('/a'));
  client.request(multi(OpCode.multi, [create('/b'), remove('/a')]));
  client.connection.reset();
  server.settle();
  const { exists, lastWrite } = server.ops.blame.blame('/a');
  deepEqual([exists, lastWrite?.operation], [false, 'delete']);
  deepEqual(
    [lastWrite?.client?.place, typeof lastWrite?.client?.address],
    ['not connected', 'string'],
  );
});

test('blame says that a znode was deleted with its session', async () => {
  const server = await InProcessServer.start();
  const client = server.session({ timeOutMs: 4000 });
  client.request(create('/lock', { flags: 1 }));
  client.connection.reset();
  server.advance(10_000);
  const { exists, holder, lastWrite } = server.ops.blame.blame('/lock');
  deepEqual([exists, holder, lastWrite?.operation], [false, null, 'closeSession']);
});

test('blame lists watchers of data, children and ancestors once', async () => {
  const server = await InProcessServer.start();
  const [writer, watcher, recursive] = [server.session(), server.session(), server.session()];
  writer.request(create('/a'));
  writer.request(create('/a/b'));
  watcher.request(read(getData, '/a/b', true));
  watcher.request(read(getChildren, '/a/b', true));
  recursive.request(addWatch('/', 1));
  equal(server.ops.blame.blame('/a/b').watcherCount, 2);
  equal(server.ops.blame.blame('/a').watchers.length, 1);
});

test('blame knows zxid and time of a znode that was written before the start', async () => {
  const server = await InProcessServer.start();
  server.session().request(create('/a'));
  const restarted = await server.crashAndRestart();
  const { lastWrite } = restarted.ops.blame.blame('/a');
  deepEqual([lastWrite?.operation, lastWrite?.zxid, lastWrite?.client], [null, '0x2', null]);
  equal(restarted.ops.blame.blame('/none').lastWrite, null);
});

test('top has the busiest clients and paths of the last minute', async () => {
  const server = await InProcessServer.start();
  const [busy, calm] = [server.session(), server.session()];
  busy.request(create('/a'));
  for (let count = 0; count < 20; count += 1) busy.request(read(getData, '/a'));
  calm.request(read(getData, '/'));
  const { clients, paths } = server.ops.blame.top(1);
  deepEqual(
    clients.map(({ reads, writes }) => [reads, writes]),
    [[20, 1]],
  );
  deepEqual(
    paths.map(({ path, reads, writes }) => [path, reads, writes]),
    [['/a', 20, 1]],
  );
  server.advance(61_000);
  deepEqual(server.ops.blame.top().paths, []);
});

test('no report shows digest credentials without a colon, which are a password', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.send(auth('digest', 'secret'), -4);
  client.request(create('/lock', { flags: 1 }));
  const { blame } = server.ops;
  deepEqual(blame.sessions().sessions[0]?.users, ['digest']);
  deepEqual(blame.blame('/lock').holder?.users, ['digest']);
});
