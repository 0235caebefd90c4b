/** Followers that serve observers (`observerMasterPort`), in whole ensembles. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ErrorCode } from '../../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { LearnerSessions } from '../../../../../../server/clients/session/learner-sessions.ts';
import { create, onPath, read, setData } from '../../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../../ensemble-script.ts';

const OPTIONS = { observerCount: 2, settings: { observerMasterPort: 2191 } };
const OBSERVERS = [4, 5];
const TIMEOUT_MS = 4000;

function masterOf(script: EnsembleScript, sid: number): number | null {
  return script.ensemble.member(sid).peer?.member?.status?.observerMasterId ?? null;
}

/** Lets observers keep an abandoned connection, as those of Apache ZooKeeper do. */
function ignoreFences(t: TestContext): void {
  t.mock.method(LearnerSessions.prototype, 'onFenced', () => {});
}

function gaugesOf(script: EnsembleScript, sid: number): Map<string, number> {
  const gauges = new Map<string, number>();
  const { metrics } = script.ensemble.member(sid).peer!;
  metrics.dump((name, value) => gauges.set(name, value));
  return gauges;
}

test('observers connect to followers and not to the leader when observerMasterPort is set', async () => {
  const script = await EnsembleScript.start(OPTIONS);
  const leader = script.inMode('leader');
  const masters = OBSERVERS.map((sid) => masterOf(script, sid));
  assert.ok(
    masters.every((sid) => sid !== null && sid !== leader),
    masters.join(),
  );
  assert.equal(gaugesOf(script, leader).get('learners'), 2);
  const followers = script.sids.filter((sid) => script.modeOf(sid) === 'follower');
  const counts = followers.map((sid) => gaugesOf(script, sid).get('synced_observers') ?? 0);
  assert.equal(
    counts.reduce((sum, count) => sum + count, 0),
    2,
  );
});

test('clients of an observer behind a follower can write, sync and move, and their sessions stay alive', async () => {
  const script = await EnsembleScript.start(OPTIONS);
  const client = await script.session(4, { timeOutMs: TIMEOUT_MS });
  const other = await script.session(script.inMode('leader'));
  assert.equal(await client.errorOf(create('/mine', { flags: 1 })), ErrorCode.OK);
  for (let i = 0; i < 10; i++) {
    assert.equal(await other.errorOf(setData('/mine', `${i}`)), ErrorCode.OK);
    assert.equal(await client.errorOf(onPath(OpCode.sync, '/')), ErrorCode.OK);
    const seen = await client.ask(read(OpCode.getData, '/mine'));
    assert.equal(Buffer.from(seen?.body.readBuffer() ?? []).toString(), `${i}`);
  }
  for (let ms = 0; ms < 4 * TIMEOUT_MS; ms += TIMEOUT_MS / 4) {
    client.send({ op: OpCode.ping });
    other.send({ op: OpCode.ping });
    await script.run(TIMEOUT_MS / 4);
  }
  assert.equal(client.isClosed, false);
  for (const sid of [5, 1, 2, 3, 4]) {
    const moved = script.client(sid);
    const response = await moved.handshake({ ...client.credentials, timeOutMs: TIMEOUT_MS });
    assert.equal(response?.timeOut, TIMEOUT_MS, `on server ${sid}`);
    assert.equal(await moved.errorOf(setData('/mine', `on ${sid}`)), ErrorCode.OK);
    moved.disconnect();
  }
  await script.run(2 * TIMEOUT_MS);
  assert.equal(await other.errorOf(read(OpCode.exists, '/mine')), ErrorCode.NONODE);
});

test('a follower closes the old connection of a client when it moves to an observer of the follower', async () => {
  const script = await EnsembleScript.start(OPTIONS);
  const old = await script.session(masterOf(script, 4)!);
  const moved = script.client(4);
  assert.notEqual((await moved.handshake(old.credentials))?.timeOut, 0);
  await script.until(() => old.isClosed);
  assert.equal(await moved.errorOf(create('/a')), ErrorCode.OK);
});

test('a delayed request is not executed when its client has moved to another observer', async (t) => {
  ignoreFences(t);
  // There is one follower. The leader sees it as the server of all its clients and of those of its
  // observers.
  const script = await EnsembleScript.start({ ...OPTIONS, voterCount: 2 });
  const follower = script.inMode('follower');
  const places = script.sids.filter((sid) => script.modeOf(sid) === 'observer');
  assert.deepEqual(
    places.map((sid) => masterOf(script, sid)),
    [follower, follower],
  );
  const [from = 0, to = 0] = places;
  for (const next of [to, follower]) {
    const old = await script.session(from);
    assert.equal(await old.errorOf(create(`/to-${next}`, { flags: 1 })), ErrorCode.OK);
    const moved = script.client(next);
    assert.notEqual((await moved.handshake(old.credentials))?.timeOut, 0);
    assert.equal(await moved.errorOf(setData(`/to-${next}`, 'new')), ErrorCode.OK);
    // The observer must receive a reply to each request that it has forwarded.
    assert.equal(await old.errorOf(setData(`/to-${next}`, 'late')), ErrorCode.BADARGUMENTS);
    const seen = await moved.ask(read(OpCode.getData, `/to-${next}`));
    assert.equal(Buffer.from(seen?.body.readBuffer() ?? []).toString(), 'new');
    assert.equal(await moved.errorOf({ op: OpCode.closeSession }), ErrorCode.OK);
  }
});

test('a delayed request is not executed after its client has left its next server, too', async (t) => {
  ignoreFences(t);
  const script = await EnsembleScript.start({ ...OPTIONS, voterCount: 2 });
  const [from = 0, to = 0] = script.sids.filter((sid) => script.modeOf(sid) === 'observer');
  for (const next of [script.inMode('follower'), to]) {
    const old = await script.session(from);
    const moved = script.client(next);
    assert.notEqual((await moved.handshake(old.credentials))?.timeOut, 0);
    assert.equal(await moved.errorOf(create(`/to-${next}`)), ErrorCode.OK);
    if (next === to) script.ensemble.member(to).stop('kill');
    else moved.disconnect();
    await script.run(100);
    assert.equal(await old.errorOf(setData(`/to-${next}`, 'late')), ErrorCode.BADARGUMENTS);
  }
});

test('an observer answers «expired» when the password is wrong or the session is unknown', async () => {
  const script = await EnsembleScript.start(OPTIONS);
  const { sessionId, passwd } = (await script.session(1)).credentials;
  for (const credentials of [
    { sessionId, passwd: Buffer.alloc(16) },
    { sessionId: { hi: sessionId.hi, lo: sessionId.lo ^ 0x0100_0000 }, passwd },
  ]) {
    assert.equal((await script.client(4).handshake(credentials))?.timeOut, 0);
  }
});

test('an observer connects to another follower with its history when its follower fails', async () => {
  const script = await EnsembleScript.start({ ...OPTIONS, observerCount: 1 });
  const leader = script.inMode('leader');
  const first = masterOf(script, 4)!;
  const client = await script.session(leader);
  assert.equal(await client.errorOf(create('/before')), ErrorCode.OK);
  script.ensemble.member(first).stop('kill');
  await script.until(() => script.modeOf(4) === null);
  assert.equal(await client.errorOf(create('/meanwhile')), ErrorCode.OK);
  await script.until(() => script.modeOf(4) === 'observer');
  const second = masterOf(script, 4)!;
  assert.ok(second !== first && second !== leader);
  const there = await script.session(4);
  assert.equal(await there.errorOf(create('/before')), ErrorCode.NODEEXISTS);
  assert.equal(await there.errorOf(read(OpCode.exists, '/meanwhile')), ErrorCode.OK);
});

test('an observer connects to the leader when there are no followers', async () => {
  const settings = { ...OPTIONS.settings, standaloneEnabled: false };
  const script = await EnsembleScript.start({ voterCount: 1, observerCount: 1, settings });
  assert.equal(masterOf(script, 2), 1);
});

test('observers get every transaction of a commit that is longer than the window', async () => {
  const script = await EnsembleScript.start({ ...OPTIONS, latencyMs: [1, 1] });
  const reader = await script.session(4);
  const writer = await script.session(script.inMode('leader'));
  await writer.ask(create('/a'));
  writer.sendTogether(Array.from({ length: 900 }, () => setData('/a', 'x')));
  await writer.ask(setData('/a', 'last'));
  assert.equal(await reader.errorOf(onPath(OpCode.sync, '/')), ErrorCode.OK);
  const seen = await reader.ask(read(OpCode.getData, '/a'));
  assert.equal(seen?.body.readBuffer()?.toString(), 'last');
});
