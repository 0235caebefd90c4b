/** An ensemble that `okapi recover` has formed, the members of the previous one, and the probe. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RECOVERY_EPOCH_STEP } from '../../../../election/membership/lineage.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import {
  type ElectionProbeResult,
  probeElectionPort,
} from '../../../../election/vote/election-probe.ts';
import { RecoveryFence } from '../../../../election/vote/recovery-fence.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { NO_PROPOSAL, type Notification } from '../../../../protocol/notification.ts';
import { EnsembleScript } from '../../server/ensemble-script.ts';
import { line, SETTINGS, serve } from '../../server/replica/role/reconfig-script.ts';

const NEW = RECOVERY_EPOCH_STEP + 3;

function history(epoch: number, lo = 5): Pick<Notification, 'peerEpoch' | 'zxid'> {
  return { peerEpoch: int64FromNumber(epoch), zxid: { hi: epoch, lo } };
}

const OBSERVER = { leader: NO_PROPOSAL, zxid: NO_PROPOSAL, peerEpoch: NO_PROPOSAL };

for (const [sender, facts, own, isBlocked] of [
  ['an old voter of Apache', history(3), NEW, true],
  ['an old voter with later epochs', history(900), NEW, true],
  ['data of a standalone server', history(0), NEW, true],
  ['an old witness', { ...OBSERVER, lineage: 'data 3:aaaaaaaa' }, NEW, true],
  [
    'an old observer of Apache',
    { ...OBSERVER, config: `${line(1)}\nversion=100000000` },
    NEW,
    true,
  ],
  ['the new leader, at an old member', history(NEW), 3, true],
  ['a new observer of Apache', { ...OBSERVER, config: `${line(1)}\nversion=0` }, NEW, false],
  ['an empty server of Apache', history(0, 0), NEW, false],
  ['an empty server that votes for an old one', { ...history(3), lineage: 'empty ' }, NEW, false],
  ['a member that has missed elections', history(NEW), NEW + 1000, false],
  ['the new leader, at an empty server', history(NEW), 0, false],
] as const) {
  test(`the fence ${isBlocked ? 'blocks' : 'passes'} ${sender}`, () => {
    const fence = new RecoveryFence({ debug() {}, info() {}, warn() {} });
    const round = { leader: int64FromNumber(2), electionEpoch: int64FromNumber(1), version: 2 };
    const body = { state: 'LOOKING', config: null, lineage: null, ...round, ...facts } as const;
    assert.equal(fence.blocks(toServerId(2), body, [history(own, 0), null]), isBlocked);
  });
}

for (const reconfigEnabled of [true, false]) {
  test(`an old member does not join the new ensemble, with reconfigEnabled=${reconfigEnabled}`, async () => {
    const settings = { ...SETTINGS, reconfigEnabled };
    const script = await EnsembleScript.start({ settings, hasFiles: true });
    const { ensemble } = script;
    await script.run(1000);
    for (const member of ensemble.members) member.stop('kill');
    const first = ensemble.member(1);
    first.forgetMembers();
    first.configure(ensemble.configOf([line(1)]));
    for (const name of ['acceptedEpoch', 'currentEpoch']) {
      first.disk.putFile(`/data/version-2/${name}`, Buffer.from(`${NEW}`));
    }
    first.start();
    await serve(script, [1]);
    ensemble.member(2).start();
    await script.run(30_000);
    assert.equal(script.modeOf(2), null);
    assert.equal(ensemble.member(2).peer?.member?.membership.committed.voters.size, 3);
    ensemble.member(3).start();
    await serve(script, [2, 3]);
    await script.run(70_000);
    const epochs = ensemble.members.map(({ peer }) => peer?.member?.position.epoch);
    assert.deepEqual(epochs, [NEW + 1, 2, 2]);
  });
}

async function probe(script: EnsembleScript, sid: number): Promise<string> {
  const { network } = script.ensemble;
  const results: ElectionProbeResult[] = [];
  const options = { endpoint: { host: `zk${sid}`, port: 3888 }, timeoutMs: 1000, nonce: sid };
  const ports = { network: network.startHost('probe'), clock: network.clock };
  void probeElectionPort(options, ports).then((result) => results.push(result));
  await script.until(() => results.length > 0);
  const result = results[0]!;
  if (result.kind !== 'answered') return result.kind;
  return `${result.notification.state} ${result.notification.leader.lo}`;
}

test('a probe learns the leader without an election, or else the history of the server', async () => {
  const script = await EnsembleScript.start({ voterCount: 5 });
  const { ensemble } = script;
  const leader = script.inMode('leader');
  const client = await script.session(1);
  for (const sid of script.sids) {
    assert.equal(await probe(script, sid), `${sid === leader ? 'LEADING' : 'FOLLOWING'} ${leader}`);
  }
  await script.run(10_000);
  assert.equal(ensemble.member(leader).peer?.member?.position.epoch, 1);
  client.disconnect();
  for (const sid of [3, 4, 5]) ensemble.member(sid).stop('kill');
  await script.run(20_000);
  assert.deepEqual([await probe(script, 1), await probe(script, 2)], ['LOOKING 1', 'LOOKING 2']);
  assert.equal(await probe(script, 3), 'unreachable');
  ensemble.member(2).pause();
  assert.equal(await probe(script, 2), 'silent');
});
