import type { Config } from '../../../config/config-type.ts';
import { expectedServers } from '../../../config/expected-servers.ts';
import { HIDDEN } from '../../../config/given-settings.ts';
import { formatEpochIds } from '../../../election/membership/lineage.ts';
import type { LearnerReport, MemberReport } from '../../../health/member-report.ts';
import type { QuorumPeer } from '../../quorum-peer.ts';
import { LeadingRole } from '../../replica/role/leader/leading-role.ts';
import type { Member } from '../../replica/role/member.ts';

/** Returns what a member knows of itself and its ensemble; null for a standalone server. */
export function reportMember(peer: QuorumPeer): MemberReport | null {
  const { config, clients, progress, member } = peer;
  if (member === null) return null;
  const { mode, keeper } = clients;
  const { serverId, directory, epochs } = member;
  const showsSettings = config.fourLetterWords.has('conf');
  const hasLeader = mode !== null && mode !== 'read-only';
  const learners = hasLeader ? learnersOf(member, progress.limitMs) : [];
  const stall = progress.problem;
  const { waitsFor, reason } = member.joining;
  const repairs = member.repair.recent;
  return {
    id: serverId,
    instance: directory.instance,
    mode,
    leaderId: hasLeader ? member.leaderId : null,
    epochIds: formatEpochIds(epochs.ids),
    ...membersOf(member, config),
    witnesses: [...(config.ensemble?.witnesses ?? [])],
    addresses: directory.addresses,
    learners: showsSettings ? learners : learners.map(withoutValues),
    settings: showsSettings ? directory.settings : null,
    ...(hasClientPortKey(config) && { hasClientPortKey: true }),
    ...(stall !== null && { stall }),
    ...(waitsFor !== null && { waitsFor }),
    ...(reason !== null && { reason: reason.kind }),
    ...(repairs.length > 0 && { repairs }),
    ...(hasLeader &&
      mode !== 'witness' &&
      keeper?.isAnnounced === false && { withholdsKeeperFlags: true }),
  };
}

function hasClientPortKey({ given, servers, serverId }: Config): boolean {
  const hasHostInLine = servers.some(({ id, client }) => id === serverId && client?.host);
  return !hasHostInLine && given.some(({ name }) => name === 'clientPort');
}

function membersOf(
  { serverId, membership, declared }: Member,
  { ensemble }: Config,
): Pick<MemberReport, 'members' | 'declared'> {
  const { committed } = membership;
  if (!declared || !ensemble?.declared) return { members: committed.text };
  const { size } = declared;
  const knowsMembers = committed !== ensemble.declared.lines;
  const members = knowsMembers ? committed : expectedServers(ensemble, { serverId, size });
  return { members: members.text, declared: { size, knowsMembers } };
}

function learnersOf({ role, directory }: Member, stallLimitMs: number): readonly LearnerReport[] {
  if (!(role instanceof LeadingRole)) {
    const facts = { isObserver: true, isWitness: false, instance: null, differences: [] };
    return (role?.observers ?? []).map(({ serverId }) => ({ id: serverId, ...facts }));
  }
  return [...role.leader.learners].flatMap((learner) => {
    const { sid: id, state, isObserver, isWitness } = learner;
    if (id === null || state !== 'active') return [];
    const isStalled = (learner.report?.diskWaitMs ?? 0) >= stallLimitMs;
    return [
      {
        id,
        isObserver,
        isWitness,
        ...directory.examined(learner),
        ...(isStalled && { isStalled }),
      },
    ];
  });
}

function withoutValues(learner: LearnerReport): LearnerReport {
  const differences = learner.differences.map(({ key }) => ({
    key,
    value: HIDDEN,
    expected: HIDDEN,
  }));
  return { ...learner, differences };
}
