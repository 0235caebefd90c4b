import type { QuorumConfig } from '../../../../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../../../../election/membership/server-id.ts';
import type {
  KnownMembers,
  PeerReport,
} from '../../../../../../server/replica/role/joining/peer-report.ts';
import type { ProbeRound } from '../../../../../../server/replica/role/joining/probe-round.ts';
import { ensemble } from '../../../../election/vote/election-scenario.ts';

export const upTo = (size: number): ServerId[] =>
  Array.from({ length: size }, (_, at) => toServerId(at + 1));

/** Servers 1 to `size`. */
export function configOf(size: number, version = '100000005'): QuorumConfig {
  return ensemble(upTo(size), { version });
}

export function membersOf(size: number, version?: string): KnownMembers {
  const committed = configOf(size, version);
  return { committed, proposed: committed };
}

/** A server on an empty volume. */
export function empty(id: number, more: Partial<PeerReport> = {}): PeerReport {
  return {
    id: toServerId(id),
    hasDeclaredSize: true,
    members: null,
    damage: null,
    isSettled: true,
    earlierVoters: [],
    position: { peerEpoch: { hi: 0, lo: 0 }, zxid: { hi: 0, lo: 0 } },
    lineage: { hasZnodes: false, epochIds: new Map() },
    leader: null,
    wanted: [],
    intent: 'staying',
    ...more,
  };
}

/** A history with this number of transactions. */
export function data(
  count: number,
  epochId = '0000000a',
): Pick<PeerReport, 'position' | 'lineage'> {
  return {
    position: { peerEpoch: { hi: 0, lo: 1 }, zxid: { hi: 1, lo: count } },
    lineage: { hasZnodes: true, epochIds: new Map([[1, epochId]]) },
  };
}

/** A server with data that knows `size` members, and has no leader. */
export function looking(id: number, size: number, more: Partial<PeerReport> = {}): PeerReport {
  return empty(id, { ...data(10), members: membersOf(size), ...more });
}

/** The same with server 1 as its leader. */
export function serving(id: number, size: number, more: Partial<PeerReport> = {}): PeerReport {
  return looking(id, size, { leader: toServerId(1), wanted: upTo(size), ...more });
}

const LINES = configOf(9, '0');

export function probeRound(size: number, own: PeerReport, ...others: PeerReport[]): ProbeRound {
  return {
    own: { ...own, position: own.position! },
    hasForgotten: false,
    others,
    holders: [],
    lines: LINES,
    declared: upTo(size),
    witnesses: new Set(),
    bootstrap: null,
    sinceAskedMs: Infinity,
    unopposedMs: Infinity,
    rejection: null,
    obstacle: null,
  };
}
