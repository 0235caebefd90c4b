/** Clients that connect while the ensemble has no leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

test('a client that connects during an election waits for the next service', async () => {
  const script = await EnsembleScript.start();
  const follower = script.inMode('follower');
  const before = await script.session(follower);
  script.ensemble.member(script.inMode('leader')).stop('crash');
  await script.until(() => script.modeOf(follower) === null);
  before.disconnect();
  const client = script.client(follower);
  assert.equal((await client.handshake(before.credentials))?.timeOut, 10_000);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
});

test('a client that connects before the followers notice a frozen leader waits for the next one', async () => {
  const script = await EnsembleScript.start();
  const [first, second] = script.sids.filter((sid) => script.modeOf(sid) === 'follower');
  const before = await script.session(first!);
  const leader = script.ensemble.member(script.inMode('leader'));
  leader.pause();
  before.disconnect();
  const client = script.client(second!);
  assert.equal((await client.handshake(before.credentials))?.timeOut, 10_000);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
  leader.resume();
});

test('a client that connects to a server without a quorum is rejected after a moment', async () => {
  const script = await EnsembleScript.start();
  const leader = script.inMode('leader');
  const before = await script.session(leader);
  for (const sid of script.sids) if (sid !== leader) script.ensemble.member(sid).stop('crash');
  await script.until(() => script.modeOf(leader) === null);
  const startMs = script.nowMs;
  const client = script.client(leader);
  assert.equal(await client.handshake(before.credentials), null);
  // An eighth of the shortest session timeout, which is two ticks.
  const limitMs = script.ensemble.options.tickTimeMs / 4;
  const waitedMs = script.nowMs - startMs;
  assert(Math.abs(waitedMs - limitMs) < 25, `${waitedMs} ms`);
  assert.match(await script.client(leader).word('srvr'), /not currently serving/);
  const next = script.client(leader);
  assert.equal(await next.handshake(before.credentials), null);
  assert(script.nowMs - startMs - waitedMs < 50, 'the next one is rejected at once');
});
