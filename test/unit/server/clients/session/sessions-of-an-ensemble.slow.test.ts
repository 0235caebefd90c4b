/**
 * Sessions that exist on all servers of an ensemble, whichever server the client is connected to.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { create, multi, onPath, read, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

const EPHEMERAL = { flags: 1 };
const TIMEOUT_MS = 4000;

test('a session can be resumed at any server', async () => {
  const script = await EnsembleScript.start({ observerCount: 1 });
  const first = await script.session(1, { timeOutMs: TIMEOUT_MS });
  const { credentials } = first;
  assert.equal(await first.errorOf(create('/mine', EPHEMERAL)), ErrorCode.OK);
  first.disconnect();
  for (const sid of script.sids) {
    const client = script.client(sid);
    const response = await client.handshake({ ...credentials, timeOutMs: TIMEOUT_MS });
    assert.equal(response?.timeOut, TIMEOUT_MS, `server ${sid}`);
    assert.deepEqual(response.sessionId, credentials.sessionId);
    assert.equal(await client.errorOf(setData('/mine', `on ${sid}`)), ErrorCode.OK);
    client.disconnect();
  }
});

test('a write over the old connection is rejected and closes it when the client has moved', async () => {
  const script = await EnsembleScript.start();
  for (const [from, to] of [
    [1, 2],
    [2, 3],
    [3, 1],
  ] as const) {
    const old = await script.session(from);
    const path = `/from-${from}`;
    assert.equal(await old.errorOf(create(path, EPHEMERAL)), ErrorCode.OK);
    const moved = script.client(to);
    assert.notEqual(await moved.handshake(old.credentials), null);
    assert.equal(await old.errorOf(setData(path, 'from the old one')), null, `${from} to ${to}`);
    assert.equal(old.isClosed, true);
    const data = await moved.ask(read(OpCode.getData, path));
    assert.equal(Buffer.from(data?.body.readBuffer() ?? []).toString(), 'x');
    assert.equal(await moved.errorOf(setData(path, 'from the new one')), ErrorCode.OK);
  }
});

test('a multi over the old connection also closes it when the client has moved', async () => {
  const script = await EnsembleScript.start();
  const old = await script.session(1);
  await script.client(2).handshake(old.credentials);
  assert.equal(await old.errorOf(multi(OpCode.multi, [create('/a'), create('/b')])), null);
  const other = await script.session(3);
  assert.equal(await other.errorOf(read(OpCode.exists, '/a')), ErrorCode.NONODE);
});

test('a server answers «expired» when the password is wrong or the session is unknown', async () => {
  const script = await EnsembleScript.start({ observerCount: 1 });
  const owner = await script.session(script.inMode('leader'));
  const { sessionId, passwd } = owner.credentials;
  const unknown = { hi: sessionId.hi, lo: sessionId.lo ^ 0x0100_0000 };
  for (const sid of script.sids) {
    for (const credentials of [
      { sessionId, passwd: Buffer.alloc(16) },
      { sessionId: unknown, passwd },
    ]) {
      const client = script.client(sid);
      assert.equal((await client.handshake(credentials))?.timeOut, 0, `server ${sid}`);
      await script.until(() => client.isClosed);
    }
  }
  assert.equal(await owner.errorOf(create('/undisturbed')), ErrorCode.OK);
  const back = script.client(1);
  assert.notEqual((await back.handshake(owner.credentials))?.timeOut, 0);
});

test('a server closes the connection without a reply when the client has seen a later zxid', async () => {
  const script = await EnsembleScript.start();
  const client = await script.session(1);
  const lastZxidSeen = { hi: 9, lo: 0 };
  for (const sid of script.sids) {
    const ahead = script.client(sid);
    assert.equal(await ahead.handshake({ ...client.credentials, lastZxidSeen }), null);
  }
  assert.equal(await client.errorOf(create('/still-there')), ErrorCode.OK);
});

test('a session expires only when no server receives anything from its client', async () => {
  const script = await EnsembleScript.start({ observerCount: 1 });
  const clients = await Promise.all(
    script.sids.map((sid) => script.session(sid, { timeOutMs: TIMEOUT_MS })),
  );
  for (const [i, client] of clients.entries()) {
    assert.equal(await client.errorOf(create(`/of-${i + 1}`, EPHEMERAL)), ErrorCode.OK);
  }
  for (let ms = 0; ms < 5 * TIMEOUT_MS; ms += TIMEOUT_MS / 2) {
    for (const client of clients) client.send({ op: OpCode.ping });
    await script.run(TIMEOUT_MS / 2);
  }
  assert.deepEqual(
    clients.map(({ isClosed }) => isClosed),
    script.sids.map(() => false),
  );
  const [silent, ...others] = clients;
  for (let ms = 0; ms < 2 * TIMEOUT_MS; ms += TIMEOUT_MS / 4) {
    for (const client of others) client.send({ op: OpCode.ping });
    await script.run(TIMEOUT_MS / 4);
  }
  assert.equal(silent!.isClosed, true);
  assert.deepEqual(
    others.map(({ isClosed }) => isClosed),
    others.map(() => false),
  );
  for (const client of others) {
    assert.equal(await client.errorOf(read(OpCode.exists, '/of-1')), ErrorCode.NONODE);
    assert.equal(await client.errorOf(read(OpCode.exists, '/of-2')), ErrorCode.OK);
  }
});

test('a server closes the old connection of a session when it is closed at another server', async () => {
  const script = await EnsembleScript.start();
  const old = await script.session(1);
  const moved = script.client(2);
  await moved.handshake(old.credentials);
  assert.equal(await moved.errorOf({ op: OpCode.closeSession }), ErrorCode.OK);
  await script.until(() => old.isClosed);
  assert.equal((await script.client(3).handshake(old.credentials))?.timeOut, 0);
});

test('sessions keep their ephemerals and get their whole timeout when the leader fails', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const client = await script.session(leader, { timeOutMs: TIMEOUT_MS });
  const lost = await script.session(leader, { timeOutMs: TIMEOUT_MS });
  await client.errorOf(create('/mine', EPHEMERAL));
  await lost.errorOf(create('/lost', EPHEMERAL));
  script.ensemble.member(leader).stop('kill');
  const others = script.sids.filter((sid) => sid !== leader);
  await script.until(() => others.some((sid) => script.modeOf(sid) === 'leader'));
  await script.until(() => others.every((sid) => script.modeOf(sid) !== null));
  await script.run(TIMEOUT_MS / 2);
  const back = script.client(others[0]!);
  assert.equal((await back.handshake(client.credentials))?.timeOut, 10_000);
  assert.equal(await back.errorOf(read(OpCode.exists, '/lost')), ErrorCode.OK);
  await script.run(TIMEOUT_MS);
  assert.equal(await back.errorOf(read(OpCode.exists, '/lost')), ErrorCode.NONODE);
  assert.equal(await back.errorOf(read(OpCode.exists, '/mine')), ErrorCode.OK);
});

test('pipelined syncs and writes are answered in order', async () => {
  const script = await EnsembleScript.start({ observerCount: 1 });
  for (const sid of script.sids) {
    const client = await script.session(sid);
    const sent: number[] = [];
    for (let i = 0; i < 20; i++) {
      sent.push(client.send(onPath(OpCode.sync, '/')), client.send(create(`/${sid}-${i}`)));
    }
    await script.until(() => client.isClosed || client.received.length === sent.length);
    const answers = client.received.map((frame) => (frame.kind === 'reply' ? frame.xid : null));
    assert.deepEqual(answers, sent, `server ${sid}`);
  }
});

/** Duration of a write to a disk in ms: longer than the timeout of a silent session. */
const SLOW_MS = 1.25 * TIMEOUT_MS;

for (const settings of [{ request_throttle_max_requests: 1 }, { globalOutstandingLimit: 1 }]) {
  test(`a session does not expire while its requests are queued in a server (${Object.keys(settings)})`, async () => {
    const script = await EnsembleScript.start({
      observerCount: 1,
      syncLimitTicks: 100,
      settings,
    });
    for (const mode of ['leader', 'follower', 'observer']) {
      const sid = script.inMode(mode);
      // The server stops reading from the last clients, so it does not receive what they send
      // meanwhile.
      const clients = await Promise.all(
        [1, 2].map(() => script.session(sid, { timeOutMs: TIMEOUT_MS })),
      );
      for (const member of script.ensemble.members) member.diskMs = [SLOW_MS, SLOW_MS];
      for (const [i, client] of clients.entries()) {
        client.send(create(`/${mode}-${i}-a`, EPHEMERAL));
        client.send(create(`/${mode}-${i}-b`, EPHEMERAL));
      }
      await script.until(() => clients.every((each) => each.isClosed || each.received.length > 1));
      const errors = clients.map(({ received }) =>
        received.map((reply) => reply.kind === 'reply' && reply.err),
      );
      const expected = clients.map(() => [ErrorCode.OK, ErrorCode.OK]);
      assert.deepEqual(errors, expected, mode);
      // The timeout starts again with the last reply.
      await script.run(TIMEOUT_MS / 2);
      assert.ok(clients.some(({ isClosed }) => !isClosed));
      for (const member of script.ensemble.members) member.diskMs = [0, 2];
      await script.run(3 * TIMEOUT_MS);
      assert.deepEqual(
        clients.map(({ isClosed }) => isClosed),
        clients.map(() => true),
        'who is silent and waits for nothing expires',
      );
    }
  });
}

test('no server answers «expired» while it still has the ephemerals of the session', async () => {
  const script = await EnsembleScript.start({ observerCount: 1, syncLimitTicks: 100 });
  for (const sid of script.sids) {
    const client = await script.session(sid, { timeOutMs: TIMEOUT_MS });
    assert.equal(await client.errorOf(create('/mine', EPHEMERAL)), ErrorCode.OK);
    client.disconnect();
    for (const member of script.ensemble.members) member.diskMs = [SLOW_MS, SLOW_MS];
    // The leader has proposed closeSession, and no quorum has it.
    await script.run(2 * TIMEOUT_MS);
    const back = script.client(sid);
    assert.equal((await back.handshake(client.credentials))?.timeOut, 0);
    const { database } = script.ensemble.member(sid).peer!.replica;
    assert.equal(database.tree.find('/mine'), -1, `server ${sid}`);
    for (const member of script.ensemble.members) member.diskMs = [0, 2];
    // A slow operation that has begun would hold the next handshake beyond its timeout.
    await script.run(SLOW_MS);
  }
});
