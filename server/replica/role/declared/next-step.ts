import { isDeepStrictEqual } from 'node:util';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../../election/membership/server-line.ts';
import { toleratedFailureCount } from '../../../../health/fault-tolerance.ts';
import { areUnrelated, type PeerReport } from '../joining/peer-report.ts';
import { type ProbeRound, silentOf, startRemedy } from '../joining/probe-round.ts';
import { NEW_VOLUMES_REMEDY, namesOf } from '../joining/reason.ts';

/** What a leader does next to reach the declared members. */
export type Step =
  | { readonly kind: 'none' }
  | { readonly kind: 'wait'; readonly waitsFor: string }
  /** To any of these voters. */
  | { readonly kind: 'hand over'; readonly to: readonly ServerId[] }
  /** `members` has the version that it replaces, and differs in one server or in client ports. */
  | { readonly kind: 'change'; readonly members: QuorumConfig; readonly what: string };

/**
 * Returns the next step of a leader with the members `committed` and no pending change.
 *
 * @param synced the learners that receive and acknowledge its proposals
 */
export function nextStepOf(
  call: ProbeRound,
  committed: QuorumConfig,
  synced: readonly ServerId[],
): Step {
  const { own, others, lines } = call;
  const { wanted } = own;
  const surplus = [...committed.servers.keys()].filter((id) => !wanted.includes(id)).reverse();
  const missing = wanted.filter((id) => !hasLine(committed, lines, id));
  if (wanted.length === 0 || surplus.length + missing.length === 0) return { kind: 'none' };
  const withoutSize = idsOf(
    others.filter((it) => !it.hasDeclaredSize && committed.voters.has(it.id)),
  );
  if (withoutSize.length > 0) {
    return wait(
      `the members stay until ${namesOf(withoutSize)} has been restarted with declaredSize`,
    );
  }
  const followers = others.filter(
    (it) =>
      it.hasDeclaredSize && it.leader === own.id && it.members !== null && it.intent !== 'stopping',
  );
  // A voter that acknowledges writes is alive, even if it accepts no new connection.
  const unasked = silentOf(call, synced).filter((id) => committed.voters.has(id));
  const serving = new Set([own.id, ...idsOf(followers), ...unasked]);
  // Unlike a reconfig that removes the leader, a hand-over keeps the clients connected.
  const to = wanted.filter((id) => serving.has(id) && committed.voters.has(id));
  if (surplus.includes(own.id) && to.length > 0) return { kind: 'hand over', to };
  const published = withClientAddresses(committed, lines);
  if (published.text !== committed.text && committed.verifier.containsQuorum(serving)) {
    return { kind: 'change', members: published, what: 'updating the client addresses' };
  }
  // Without a voter that is down, the others are a quorum more easily.
  const removable = surplus.includes(own.id) ? [] : surplus;
  const candidates = [
    ...removable.filter((id) => !serving.has(id)),
    ...removable.filter((id) => serving.has(id)),
    ...missing.filter((id) => serving.has(id)),
  ];
  for (const id of candidates) {
    const line = wanted.includes(id) ? lines.servers.get(id) : undefined;
    const members = withLine(committed, id, line);
    const margins = [committed, members].map((it) => toleratedFailureCount(it, serving, new Set()));
    const verb = line === undefined ? 'removing' : committed.voters.has(id) ? 'updating' : 'adding';
    if (Math.min(...margins) >= 0) return { kind: 'change', members, what: `${verb} server ${id}` };
  }
  const absent = wanted.filter((id) => !serving.has(id));
  const awaited = absent.length > 0 ? absent : surplus.filter((id) => !serving.has(id));
  return wait(`the members cannot change yet: ${obstacleOf(call, awaited)}`);
}

/** Whether a server is a member with its line of zoo.cfg. */
export function hasLine(members: QuorumConfig, lines: QuorumConfig, id: ServerId): boolean {
  return isDeepStrictEqual(members.servers.get(id), lines.servers.get(id));
}

/**
 * Curator adopts each list of client addresses that is not empty. If they were removed one by one,
 * its clients would keep only the last. One change for all members is safe: no quorum differs.
 */
function withClientAddresses(members: QuorumConfig, lines: QuorumConfig): QuorumConfig {
  const servers = [...members.servers].map(([id, member]) => {
    const line = lines.servers.get(id);
    return line?.role === member.role ? { ...line, addresses: member.addresses } : member;
  });
  return new QuorumConfig({ version: members.version, servers, hierarchy: null });
}

function withLine(members: QuorumConfig, id: ServerId, line?: ServerLine): QuorumConfig {
  const others = [...members.servers.values()].filter((it) => it.id !== id);
  const servers = line === undefined ? others : [...others, line];
  return new QuorumConfig({ version: members.version, servers, hierarchy: null });
}

function obstacleOf(call: ProbeRound, awaited: readonly ServerId[]): string {
  const unrelated = idsOf(call.others.filter((it) => areUnrelated(call.own, it)));
  if (unrelated.length > 0) {
    return `the data of ${namesOf(unrelated)} is from another ensemble; ${NEW_VOLUMES_REMEDY}`;
  }
  const silent = silentOf(call, awaited);
  if (silent.length > 0) return `no reply from ${namesOf(silent)}; ${startRemedy(call, silent)}`;
  return `${namesOf(awaited)} must catch up first; if that lasts, read the log there`;
}

function idsOf(servers: readonly PeerReport[]): readonly ServerId[] {
  return servers.map(({ id }) => id);
}

function wait(waitsFor: string): Step {
  return { kind: 'wait', waitsFor };
}
