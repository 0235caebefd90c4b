import {
  areOtherHistories,
  type Lineage,
  type LineageConflict,
  lineageConflict,
  parseLineage,
} from '../../../../election/membership/lineage.ts';
import type { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { type ServerId, serverIdFromInt64 } from '../../../../election/membership/server-id.ts';
import { parseNotifiedConfig } from '../../../../election/vote/notified-config.ts';
import type { Candidate } from '../../../../election/vote/vote.ts';
import { int64FromHex, int64ToHex } from '../../../../protocol/int64.ts';
import type { Notification } from '../../../../protocol/notification.ts';
import type { Damage } from '../../store/damage.ts';

/** End of a history, in the order of elections. */
export type Position = Pick<Candidate, 'peerEpoch' | 'zxid'>;

/** The members as one server knows them. */
export type KnownMembers = {
  readonly committed: QuorumConfig;
  /** Equal to `committed` if no change is pending. */
  readonly proposed: QuorumConfig;
};

/** What a server replies to a probe of its election port. */
export type PeerReport = {
  readonly id: ServerId;
  /** False for a server without `declaredSize`, which may ignore a change of the members. */
  readonly hasDeclaredSize: boolean;
  /**
   * Null if it may have lost what it has acknowledged, without knowing what: a declared server that
   * has stored none, or a static one for which `EmptyVoter.isInDoubt`.
   */
  readonly members: KnownMembers | null;
  readonly damage: Damage | null;
  /** Whether `members` is on its disk, and it has requested no other ones. */
  readonly isSettled: boolean;
  /** The voters of the ensemble that its data is from, if they may differ from `members`. */
  readonly earlierVoters: readonly ServerId[];
  /** Null if it does not tell. */
  readonly position: Position | null;
  /** The epoch in its last vote, if it replies with nothing else, as Apache's server does. */
  readonly voteEpoch?: number;
  readonly lineage: Lineage | null;
  /** The leader whose history it serves; null if there is none. */
  readonly leader: ServerId | null;
  /** The servers that it takes for declared and not leaving. */
  readonly wanted: readonly ServerId[];
  /** A server that is leaving stops when it has been removed. */
  readonly intent: (typeof INTENTS)[number];
};

const INTENTS = ['staying', 'stopping', 'leaving'] as const;
const DECLARED = '\n# declared ';
const STATIC = '\n# static ';

/** Returns a comment for the configuration in a notification, with what that does not contain. */
export function formatReport(report: PeerReport): string {
  const { members, damage, position, lineage, hasDeclaredSize, ...rest } = report;
  const texts = members && [members.committed.text, members.proposed.text];
  const committed = damage?.committed ? int64ToHex(damage.committed) : null;
  const fields = {
    ...rest,
    // A server without members counts as one that may have lost something.
    members: damage === null ? texts : null,
    position: position && [position.peerEpoch, position.zxid].map(int64ToHex),
    ...(damage && { damage: { needsQuorum: damage.needsQuorum, committed, members: texts } }),
  };
  return (hasDeclaredSize ? DECLARED : STATIC) + JSON.stringify(fields);
}

/**
 * Parses the reply of server `id`. Returns null if it is invalid, or from another server.
 *
 * @param lines the members of a server that sends none, as Apache ZooKeeper 3.4
 */
export function parseReport(
  id: ServerId,
  reply: Notification,
  lines: QuorumConfig | null = null,
): PeerReport | null {
  const lineage = parseLineage(reply.lineage ?? '');
  const hasDeclaredSize = reply.config?.includes(DECLARED) === true;
  const [text = '', json] = (reply.config ?? '').split(hasDeclaredSize ? DECLARED : STATIC);
  if (json === undefined) {
    return reportOfVote({ id, lineage }, reply, text === '' ? lines : parseNotifiedConfig(text));
  }
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(json) ?? {};
  } catch {
    return null;
  }
  const { isSettled, earlierVoters, leader, wanted } = fields;
  const intent = INTENTS.find((it) => it === fields['intent']);
  const [peerEpoch, zxid] = textsOf(fields['position']).map(int64FromHex);
  const lost = fields['damage'] as Record<string, unknown> | null | undefined;
  const damage = lost ? damageOf(lost) : null;
  const [committed, proposed] = textsOf((lost || fields)['members']).map(parseNotifiedConfig);
  const members = committed && proposed ? { committed, proposed } : null;
  // DNS can still have the address of a pod that another one has now.
  if (fields['id'] !== id || intent === undefined || typeof isSettled !== 'boolean') return null;
  if (!peerEpoch || !zxid || (members === null && fields['members'] !== null)) return null;
  if (!areIds(earlierVoters) || !areIds(wanted) || !(leader === null || isId(leader))) return null;
  const history = { position: { peerEpoch, zxid }, lineage };
  return {
    id,
    hasDeclaredSize,
    members,
    damage,
    isSettled,
    earlierVoters,
    ...history,
    leader,
    wanted,
    intent,
  };
}

function damageOf({ needsQuorum, committed }: Record<string, unknown>): Damage {
  const zxid = typeof committed === 'string' ? int64FromHex(committed) : undefined;
  return { needsQuorum: needsQuorum !== false, committed: zxid ?? null, text: '' };
}

function reportOfVote(
  server: Pick<PeerReport, 'id' | 'lineage'>,
  { state, leader, peerEpoch, zxid }: Notification,
  committed: QuorumConfig | null,
): PeerReport | null {
  if (committed === null) return null;
  const named = serverIdFromInt64(leader) ?? null;
  return {
    ...server,
    hasDeclaredSize: false,
    members: { committed, proposed: committed },
    damage: null,
    isSettled: true,
    earlierVoters: [],
    // Apache's server replies with its vote, which can be that of an earlier election.
    position: state === 'LOOKING' && named !== null && server.lineage ? { peerEpoch, zxid } : null,
    voteEpoch: peerEpoch.lo,
    leader: state === 'LOOKING' ? null : named,
    wanted: [],
    intent: 'staying',
  };
}

function textsOf(value: unknown): readonly string[] {
  return Array.isArray(value) && value.every((it) => typeof it === 'string') ? value : [];
}

function isId(value: unknown): value is ServerId {
  return Number.isSafeInteger(value);
}

function areIds(value: unknown): value is readonly ServerId[] {
  return Array.isArray(value) && value.every(isId);
}

/** Returns the servers that have a vote, or may have one. */
export function votersOf(members: KnownMembers | null): readonly ServerId[] {
  if (members === null) return [];
  return [...new Set([...members.committed.voters, ...members.proposed.voters])];
}

/** Whether servers are a quorum of the committed and of the proposed members. */
export function areQuorum(servers: readonly PeerReport[], members: KnownMembers | null): boolean {
  const ids = new Set(servers.map(({ id }) => id));
  if (members === null) return false;
  return [members.committed, members.proposed].every((it) => it.verifier.containsQuorum(ids));
}

/** Whether a server has everything that it has ever acknowledged, as far as it can know. */
export function isIntact({ members, damage }: PeerReport): boolean {
  return members !== null && damage === null;
}

/** Returns why a server must not take the history of `leader`; null if it may. */
export function conflictOf({ lineage }: PeerReport, leader: PeerReport): LineageConflict | null {
  return lineage && leader.lineage && lineageConflict(lineage, leader.lineage);
}

/** Whether two servers have data or members of different ensembles. */
export function areUnrelated(a: PeerReport, b: PeerReport): boolean {
  if (a.lineage === null || b.lineage === null) return false;
  if ([a, b].some(({ members, lineage }) => members === null && !lineage?.hasZnodes)) return false;
  return (
    areOtherHistories(a.lineage, b.lineage) ||
    lineageConflict(a.lineage, b.lineage) === 'another ensemble'
  );
}
