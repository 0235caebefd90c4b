/** Backpressure between the members of an ensemble, together with other events. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { LeaderPace } from '../../../../../server/replica/role/leader/leading-role.ts';
import { create, read, setData } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

const LONG = setData('/', 'x'.repeat(900_000));

async function start() {
  const script = await EnsembleScript.start({
    tickTimeMs: 2000,
    syncLimitTicks: 5,
    diskBytes: 1 << 30,
  });
  // The first PINGs announce the silence limit.
  await script.run(1000);
  const leader = script.inMode('leader');
  const [first, second] = script.sids.filter((sid) => sid !== leader) as [number, number];
  const session = (sid: number) => script.session(sid, { timeOutMs: 40_000 });
  return { script, leader, first, second, session };
}

test('a write that waits on the leader fails if its client has left and returned', async (t) => {
  const { script, first, second, session } = await start();
  const client = await session(first);
  const full = t.mock.getter(LeaderPace.prototype, 'hasRoom', () => false);
  client.send(create('/early'));
  await script.run(100);
  await script.session(second, client.credentials);
  const returned = await script.session(first, client.credentials);
  full.mock.restore();
  assert.equal(await returned.errorOf(create('/early')), 0);
});

test('the writes of clients that have left a follower fill its window until their commit', async (t) => {
  const { script, first, session } = await start();
  const [leaving, next] = [await session(first), await session(first)];
  const full = t.mock.getter(LeaderPace.prototype, 'hasRoom', () => false);
  const metrics = () => script.client(first).word('mntr');
  leaving.send(LONG);
  await script.run(100);
  leaving.disconnect();
  next.send(LONG);
  await script.run(100);
  assert.match(await metrics(), /^zk_backpressured_connections\t1$/m);
  full.mock.restore();
  assert.equal(await next.errorOf(create('/after')), 0);
  assert.match(await metrics(), /^zk_request_budget_used_bytes\t0$/m);
});

test('a leader whose disk hangs in a burst hands over, and no write fails', async () => {
  const { script, leader, first, session } = await start();
  const client = await session(first);
  script.ensemble.member(leader).isDiskHung = true;
  for (let i = 0; i < 42; i++) client.send(LONG);
  await script.until(() => script.ensemble.member(leader).peer?.replica.isLogBehind === true);
  assert.equal(await client.errorOf(create('/after')), 0);
  assert.equal(client.received.filter((it) => it.kind === 'reply' && it.err === 0).length, 42);
  await script.until(() =>
    script.sids.some((sid) => sid !== leader && script.modeOf(sid) === 'leader'),
  );
  assert.equal(client.isClosed, false);
});

test('a follower whose disk hangs in a burst lets its clients move while their sessions last', async () => {
  const { script, leader, first, second, session } = await start();
  const [writer, reader] = [await session(leader), await session(first)];
  script.ensemble.member(first).isDiskHung = true;
  for (let i = 0; i < 42; i++) writer.send(LONG);
  await script.until(() => script.ensemble.member(first).peer?.replica.isLogBehind === true);
  await script.run(3000);
  assert.equal(reader.isClosed, true);
  const moved = await script.session(second, reader.credentials);
  assert.equal(await moved.errorOf(read(OpCode.exists, '/')), 0);
  assert.equal(await writer.errorOf(create('/after')), 0);
});
