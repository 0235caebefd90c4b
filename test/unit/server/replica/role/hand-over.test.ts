/** Planned changes of the leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { EventType } from '../../../../../protocol/watch-event.ts';
import type { LeaderSessions } from '../../../../../server/clients/session/leader-sessions.ts';
import type { Sessions } from '../../../../../server/clients/session/sessions.ts';
import type { HandOverResult } from '../../../../../server/replica/role/leader/planned-hand-over.ts';
import { create, onPath, read, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

/** Starts a hand-over. Returns a function that waits for its result. */
function startHandOver(
  script: EnsembleScript,
  to: number | null = null,
): () => Promise<HandOverResult> {
  const { member } = script.ensemble.member(script.inMode('leader')).peer!;
  let result: HandOverResult | null = null;
  void member!.handOvers.request(to === null ? null : toServerId(to)).then((it) => {
    result = it;
  });
  return async () => {
    await script.until(() => result !== null);
    return result!;
  };
}

/** Returns the errors of all replies that a client has received, in order. */
function errorsOf(client: ScriptClient): number[] {
  return client.received.flatMap((frame) => (frame.kind === 'reply' ? [frame.err] : []));
}

for (const [name, options] of Object.entries({
  'three voters': {},
  'voters and an observer': { observerCount: 1 },
  'local sessions': { settings: { localSessionsEnabled: true } },
  'five voters with slow disks': { voterCount: 5, latencyMs: [0, 5] as const },
})) {
  test(`another server leads within 100 ms, and no client notices it (${name})`, async () => {
    const script = await EnsembleScript.start(options);
    const clients: ScriptClient[] = [];
    for (const sid of script.sids) clients.push(await script.session(sid));
    assert.equal(await clients[0]!.errorOf(create('/a')), ErrorCode.OK);
    await script.run(100);
    for (const client of clients) {
      assert.equal(await client.errorOf(read(OpCode.getData, '/a', true)), ErrorCode.OK);
    }
    const leader = script.inMode('leader');
    const result = startHandOver(script);
    // Requests arrive before, during and after the change.
    for (let round = 0; round < 50; round++) {
      for (const [at, client] of clients.entries()) {
        client.send(round % 5 === 0 ? onPath(OpCode.sync, '/') : create(`/${at}-${round}`));
      }
      await script.run(2);
    }
    const outcome = await result();
    assert('leader' in outcome, JSON.stringify(outcome));
    assert(outcome.ms < 100, `it takes ${outcome.ms} ms`);
    assert.notEqual(outcome.leader, leader);
    assert.equal(script.modeOf(outcome.leader), 'leader');
    assert.equal(script.modeOf(leader), 'follower');
    await script.until(() => clients.every((client) => errorsOf(client).length === 50));
    for (const client of clients) {
      assert.equal(client.isClosed, false);
      assert(errorsOf(client).every((err) => err === ErrorCode.OK));
    }
    assert.equal(await clients[1]!.errorOf(setData('/a', 'new')), ErrorCode.OK);
    const hasEvent = (client: ScriptClient): boolean =>
      client.received.some((it) => it.kind === 'event' && it.type === EventType.NodeDataChanged);
    await script.until(() => clients.every(hasEvent));
  });
}

test('an observer keeps its clients if it has had no notification from the next leader', async () => {
  const script = await EnsembleScript.start({ observerCount: 1 });
  const sids = [script.inMode('observer'), script.inMode('follower')];
  const [observer, next] = sids.map((sid) => script.ensemble.member(sid));
  for (const member of [observer!, next!]) member.stop('kill');
  for (const member of [observer!, next!]) {
    await script.run(1000);
    member.start();
    await script.until(() => script.modeOf(member.sid) !== null);
  }
  assert.equal(observer!.peer!.member!.isOkapi(next!.sid), false);
  const client = await script.session(observer!.sid);
  assert('leader' in (await startHandOver(script, next!.sid)()));
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
});

test('a client that has gone to another server is not given back to the one before', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const [from = 0, to = 0] = script.sids.filter((sid) => sid !== leader);
  const old = await script.session(from);
  const moved = script.client(to);
  await moved.handshake(old.credentials);
  await script.until(() => old.isClosed);

  const { member } = script.ensemble.member(to).peer!;
  let sessions: Sessions | null = null;
  const serve = member!.serve.bind(member);
  member!.serve = (service, epoch) => {
    sessions = service.sessions;
    serve(service, epoch);
  };
  assert('leader' in (await startHandOver(script, to)()));
  moved.disconnect();
  await script.run(100);
  // Its connection to this server is closed, but it was there after the change.
  const told: unknown[] = [];
  const owner = { sessionMoved: (id: unknown) => told.push(id) };
  (sessions as unknown as LeaderSessions).stayed(owner, old.credentials.sessionId, 10_000);
  assert.deepEqual(told, [old.credentials.sessionId]);
});

test('the leader remains when no other server can lead, or requests take too long', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const client = await script.session(leader);
  const itself = await startHandOver(script, leader)();
  assert.deepEqual(itself, { refusal: 'this server leads already' });
  for (const member of script.ensemble.members) member.diskMs = [1500, 1500];
  client.send(create('/slow'));
  await script.run(10);
  assert.deepEqual(await startHandOver(script)(), { refusal: 'requests are still pending' });
  for (const member of script.ensemble.members) member.diskMs = [0, 2];
  assert.equal(await client.errorOf(create('/next')), ErrorCode.OK);
  assert.equal(script.inMode('leader'), leader);
});

test('a former leader whose disk was replaced finds the next leader at once', async () => {
  // With these seeds, the others connect to it before it has sent them its first vote.
  for (const seed of [3, 9, 23]) {
    const script = EnsembleScript.make({ voterCount: 3 }, seed);
    const third = script.ensemble.member(3);
    const empty = third.copyVolume();
    script.ensemble.start();
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
    assert.equal(script.modeOf(3), 'leader');
    third.shutDown();
    await script.until(() => !third.isUp);
    third.mount(empty);
    const before = script.nowMs;
    third.start();
    await script.until(() => script.modeOf(3) === 'follower');
    assert(script.nowMs - before < 1000, `${script.nowMs - before} ms`);
  }
});
