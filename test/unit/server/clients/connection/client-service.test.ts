/** Requests of clients, their replies, and the requests that close the connection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JuteWriter } from 'jute-ts';
import { parseConfig } from '../../../../../config/config.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { frame, requestFrame } from '../../../../support/frames.ts';
import {
  addWatch,
  auth,
  create,
  multi,
  type Operation,
  onPath,
  read,
  remove,
  setAcl,
  setData,
} from '../../../../support/vectors/requests.ts';

const { getData, getChildren } = OpCode;

function has(server: InProcessServer, path: string): boolean {
  return server.recovery.database.tree.find(path) >= 0;
}

/** Checks that the server still answers another client. */
function assertServes(server: InProcessServer): void {
  assert.equal(server.session().request(onPath(OpCode.sync, '/')).err, 0);
}

// -- unknown and malformed requests
// -----------------------------------------------------------------------

const UNKNOWN = [0, 10, 13, 20, 23, 99, 108, 999, -1, -10, -12, 0x7fff_ffff, -0x8000_0000];

for (const op of UNKNOWN) {
  test(`operation ${op} is answered UNIMPLEMENTED with zxid −1, and the connection is closed`, async () => {
    const server = await InProcessServer.start();
    const client = server.session();
    const other = server.session();
    client.send(create('/before'));
    const xid = client.send({ op, write: (w) => w.writeString('/a') });
    client.send(create('/behind'));
    server.settle();
    const replies = client.take();
    const reply = replies.at(-1);
    assert(reply?.kind === 'reply');
    assert.deepEqual([reply.xid, reply.err, reply.zxid], [xid, -6, { hi: -1, lo: -1 }]);
    assert.equal(client.ended, 'closed');
    assert.deepEqual([has(server, '/before'), has(server, '/behind')], [true, false]);
    assert.equal(other.request(create('/other')).err, 0);
  });
}

const READS = [
  OpCode.exists,
  getData,
  OpCode.getACL,
  getChildren,
  OpCode.getChildren2,
  OpCode.sync,
  OpCode.getEphemerals,
  OpCode.getAllChildrenNumber,
  OpCode.multiRead,
  OpCode.setWatches,
  OpCode.setWatches2,
  OpCode.addWatch,
  OpCode.checkWatches,
  OpCode.removeWatches,
];

const WRITES = [
  OpCode.create,
  OpCode.create2,
  OpCode.createContainer,
  OpCode.createTTL,
  OpCode.delete,
  OpCode.setData,
  OpCode.setACL,
  OpCode.multi,
  OpCode.reconfig,
];

for (const op of [...READS, ...WRITES]) {
  test(`operation ${op} with a malformed body is answered with an error, and the connection stays open`, async () => {
    const server = await InProcessServer.start();
    const client = server.session();
    const before = server.recovery.database.lastProcessedZxid.lo;
    for (const hex of ['', '0000', 'fffffffe', '7fffffff2f61']) {
      const reply = client.request({ op, write: (w) => w.writeBytes(Buffer.from(hex, 'hex')) });
      assert.equal(reply.err, -5, hex);
      assert.equal(op === OpCode.multiRead || reply.body.remaining === 0, true, hex);
    }
    assert.equal(client.ended, undefined);
    assert.equal(client.request(create('/a')).err, 0);
    const zxids = server.recovery.database.lastProcessedZxid.lo - before;
    assert.equal(zxids, WRITES.includes(op as never) ? 5 : 1, 'each malformed write takes a zxid');
  });
}

test('the server closes the connection when a request is shorter than its header', async () => {
  const server = await InProcessServer.start();
  for (const bytes of [0, 1, 4, 7]) {
    const client = server.session();
    client.connection.send(frame((w) => w.writeBytes(Buffer.alloc(bytes))));
    server.settle();
    assert.equal(client.ended, 'closed', `${bytes} bytes`);
    assert.deepEqual(client.take(), []);
  }
  assertServes(server);
});

test('the server closes the connection when it reads a frame length above jute.maxbuffer', async () => {
  const server = await InProcessServer.start({ config: { juteMaxBufferBytes: 1000 } });
  for (const length of [1001, 0x7fff_ffff, -1]) {
    const client = server.session();
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(length);
    client.connection.send(bytes);
    server.advance(500);
    assert.equal(client.ended, 'closed', `${length}`);
  }
  const client = server.session();
  // Header, path, data and its length, ACL, flags: exactly 1000.
  const largest = create('/a', { data: 'x'.repeat(1000 - 8 - 6 - 4 - 4 - 4 - 9 - 10 - 4) });
  assert.equal(requestFrame(largest, 1).length - 4, 1000);
  assert.equal(client.request(largest).err, 0);
  assertServes(server);
});

test('the server rejects a create when the list of children would exceed the configured limit', async () => {
  const server = await InProcessServer.start({
    config: { juteMaxBufferBytes: 1000, maxChildrenReplyBytes: 1000 },
  });
  const client = server.session();
  client.request(create('/list'));
  const refused = Array.from({ length: 120 }, (_, i) => i).filter(
    (i) => client.request(create(`/list/${1000 + i}`)).err !== 0,
  );
  // 84 bytes of header and Stat, 4 of count, 8 for each child.
  assert.equal(refused[0], Math.floor((1000 - 88) / 8));
  const list = server.log.matching('getChildren');
  assert.equal(list[0]?.fields['path'], '/list');
  assert.equal(client.request(read(OpCode.getChildren2, '/list')).body.remaining, 1000 - 16);
  client.request(remove('/list/1000'));
  assert.equal(client.request(create('/list/9999')).err, 0);
});

test('the server keeps serving other clients when one sends random bytes', async () => {
  const server = await InProcessServer.start();
  let seed = 12345;
  const next = (): number => {
    seed = (Math.imul(seed, 1103515245) + 12345) >>> 0;
    return seed >>> 8;
  };
  for (let round = 0; round < 300; round += 1) {
    const client = server.session();
    const body = Buffer.from(Array.from({ length: next() % 64 }, () => next() & 0xff));
    const op = [...READS, ...WRITES, OpCode.auth, OpCode.sasl, next() % 120][next() % 26] ?? 1;
    client.send({ op, write: (w: JuteWriter) => w.writeBytes(body) });
    server.settle();
    client.connection.reset();
  }
  server.settle();
  assertServes(server);
  assert.deepEqual(server.fatals, []);
});

// -- authentication
// ---------------------------------------------------------------------------------------

test('an auth request adds an identity, and is answered immediately with zxid 0', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  server.isDiskHeld = true;
  client.send(create('/a'));
  client.send(auth('digest', 'user:password'), -4);
  server.settle();
  const [reply] = client.take();
  assert(reply?.kind === 'reply');
  assert.deepEqual([reply.xid, reply.err, reply.zxid], [-4, 0, { hi: 0, lo: 0 }]);
  server.isDiskHeld = false;
  server.settle();
  const { body } = client.request({ op: OpCode.whoAmI });
  assert.equal(body.readCount(8), 2);
});

test('auth requests add up identities, and do not repeat one that the client has', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  for (const credentials of ['a:1', 'b:2', 'a:1']) client.request(auth('digest', credentials), -4);
  assert.equal(client.request({ op: OpCode.whoAmI }).body.readCount(8), 3);
  assert.equal(client.request(auth('ip', ''), -4).err, 0);
  assert.equal(client.request({ op: OpCode.whoAmI }).body.readCount(8), 3);
});

test('a node with the ACL scheme «auth» is accessible only to the identities of its creator', async () => {
  const server = await InProcessServer.start();
  const owner = server.session();
  const other = server.session();
  const acl = [{ perms: 31, id: { scheme: 'auth', id: '' } }];
  assert.equal(owner.request(create('/mine', { acl })).err, -114, 'nothing is proven yet');
  owner.request(auth('digest', 'user:password'), -4);
  assert.equal(owner.request(create('/mine', { acl })).err, 0);
  assert.equal(owner.request(read(getData, '/mine')).err, 0);
  for (const request of [read(getData, '/mine'), setData('/mine', 'x'), create('/mine/x')]) {
    assert.equal(other.request(request).err, -102);
  }
  other.request(auth('digest', 'user:wrong'), -4);
  assert.equal(other.request(read(getData, '/mine')).err, -102);
  other.request(auth('digest', 'user:password'), -4);
  assert.equal(other.request(read(getData, '/mine')).err, 0);
});

test('the server permits every operation to the super user', async () => {
  const server = await InProcessServer.start({
    config: { superDigest: 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=' },
  });
  const client = server.session();
  client.request(create('/closed', { acl: [{ perms: 1, id: { scheme: 'ip', id: '9.9.9.9' } }] }));
  assert.equal(client.request(setData('/closed', 'x')).err, -102);
  client.request(auth('digest', 'super:test'), -4);
  assert.equal(client.request(setData('/closed', 'x')).err, 0);
  assert.equal(client.request(setData('/zookeeper/config', 'x')).err, 0);
});

/** Packets that fail to authenticate. */
const FAILURES: readonly (readonly [what: string, packet: Operation])[] = [
  ['an unknown scheme', auth('kerberos', 'x')],
  ['the scheme of everybody', auth('world', 'anyone')],
  ['the scheme super', auth('super', '')],
  [
    'a null scheme',
    { op: OpCode.auth, write: (w) => [0, -1, -1].forEach((n) => void w.writeInt(n)) },
  ],
  [
    'digest without data',
    {
      op: OpCode.auth,
      write: (w) => {
        w.writeInt(0);
        w.writeString('digest');
        w.writeBuffer(null);
      },
    },
  ],
];

for (const [what, packet] of FAILURES) {
  test(`an auth request with ${what} is answered AUTHFAILED, and the connection is closed`, async () => {
    const server = await InProcessServer.start();
    const client = server.session();
    client.send(packet, -4);
    client.send(create('/behind'));
    server.settle();
    assert.deepEqual(client.takeNotes(), ['reply -4 -115']);
    assert.equal(client.ended, 'closed');
    assert.equal(has(server, '/behind'), false);
    assert.equal(server.peer.stats.authFailedCount, 1);
    assert.equal(server.log.matching('authentication failed').length, 1);
  });
}

test('the server closes the connection without a reply when an AuthPacket is malformed', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.send({ op: OpCode.auth, write: (w) => w.writeInt(5) }, -4);
  server.settle();
  assert.deepEqual(client.take(), []);
  assert.equal(client.ended, 'closed');
});

test('the server without users of SASL answers a token with an empty one, and continues to serve the client', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  const reply = client.request({ op: OpCode.sasl, write: (w) => w.writeBuffer(Buffer.from('x')) });
  assert.deepEqual([reply.err, reply.body.readBuffer()], [0, null]);
  assert.equal(client.request(create('/a')).err, 0);
});

for (const { name, keepsFailedClients, schemes, expected } of [
  { name: 'by default', keepsFailedClients: false, schemes: [], expected: -115 },
  { name: 'when SASL is required', keepsFailedClients: true, schemes: ['sasl'], expected: -124 },
  { name: 'with allowSaslFailedClients', keepsFailedClients: true, schemes: [], expected: 0 },
]) {
  test(`the server answers a failed authentication by SASL with ${expected} ${name}`, async () => {
    const { config } = parseConfig('dataDir=/data\nclientPort=2181', {
      file: 'zoo.cfg',
      systemProperties: new Map(),
    });
    const sasl = { ...config.sasl, users: new Map([['bob', 'b0b']]), keepsFailedClients };
    const enforceAuth = { enabled: schemes.length > 0, schemes };
    const server = await InProcessServer.start({ config: { sasl, enforceAuth } });
    const client = server.session();
    const token = (text: string) =>
      client.request({ op: OpCode.sasl, write: (w) => w.writeBuffer(Buffer.from(text)) });
    assert.match(`${Buffer.from(token('').body.readBuffer() ?? [])}`, /^realm="zk-sasl-md5",/);
    const reply = token('username="bob"');
    assert.deepEqual([reply.err, reply.body.readBuffer()], [expected, null]);
    assert.equal(client.ended, expected === 0 ? undefined : 'closed');
    if (expected === 0) assert.equal(client.request(create('/a')).err, 0);
    assert.equal(server.log.matching('authentication failed').length, 1);
  });
}

test('the server rejects every request before authentication when enforce.auth is set, even a ping', async () => {
  const config = { enforceAuth: { enabled: true, schemes: ['digest'] } };
  for (const request of [{ op: OpCode.ping }, create('/a'), { op: OpCode.closeSession }]) {
    const server = await InProcessServer.start({ config });
    const client = server.session();
    const xid = client.send(request);
    server.settle();
    assert.deepEqual(client.takeNotes(), [`reply ${xid} -124`]);
    assert.equal(client.ended, 'closed');
    assert.equal(has(server, '/a'), false);
  }
});

test('the server accepts a client with one of the required schemes when enforce.auth is set', async () => {
  const config = { enforceAuth: { enabled: true, schemes: ['sasl', 'digest'] } };
  const server = await InProcessServer.start({ config });
  const client = server.session();
  assert.equal(client.request(auth('digest', 'user:password'), -4).err, 0);
  assert.equal(client.request(create('/a')).err, 0);
});

test('a client that expects another ensemble is disconnected without a reply, and keeps its session', async () => {
  const authProviders = [{ name: '1', className: 'Ensemble', scheme: 'ensemble' }];
  const names: readonly (readonly [known: string[], presented: string, accepted: boolean])[] = [
    [['foo', 'bar'], 'bar', true],
    [['foo', 'bar'], '', true],
    [[], 'goo', true],
    [['foo', 'bar'], 'goo', false],
  ];
  for (const [ensembleNames, presented, isAccepted] of names) {
    const server = await InProcessServer.start({ config: { authProviders, ensembleNames } });
    const client = server.session();
    client.send(auth('ensemble', presented), -4);
    server.settle();
    assert.deepEqual(client.takeNotes(), isAccepted ? ['reply -4 0'] : [], presented);
    assert.equal(client.ended, isAccepted ? undefined : 'closed', presented);
    assert.equal(server.peer.metrics.ensemble_auth_fail.value, isAccepted ? 0 : 1, presented);
    if (!isAccepted) continue;
    const acl = [{ perms: 31, id: { scheme: 'ensemble', id: presented } }];
    assert.equal(client.request(create('/a', { acl })).err, ErrorCode.INVALIDACL, presented);
  }
});

test('an identity applies to later requests, not to pending ones', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  const acl = [{ perms: 31, id: { scheme: 'digest', id: 'user:tpUq/4Pn5A64fVZyQ0gOJ8ZWqkY=' } }];
  client.request(create('/closed', { acl }));
  server.isDiskHeld = true;
  client.send(create('/slow'));
  const before = client.send(read(getData, '/closed'));
  client.send(auth('digest', 'user:password'), -4);
  const after = client.send(read(getData, '/closed'));
  server.settle();
  server.isDiskHeld = false;
  server.settle();
  assert.deepEqual(client.takeNotes().slice(-2), [`reply ${before} -102`, `reply ${after} 0`]);
});

// -- watches
// ----------------------------------------------------------------------------------------------

test('a watch event is sent before the reply to its write, and before any later read', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  const watcher = server.session();
  client.request(create('/a'));
  for (const each of [client, watcher]) each.request(read(getData, '/a', true));
  const write = client.send(setData('/a', 'x'));
  const later = client.send(read(getData, '/a'));
  const theirs = watcher.send(read(getData, '/a'));
  server.settle();
  assert.deepEqual(client.takeNotes(), [`event 3 /a`, `reply ${write} 0`, `reply ${later} 0`]);
  assert.deepEqual(watcher.takeNotes().at(-1), `event 3 /a`);
  assert.equal(theirs, 2);
});

test('a watch event has the zxid of its change, and none when setWatches triggers it', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.request(create('/a'));
  client.request(read(getData, '/a', true));
  client.send(setData('/a', 'x'));
  server.settle();
  const [event, reply] = client.take();
  assert(event?.kind === 'event' && reply?.kind === 'reply');
  assert.deepEqual(event.zxid, reply.zxid);
  client.send({
    op: OpCode.setWatches,
    write: (w) => {
      w.writeLong({ hi: 0, lo: 0 });
      w.writeCount(1);
      w.writeString('/a');
      w.writeCount(0);
      w.writeCount(0);
    },
  });
  server.settle();
  const [missed, done] = client.take();
  assert(missed?.kind === 'event' && done?.kind === 'reply');
  assert.deepEqual([missed.type, missed.path, missed.zxid], [3, '/a', { hi: -1, lo: -1 }]);
});

test('a client without READ permission receives no event, and its watch is removed', async () => {
  const server = await InProcessServer.start();
  const owner = server.session();
  const watcher = server.session();
  owner.request(create('/a'));
  watcher.request(read(getData, '/a', true));
  watcher.request(addWatch('/', 1));
  owner.request(setAcl('/a', [{ perms: 31, id: { scheme: 'ip', id: '9.9.9.9' } }]));
  owner.request(remove('/a'));
  server.settle();
  assert.deepEqual(watcher.takeNotes(), []);
  owner.request(create('/a'));
  assert.deepEqual(watcher.takeNotes(), ['event 1 /a'], 'the recursive watch is still there');
});

test('the server removes the watches of a connection when it closes', async () => {
  const server = await InProcessServer.start();
  const COUNT = 20;
  const clients = Array.from({ length: COUNT }, () => server.session());
  for (const [i, client] of clients.entries()) {
    client.request(read(OpCode.exists, `/n${i}`, true));
    client.request(read(getChildren, '/', true));
    client.request(addWatch(`/p${i}`, i % 2));
  }
  const watchCount = (): number => {
    let count = 0;
    server.peer.metrics.dump((name, value) => {
      if (name === 'watch_count') count = Number(value);
    });
    return count;
  };
  assert.equal(watchCount(), COUNT * 3 + COUNT / 2);
  for (const [i, client] of clients.entries()) {
    if (i % 3 === 0) client.connection.reset();
    else if (i % 3 === 1) client.connection.finish();
    else client.send({ op: OpCode.closeSession });
  }
  server.settle();
  assert.equal(watchCount(), 0);
});

test('the events of a multi are sent in the order of its operations, before its reply', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  client.request(create('/a'));
  client.request(addWatch('/a', 0));
  client.request(addWatch('/', 1));
  const xid = client.send(
    multi(OpCode.multi, [create('/a/x'), setData('/a', 'x'), remove('/a/x')]),
  );
  server.settle();
  assert.deepEqual(client.takeNotes(), [
    'event 1 /a/x',
    'event 4 /a',
    'event 3 /a',
    'event 2 /a/x',
    'event 4 /a',
    `reply ${xid} 0`,
  ]);
});

/** Returns everything that the client received after `send`, as notes. */
function answersTo(server: InProcessServer, client: NetworkClient, send: () => void): string[] {
  send();
  server.settle();
  return client.takeNotes();
}

test('each write receives its own reply when several are pending', async () => {
  const server = await InProcessServer.start();
  const client = server.session();
  const ttl = create('/c', { op: OpCode.createContainer, flags: 4 });
  const notes = answersTo(server, client, () => {
    for (const request of [create('/a'), create('/a'), ttl, setData('/a', 'x', 9), remove('/x')]) {
      client.send(request);
    }
  });
  assert.deepEqual(notes, [
    'reply 1 0',
    'reply 2 -110',
    'reply 3 0',
    'reply 4 -103',
    'reply 5 -101',
  ]);
});

// -- the end of a turn ----------------------------------------------------------------------------

test('a reply is sent before the end of a turn when the turn takes long', async () => {
  const server = await InProcessServer.start();
  const [reader, ...leaving] = [server.session(), server.session(), server.session()];
  reader.send(read(getData, '/zookeeper'));
  reader.connection.step();
  const repliesAfterNextClientLeaves = (): number => {
    const client = leaving.pop();
    client?.connection.finish();
    client?.connection.step();
    reader.connection.step();
    return reader.take().length;
  };
  assert.equal(repliesAfterNextClientLeaves(), 0);
  server.clock.pass(5);
  assert.equal(repliesAfterNextClientLeaves(), 1);
  server.settle();
  assert.deepEqual(reader.take(), []);
});
