/** Sessions that exist on one server only (`localSessionsEnabled`). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { create, multi, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

const LOCAL = { localSessionsEnabled: true };
const UPGRADING = { ...LOCAL, localSessionsUpgradingEnabled: true };
const TIMEOUT_MS = 4000;
const OPERATOR = { user: 'root', ip: '10.0.0.9' };

function sessionCounts(script: EnsembleScript): readonly number[] {
  return script.ensemble.members.map(({ peer }) => peer!.replica.database.sessions.size);
}

test('a local session can write, creates no txn, and exists on its server only', async () => {
  const script = await EnsembleScript.start({ observerCount: 1, settings: LOCAL });
  for (const sid of script.sids) {
    const client = await script.session(sid, { timeOutMs: TIMEOUT_MS });
    assert.equal(await client.errorOf(create(`/by-${sid}`)), ErrorCode.OK);
    assert.deepEqual(sessionCounts(script), [0, 0, 0, 0]);
    client.disconnect();
    const again = script.client(sid);
    assert.equal((await again.handshake(client.credentials))?.timeOut, 10_000, `on ${sid} again`);
    const elsewhere = script.client((sid % script.sids.length) + 1);
    assert.equal(
      (await elsewhere.handshake(client.credentials))?.timeOut,
      0,
      `of ${sid} elsewhere`,
    );
    assert.equal(await again.errorOf({ op: OpCode.closeSession }), ErrorCode.OK);
    assert.equal((await script.client(sid).handshake(client.credentials))?.timeOut, 0);
  }
});

test('a local session expires on its server', async () => {
  const script = await EnsembleScript.start({ settings: LOCAL });
  const clients = await Promise.all(
    script.sids.map((sid) => script.session(sid, { timeOutMs: TIMEOUT_MS })),
  );
  await script.run(TIMEOUT_MS / 2);
  for (const client of clients) client.send({ op: OpCode.ping });
  await script.run(TIMEOUT_MS - 1000);
  assert.ok(clients.every(({ isClosed }) => !isClosed));
  await script.run(2000);
  assert.ok(clients.every(({ isClosed }) => isClosed));
});

test('a local session cannot create ephemerals when upgrading is disabled', async () => {
  const script = await EnsembleScript.start({ settings: LOCAL });
  for (const sid of script.sids) {
    const client = await script.session(sid);
    const ephemeral = create(`/by-${sid}`, { flags: 1 });
    assert.equal(await client.errorOf(ephemeral), ErrorCode.EPHEMERALONLOCALSESSION);
    const both = multi(OpCode.multi, [create(`/with-${sid}`), ephemeral]);
    assert.equal(await client.errorOf(both), ErrorCode.EPHEMERALONLOCALSESSION);
    assert.equal(await client.errorOf(read(OpCode.exists, `/with-${sid}`)), ErrorCode.NONODE);
    assert.equal(await client.errorOf(create(`/plain-${sid}`)), ErrorCode.OK);
  }
});

test('a local session becomes a global one when it creates its first ephemeral', async () => {
  const script = await EnsembleScript.start({ observerCount: 1, settings: UPGRADING });
  for (const sid of script.sids) {
    const path = `/by-${sid}`;
    const client = await script.session(sid, { timeOutMs: TIMEOUT_MS });
    const ephemeral = create(path, { flags: 1 });
    const request = sid % 2 === 0 ? ephemeral : multi(OpCode.multi, [ephemeral]);
    // A request that is sent after it is executed after it.
    client.send(request);
    assert.equal(await client.errorOf(read(OpCode.exists, path)), ErrorCode.OK);
    client.disconnect();
    const moved = script.client((sid % script.sids.length) + 1);
    const response = await moved.handshake({ ...client.credentials, timeOutMs: TIMEOUT_MS });
    assert.equal(response?.timeOut, TIMEOUT_MS, `of ${sid} elsewhere`);
    assert.equal(await moved.errorOf(read(OpCode.exists, path)), ErrorCode.OK);
    moved.disconnect();
    await script.run(2 * TIMEOUT_MS);
    const other = await script.session(sid);
    assert.equal(await other.errorOf(read(OpCode.exists, path)), ErrorCode.NONODE, path);
  }
});

for (const mode of ['leader', 'observer']) {
  test(`${mode}: a session whose upgrade arrives during its handshake has not expired`, async () => {
    const script = await EnsembleScript.start({ observerCount: 1, settings: UPGRADING });
    const { network, members } = script.ensemble;
    const leader = script.ensemble.member(script.inMode('leader'));
    const [origin, other] = members.filter(({ sid }) => script.modeOf(sid) === 'follower');
    const { sid, name } = script.ensemble.member(script.inMode(mode));
    const client = await script.session(origin!.sid);
    const moved = script.client(sid);
    await script.run(100);
    // The leader does not know the session when it is asked. The sync waits for this route.
    const [from, to] = mode === 'leader' ? [other!.name, name] : [leader.name, name];
    network.block(from, to);
    network.block(origin!.name, leader.name);
    client.send(create('/a', { flags: 1 }));
    await script.run(100);
    client.disconnect();
    moved.sendHandshake(client.credentials);
    await script.run(100);
    network.unblock(origin!.name, leader.name);
    await script.until(() => leader.peer!.replica.database.sessions.size === 1);
    network.unblock(from, to);
    await script.until(() => moved.received.length > 0 || moved.isClosed);
    // After a connection that is closed without a response, a client tries again.
    const [first] = moved.received;
    const response =
      first?.kind === 'connected'
        ? first.response
        : await script.client(sid).handshake(client.credentials);
    assert.equal(response?.timeOut, 10_000);
  });
}

test('a wrong password neither resumes a local session nor disconnects its client', async () => {
  const script = await EnsembleScript.start({ settings: LOCAL });
  for (const sid of script.sids) {
    const client = await script.session(sid);
    const wrong = { ...client.credentials, passwd: Buffer.alloc(16, 1) };
    assert.equal((await script.client(sid).handshake(wrong))?.timeOut, 0, `on ${sid}`);
    assert.equal(await client.errorOf(create(`/by-${sid}`)), ErrorCode.OK);
  }
});

test('an operator sees a local session on its server, and ends it there', async () => {
  const script = await EnsembleScript.start({ settings: LOCAL });
  for (const sid of script.sids) {
    const { commands } = script.ensemble.member(sid).ops!.http;
    const listed = (): unknown => {
      const status = commands.status();
      assert.ok(status.serving);
      return status.localSessionExpiry?.flatMap(({ members }) => [...members]);
    };
    const client = await script.session(sid);
    const { sessionId } = client.credentials;
    assert.deepEqual(listed(), [sessionId]);
    assert.equal(await commands.endSession(sessionId, OPERATOR), 'ended');
    await script.until(() => client.isClosed);
    assert.deepEqual(listed(), []);
    assert.equal((await script.client(sid).handshake(client.credentials))?.timeOut, 0);
    const again = script.modeOf(sid) === 'leader' ? 'unknown' : 'notLeader';
    assert.equal(await commands.endSession(sessionId, OPERATOR), again);
  }
});

test('a malformed create of a local session fails, and does not upgrade the session', async () => {
  const script = await EnsembleScript.start({ settings: UPGRADING });
  for (const sid of script.sids) {
    const client = await script.session(sid);
    assert.equal(await client.errorOf({ op: OpCode.create }), ErrorCode.MARSHALLINGERROR);
    await client.ask(multi(OpCode.multi, [read(OpCode.getData, '/')]));
    assert.equal(await client.errorOf(create(`/by-${sid}`)), ErrorCode.OK);
  }
  assert.deepEqual(sessionCounts(script), [0, 0, 0]);
});
