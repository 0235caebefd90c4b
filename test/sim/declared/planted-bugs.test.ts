/** Plants bugs in the servers, each in a scenario in which one checker must find it. */
import { rejects } from 'node:assert/strict';
import { test } from 'node:test';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { MajorityVerifier } from '../../../election/membership/quorum-verifier.ts';
import { LeadingRole } from '../../../server/replica/role/leader/leading-role.ts';
import { wrap } from '../checkers/wrap.ts';
import type { Sabotage } from '../ensemble/ensemble-run.ts';
import { converge } from './checkers/convergence.ts';
import { SPLIT_BRAIN_MS } from './checkers/rollbacks.ts';
import { Cluster } from './cluster.ts';
import { beginRestored } from './origins.ts';
import { bootstrapped, hideLastWrites, LONG_MS, splitBrain, takeDown } from './steps.ts';

/** Makes the leader change to these voters. */
async function changeTo(
  { leader, ensemble, world }: Cluster,
  ids: readonly number[],
): Promise<void> {
  const { role, membership } = leader!.peer!.member!;
  const lines = ensemble.initialMembers.split('\n').filter((_, i) => ids.includes(i + 1));
  const members = QuorumConfig.parse(lines.join('\n')).withVersion(membership.committed.version);
  if (role instanceof LeadingRole) role.change(members);
  await world.run(LONG_MS);
}

function fixed(object: object, property: string, value: unknown): void {
  Object.defineProperty(object, property, { value });
}

type Bug = readonly [property: string, bug: string, scenario: () => Promise<void>];

const BUGS: readonly Bug[] = [
  [
    'WritesAreKept',
    'a server stores the members before it has the data',
    async () => {
      const cluster = await bootstrapped(3);
      const first = cluster.ensemble.member(1);
      const members = first.peer!.member!.membership;
      await hideLastWrites(cluster);
      await cluster.until('a start', () => first.peer !== null);
      first.peer!.member!.membership.assume(members);
      first.peer!.member!.membership.confirm();
      await cluster.world.run(LONG_MS);
    },
  ],
  [
    'OneTree',
    'a follower lacks a restored znode',
    async () => {
      const sabotage: Sabotage = ({ replica }) =>
        wrap(replica, 'replace', ([{ tree }], original) => {
          wrap(tree, 'find', ([path], find) => (path === '/restored-0' ? -1 : find()));
          return original();
        });
      const cluster = new Cluster({ sabotage });
      await beginRestored(cluster);
      await cluster.resize(3);
    },
  ],
  [
    'OneQuorum',
    'a server takes the declared size for its members',
    async () => {
      const cluster = await bootstrapped(3);
      takeDown(cluster, 2, 3);
      cluster.set.scale(1);
      const { membership } = cluster.ensemble.member(1).peer!.member!;
      const alone = QuorumConfig.parse(cluster.ensemble.initialMembers.split('\n')[0]!);
      membership.commit(alone.withVersion({ hi: 1, lo: 1 }));
      await cluster.world.run(LONG_MS);
    },
  ],
  [
    'OneQuorum',
    'a leader commits with a minority',
    async () => {
      const cluster = await bootstrapped(3);
      const undo = wrap(MajorityVerifier.prototype, 'containsQuorum', ([ids]) => ids.size > 0);
      for (const member of cluster.set.present) member.isDiskHung = member !== cluster.leader;
      await cluster.world.run(LONG_MS).finally(undo);
    },
  ],
  [
    'OneVoterPerChange',
    'a leader adds two voters at once',
    async () => changeTo(await bootstrapped(3), [1, 2, 3, 4, 5]),
  ],
  [
    'OnlyDeclaredVote',
    'a leader adds a server that is not declared',
    async () => changeTo(await bootstrapped(3), [1, 2, 3, 4]),
  ],
  [
    'OnlySurplusLeave',
    'a leader removes a voter that is down',
    async () => {
      const cluster = await bootstrapped(3);
      takeDown(cluster, 3);
      await cluster.write();
      await changeTo(cluster, [1, 2]);
    },
  ],
  [
    'WritesGoOn',
    'surplus servers stop before their removal',
    async () => {
      const cluster = await bootstrapped(3, {
        sabotage: (peer) => wrap(peer, 'leave', async () => {}),
      });
      cluster.forbidPauses();
      await cluster.resize(1);
    },
  ],
  [
    'SplitBrainEnds',
    'a serving leader does not act on the reports of others',
    async () => {
      const cluster = await splitBrain();
      const { member } = cluster.ensemble.member(1).peer!;
      member!.joining.stop();
      await cluster.world.run(LONG_MS + SPLIT_BRAIN_MS);
    },
  ],
  [
    'Convergence',
    'a server waits without a reason',
    async () => {
      const sabotage: Sabotage = ({ member }) => fixed(member!.joining, 'waitsFor', null);
      const cluster = await bootstrapped(3, { sabotage, pods: { graceMs: 0 } });
      cluster.set.scale(1);
      await cluster.world.run(LONG_MS);
      await converge(cluster);
    },
  ],
  [
    'Convergence',
    'a server gives a false reason',
    async () => {
      const cluster = await bootstrapped(1);
      fixed(cluster.leader!.peer!.member!.joining, 'waitsFor', 'raise the size to 2');
      await converge(cluster);
    },
  ],
];

for (const [property, bug, scenario] of BUGS) {
  test(`${property} fails if ${bug}`, () => rejects(scenario(), { property }));
}
