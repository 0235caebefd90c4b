import {
  type Lineage,
  lineageConflict,
  NO_EPOCH_IDS,
} from '../../../../election/membership/lineage.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { VoterReport } from './ask-voter.ts';
import type { Position } from './peer-report.ts';
import { ELECTING, type Reason, reason } from './reason.ts';

/** Longest time for which a silent voter delays the first vote. */
export const SILENCE_MS = 2000;

const UNKNOWN_DATA: Lineage = { hasZnodes: true, epochIds: NO_EPOCH_IDS };

/**
 * What a static member without znodes knows of the data of the other voters. It starts no ensemble
 * beside one that has data.
 *
 * deviates: two new servers of Apache's elect each other beside a standalone server, which loses
 * its data when it joins them.
 */
export type StaticBootstrap = {
  /** The voters that matter, each with its report; undefined until its first question has ended. */
  readonly voters: ReadonlyMap<ServerId, VoterReport | undefined>;
  readonly hasVoted: boolean;
  /** Time since the start of this server. */
  readonly elapsedMs: number;
  /** Time for which a server of Apache's that does not serve is taken to load its data. */
  readonly loadLimitMs: number;
};

/** Returns why the first vote must wait; null if it need not. */
export function firstVoteDelay(bootstrap: StaticBootstrap, own: Position): Reason | null {
  const { voters, hasVoted, elapsedMs, loadLimitMs } = bootstrap;
  if (hasVoted || [...voters.values()].some(hasData)) return null;
  const isStarting = (it: VoterReport | undefined): boolean =>
    it?.kind === 'loading' || (it?.kind === 'not serving' && elapsedMs < loadLimitMs);
  const [id] = [...voters].find(([, it]) => own.peerEpoch.lo === 0 && isStarting(it)) ?? [];
  if (id !== undefined) {
    const text = `waiting for server ${id}: it is starting, and may have data; to begin without it, stop it`;
    return reason('voter-starting', [id], text);
  }
  return elapsedMs < SILENCE_MS && [...voters.values()].includes(undefined) ? ELECTING : null;
}

/** Returns why a server with this history must not lead: it would empty the tree of a voter. */
export function dataElsewhere(
  { voters }: StaticBootstrap,
  { zxid, peerEpoch }: Position,
  lineage: Lineage | null,
): Reason | null {
  const wouldEmpty = (report: VoterReport | undefined): boolean => {
    if (report?.kind === 'znodes' && lineage !== null) {
      return lineageConflict(report.lineage ?? UNKNOWN_DATA, lineage) === 'no data';
    }
    // The vote of a leader has the zxid of its election, so only the epoch shows a history.
    const hasHistory = zxid.lo !== 0 || peerEpoch.lo > 0 || lineage?.hasZnodes === true;
    return hasData(report) && !hasHistory;
  };
  const [id] = [...voters].find(([, report]) => wouldEmpty(report)) ?? [];
  if (id === undefined) return null;
  const text = `waiting for the data of server ${id}: servers without data do not bootstrap an ensemble beside it; run it with the same server lines as this one, and with ${id} in its myid; to begin without its data, stop it and restart this server`;
  return reason('data-elsewhere', [id], text);
}

export function hasData(report: VoterReport | undefined): boolean {
  return report?.kind === 'znodes' || report?.kind === 'txns';
}
