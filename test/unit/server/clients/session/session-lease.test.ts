/** Leases of sessions that move, get another timeout, or expire while their client is connected. */

import { equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { LearnerHandler } from '../../../../../election/zab/learner-handler.ts';
import { CreateMode } from '../../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { LearnerSessions } from '../../../../../server/clients/session/learner-sessions.ts';
import { LeadingRole } from '../../../../../server/replica/role/leader/leading-role.ts';
import { auth, create, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const TIMINGS = { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 5 };
const OBSERVER = 4;

test('a session that is older than a raised minSessionTimeout stays connected', async () => {
  const raised = { minSessionTimeoutMs: 60_000, maxSessionTimeoutMs: 60_000 };
  const configOf = { 1: raised, 2: raised, 3: raised };
  const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1, configOf });
  for (const mode of ['leader', 'follower']) {
    const { credentials } = await script.session(OBSERVER, { timeOutMs: 4000 });
    const client = await script.session(script.inMode(mode), { ...credentials, timeOutMs: 4000 });
    await script.run(20_000);
    equal(client.isClosed, false, mode);
  }
});

for (const [name, sidsOf] of Object.entries({
  'a follower twice': (follower: number) => [follower, follower],
  'a follower, then its observer': (follower: number) => [follower, OBSERVER],
})) {
  test(`the answer to an abandoned handshake confirms no later one: ${name}`, async () => {
    const settings = { observerMasterPort: 2191 };
    const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1, settings });
    const { ensemble } = script;
    const leader = ensemble.member(script.inMode('leader'));
    const follower = ensemble.member(ensemble.member(OBSERVER).peer?.member?.role?.masterId ?? 0);
    const { credentials } = await script.session(leader.sid, { timeOutMs: 10_000 });
    const [firstSid, secondSid] = sidsOf(follower.sid);
    const resume = async (sid: number): Promise<ScriptClient> => {
      const client = script.client(sid);
      await script.run(50);
      client.sendHandshake({ ...credentials, timeOutMs: 10_000 });
      await script.run(50);
      return client;
    };

    ensemble.network.block(leader.name, follower.name);
    (await resume(firstSid!)).disconnect();
    ensemble.network.block(follower.name, leader.name);
    const client = await resume(secondSid!);
    ensemble.network.unblock(leader.name, follower.name);
    await script.run(1000);
    // Its lease would begin at a time at which the leader has not heard of the session.
    const isConfirmedEarly = client.received.length > 0;

    ensemble.network.unblock(follower.name, leader.name);
    await script.until(() => client.received.length > 0);
    await script.run(1000);
    equal(await client.errorOf(create('/a')), ErrorCode.OK);
    equal(isConfirmedEarly, false);
  });
}

test('a leader reads nothing more from a client whose session it has begun to expire', async () => {
  const script = await EnsembleScript.start({ ...TIMINGS, syncLimitTicks: 30 });
  const { ensemble } = script;
  const leader = ensemble.member(script.inMode('leader'));
  const client = await script.session(leader.sid, { timeOutMs: 4000 });
  const role = leader.peer?.member?.role;
  ok(role instanceof LeadingRole);
  // The followers get the closeSession, which their next leader would commit at once.
  for (const member of ensemble.members) member.diskMs = [500, 500];
  await script.until(() => role.leader.outstandingCount > 0);
  // Like a read on a socket thread, an auth request is answered as soon as it is read.
  equal(await client.errorOf(auth('digest', 'a:b')), null);
});

test('a late handshake with a shorter timeout does not undercut the lease on another server', async () => {
  const configOf = { [OBSERVER]: { maxSessionTimeoutMs: 4000 } };
  const options = { ...TIMINGS, syncLimitTicks: 30, observerCount: 1, configOf };
  const script = await EnsembleScript.start(options);
  const { ensemble } = script;
  const leader = ensemble.member(script.inMode('leader'));
  const follower = ensemble.member(script.inMode('follower'));
  const observer = ensemble.member(OBSERVER);
  const lock = create('/lock', { flags: CreateMode.EPHEMERAL });
  const next = await script.session(leader.sid, { timeOutMs: 40_000 });
  const first = await script.session(leader.sid, { timeOutMs: 30_000 });
  equal(await first.errorOf(lock), ErrorCode.OK);
  const resumption = { ...first.credentials, timeOutMs: 30_000 };

  ensemble.network.block(observer.name, leader.name);
  const abandoned = script.client(OBSERVER);
  await script.run(50);
  abandoned.sendHandshake(resumption);
  await script.run(50);
  abandoned.disconnect();
  const holder = await script.session(follower.sid, resumption);
  ensemble.network.block(leader.name, follower.name);
  ensemble.network.unblock(observer.name, leader.name);
  await script.run(7000);
  equal(await holder.errorOf(read(OpCode.exists, '/lock')), ErrorCode.OK);
  equal(await next.errorOf(lock), ErrorCode.NODEEXISTS);

  await script.run(20_000);
  equal(await next.errorOf(lock), ErrorCode.NODEEXISTS);
  await script.run(12_000);
  equal(await next.errorOf(lock), ErrorCode.OK);
  ok(holder.isClosed);
});

test('a session lives for the timeout that an observer reports, which has not heard of its move', async (t) => {
  // Followers of Apache ZooKeeper do not pass the notice on.
  const { sessionMoved } = LearnerHandler.prototype;
  t.mock.method(
    LearnerHandler.prototype,
    'sessionMoved',
    function (this: LearnerHandler, id: Int64) {
      if (!this.isObserver) sessionMoved.call(this, id);
    },
  );
  // Nor do the observers of those releases know fences.
  t.mock.method(LearnerSessions.prototype, 'onFenced', () => {});
  const settings = { observerMasterPort: 2191 };
  const options = { ...TIMINGS, syncLimitTicks: 30, observerCount: 1, settings };
  const script = await EnsembleScript.start(options);
  const { ensemble } = script;
  const leader = script.inMode('leader');
  const lock = create('/lock', { flags: CreateMode.EPHEMERAL });
  const holder = await script.session(OBSERVER, { timeOutMs: 30_000 });
  equal(await holder.errorOf(lock), ErrorCode.OK);
  (await script.session(leader, { ...holder.credentials, timeOutMs: 4000 })).disconnect();
  for (let i = 0; i < 40; i++) {
    equal(await holder.errorOf(read(OpCode.exists, '/lock')), ErrorCode.OK);
    await script.run(1000);
  }
  for (const { name } of ensemble.members)
    ensemble.network.block(name, ensemble.member(OBSERVER).name);
  await script.run(15_000);
  equal(await holder.errorOf(read(OpCode.exists, '/lock')), ErrorCode.OK);
  equal(await (await script.session(leader)).errorOf(lock), ErrorCode.NODEEXISTS);
});
