/** The states of a member, tested with whole ensembles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatLineage } from '../../../../../election/membership/lineage.ts';
import { encodeInitialMessage } from '../../../../../protocol/election-handshake.ts';
import { INT64_ZERO, int64FromNumber } from '../../../../../protocol/int64.ts';
import { encodeNotification, type PeerState } from '../../../../../protocol/notification.ts';
import type { Member } from '../../../../../server/replica/role/member.ts';
import {
  MEMBER_TRANSITIONS,
  type MemberState,
} from '../../../../../server/replica/role/member-state.ts';
import { makeVolume } from '../../../../sim/ensemble/make-volume.ts';
import { frame } from '../../../../support/frames.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

type Kind = MemberState['kind'];

function membersOf(script: EnsembleScript): Member[] {
  return script.ensemble.members.flatMap(({ peer }) => peer?.member ?? []);
}

/** Sends notifications to server 1 in one packet, as server `sid`. */
function notify(
  script: EnsembleScript,
  { sid, lineage }: { readonly sid: number; readonly lineage: string | null },
  votes: readonly [state: PeerState, leader: number][],
): void {
  const frames = votes.map(([state, leader]) => {
    const body = encodeNotification({
      state,
      leader: int64FromNumber(leader),
      zxid: INT64_ZERO,
      electionEpoch: int64FromNumber(1),
      peerEpoch: int64FromNumber(state === 'LEADING' ? 1 : 0),
      config: script.ensemble.member(1).config.ensemble?.quorum.text ?? '',
      lineage,
    });
    return frame(body);
  });
  const endpoints = [{ host: `zk${sid}`, port: 3888 }];
  const greeting = encodeInitialMessage({ sid: int64FromNumber(sid), endpoints });
  const host = script.ensemble.network.startHost(`zk${sid}`);
  const link = host.dial({ host: 'zk1', port: 3888 }, 1000, {
    onOpen: () => link.write(Buffer.concat([greeting, ...frames]), () => {}),
    onData: () => {},
    onClosed: () => {},
  });
}

/** Each scenario returns an ensemble in which events are about to happen. */
const SCENARIOS = {
  start: async () => {
    const script = EnsembleScript.make();
    script.ensemble.start();
    return script;
  },
  handOver: async () => {
    const script = await EnsembleScript.start();
    void script.ensemble.member(script.inMode('leader')).peer?.member?.handOvers.request(null);
    return script;
  },
  leaderCrashes: async () => {
    const settings = { 'observer.reconnectDelayMs': 1000 };
    const script = await EnsembleScript.start({ observerCount: 1, settings });
    script.ensemble.member(script.inMode('leader')).stop('kill');
    return script;
  },
  noLeaderListens: async () => {
    const script = await EnsembleScript.start({ tickTimeMs: 100 });
    for (const { name } of script.ensemble.members)
      script.ensemble.network.setListenDelay(name, 1e6);
    script.ensemble.member(script.inMode('leader')).stop('kill');
    return script;
  },
  voterChangesItsVote: async () => {
    const script = EnsembleScript.make({ voterCount: 2 });
    script.ensemble.member(1).start();
    await script.run(100);
    notify(script, { sid: 2, lineage: null }, [
      ['LOOKING', 1],
      ['LOOKING', 2],
    ]);
    return script;
  },
  diskHangs: async () => {
    const script = EnsembleScript.make();
    script.ensemble.member(1).start();
    await script.until(() => membersOf(script)[0]?.state === 'electing');
    script.ensemble.member(1).isDiskHung = true;
    return script;
  },
  leaderHasNoData: async () => {
    const script = EnsembleScript.make({ voterCount: 2 });
    script.ensemble.member(1).mount(await makeVolume({ isStandalone: true, paths: ['/a'] }));
    script.ensemble.member(1).start();
    await script.run(200);
    const lineage = formatLineage({ hasZnodes: false, epochIds: new Map() });
    notify(script, { sid: 2, lineage }, [
      ['LEADING', 2],
      ['LEADING', 2],
    ]);
    return script;
  },
} satisfies Record<string, () => Promise<EnsembleScript>>;

test('every transition in the table occurs', async (t) => {
  const missing = new Set<string>();
  for (const [from, next] of Object.entries(MEMBER_TRANSITIONS)) {
    for (const to of next) if (to !== 'stopped') missing.add(`${from} → ${to}`);
    const includes = (to: Kind): boolean => {
      missing.delete(`${from} → ${to}`);
      return next.some((each) => each === to);
    };
    Object.assign(next, { includes });
    t.after(() => Reflect.deleteProperty(next, 'includes'));
  }
  for (const scenario of Object.values(SCENARIOS)) await (await scenario()).run(40_000);
  assert.deepEqual([...missing], []);
});

const REACHED_BY: Record<Exclude<Kind, 'new' | 'stopped'>, keyof typeof SCENARIOS> = {
  preparing: 'leaderCrashes',
  electing: 'start',
  claiming: 'leaderHasNoData',
  synchronizing: 'start',
  established: 'start',
  'handing over': 'handOver',
  backoff: 'leaderCrashes',
};

for (const [state, scenario] of Object.entries(REACHED_BY)) {
  test(`a member that stops in the state "${state}" ignores late timers and disk writes`, async () => {
    const script = await SCENARIOS[scenario]();
    const find = (): Member | undefined => membersOf(script).find((it) => it.state === state);
    await script.until(() => find() !== undefined);
    const member = find()!;
    member.stop();
    await script.run(20_000);
    assert.equal(member.state, 'stopped');
    assert.throws(() => member.start(), /has stopped looks for no leader/);
    assert.throws(() => member.ended('late'), /a role that has ended must report nothing/);
  });
}

test('two notifications of a leader without data in one packet start one election', async () => {
  const script = await SCENARIOS.leaderHasNoData();
  await script.run(1000);
  const { peer } = script.ensemble.member(1);
  assert.equal(peer?.member?.position.epoch, 2);
  assert.equal(peer.metrics.looking_count.value, 2);
});
