/**
 * Errors that persist until an operator acts, in whole ensembles. Servers retry at long intervals.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../../../config/config-type.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import type { Listener } from '../../../../../election/ports.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { LeadingRole } from '../../../../../server/replica/role/leader/leading-role.ts';
import type { SimPeerHost } from '../../../../sim/peer-network.ts';
import { create } from '../../../../support/vectors/requests.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

const MINUTES = 60_000;

function hostOf(script: EnsembleScript, sid: number): SimPeerHost {
  const host = script.ensemble.network.hostOf(`zk${sid}`);
  assert(host !== undefined);
  return host;
}

/** Another program that uses the port. It closes each connection. */
function occupy(host: SimPeerHost, port: number): Listener {
  return host.listen([{ host: null, port }], {
    onListening: () => {},
    onFailed: (reason) => assert.fail(reason),
    onLink: (link) => {
      link.destroy();
      return { onData: () => {}, onClosed: () => {} };
    },
  });
}

function electionCount(script: EnsembleScript, sid: number): number {
  return script.ensemble.member(sid).peer?.metrics.looking_count.value ?? 0;
}

/** The configuration of a server with a wrong quorum port for another server. */
function withQuorumPortOf(sid: number, port: number): Partial<Config> {
  const { ensemble } = EnsembleScript.make().ensemble.member(1).config;
  assert(ensemble !== null);
  const text = ensemble.quorum.text.replace(`zk${sid}:2888`, `zk${sid}:${port}`);
  return { ensemble: { ...ensemble, quorum: QuorumConfig.parse(text) } };
}

test('a server whose quorum port is in use votes for another leader, and follows it', async () => {
  const script = EnsembleScript.make();
  script.ensemble.start();
  occupy(hostOf(script, 3), 2888);
  await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
  assert.equal(script.inMode('leader'), 2);
  assert.ok(script.nowMs < 5000, `after ${script.nowMs} ms`);
  await script.run(10 * MINUTES);
  assert.ok(electionCount(script, 3) <= 3, `${electionCount(script, 3)} elections`);
});

test('a server whose quorum port is in use forms a quorum with the only other one', async () => {
  const script = EnsembleScript.make();
  script.ensemble.start();
  script.ensemble.member(1).stop('kill');
  occupy(hostOf(script, 3), 2888);
  await script.until(() => script.modeOf(3) === 'follower');
  const client = await script.session(3);
  assert.equal(await client.errorOf(create('/a')), ErrorCode.OK);
});

test('servers retry at long intervals when none can lead, and serve when one of them can', async () => {
  const script = EnsembleScript.make();
  script.ensemble.start();
  const ports = script.sids.map((sid) => occupy(hostOf(script, sid), 2888));
  await script.run(10 * MINUTES);
  for (const sid of script.sids) {
    assert.equal(script.modeOf(sid), null);
    const count = electionCount(script, sid);
    assert.ok(count > 10 && count < 200, `${count} elections of server ${sid} in 10 minutes`);
  }
  ports[0]?.close();
  const freeMs = script.nowMs;
  await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
  assert.equal(script.inMode('leader'), 1);
  assert.ok(script.nowMs - freeMs < 45_000, `after ${script.nowMs - freeMs} ms`);
});

test('a follower retries at long intervals when another program listens on the port of its leader', async () => {
  const script = EnsembleScript.make({ configOf: { 1: withQuorumPortOf(3, 2999) } });
  // A server that has never had the history of its ensemble would have no vote.
  for (const earlier of (await EnsembleScript.start()).ensemble.members) {
    script.ensemble.member(earlier.sid).mount(earlier.copyVolume());
  }
  script.ensemble.start();
  occupy(hostOf(script, 3), 2999);
  await script.until(() => script.modeOf(3) === 'leader' && script.modeOf(2) !== null);
  await script.run(10 * MINUTES);
  assert.equal(script.modeOf(1), null);
  const count = electionCount(script, 1);
  assert.ok(count > 10 && count < 80, `${count} elections in 10 minutes`);
  // Its vote counts immediately when the others need it.
  script.ensemble.member(3).stop('kill');
  const lostMs = script.nowMs;
  await script.until(() => script.modeOf(1) !== null && script.modeOf(2) !== null);
  assert.ok(script.nowMs - lostMs < 5000, `after ${script.nowMs - lostMs} ms`);
});

test('an ensemble whose leaders end one after the other has the next one at once', async () => {
  for (const voterCount of [3, 5]) {
    const script = await EnsembleScript.start({ voterCount });
    for (let i = 0; i < 12; i++) {
      const { role } = script.ensemble.member(script.inMode('leader')).peer?.member ?? {};
      assert(role instanceof LeadingRole);
      role.leader.end('the epoch has no more zxids');
      const endedMs = script.nowMs;
      await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
      const tookMs = script.nowMs - endedMs;
      assert.ok(tookMs < 1000, `${tookMs} ms for leader ${i + 1} of ${voterCount} servers`);
    }
  }
});

test('a leader whose own name can no longer be resolved follows another one', async () => {
  // Server 3 wins each election in which it stands, and the others cannot connect to it.
  for (let seed = 1; seed <= 10; seed++) {
    const script = await EnsembleScript.start({}, seed);
    const { role } = script.ensemble.member(3).peer?.member ?? {};
    assert(role instanceof LeadingRole);
    script.ensemble.network.setResolvable('zk3', false);
    role.leader.fail('LOST');
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
    assert.equal(script.inMode('leader'), 2);
    await script.run(20_000);
    assert.ok(electionCount(script, 3) <= 4, `${electionCount(script, 3)} elections`);
  }
});
