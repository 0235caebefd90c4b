import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import type { Cluster } from '../cluster.ts';
import { idsOf } from './voters.ts';

/**
 * Ends a run whose faults exceed what an ensemble can survive. The model cannot follow it. Each use
 * cites the limit that it has reached.
 */
export class HistoryLost extends Error {
  override readonly name: string = 'HistoryLost';
}

/**
 * Checks OneLossIsSurvived, and returns what ends a run that has lost data: that needs two lost
 * volumes, or the one of a single voter, which tolerates no fault (docs/guarantees.md#failure-model).
 */
export function afterLosses({ ledger, voters }: Cluster, what: string): Error {
  if (ledger.lossCount >= 2 || voters.hasLostOnlyVoter) return new HistoryLost(what);
  return new Violation('OneLossIsSurvived', `${what}, after ${ledger.lossCount} lost volumes`);
}

/**
 * Recognizes the known limits: a new leader and its voters include all declared servers, and
 * nothing on their volumes tells of the stopped ones (docs/guarantees.md#lost-and-damaged-files).
 *
 * @throws HistoryLost
 */
export function endAtLimit(cluster: Cluster, leader: SimMember): void {
  const { ensemble, ledger, reads, voters, inherited } = cluster;
  const ids = idsOf(leader.peer!.member!.membership.committed);
  const members = ids.map((id) => ensemble.member(id));
  const areDeclared = reads.toldTo(ensemble.member(1), 0).some((size) => ids[size - 1] === size);
  if (!areDeclared || (voters.ids.length === 0 && inherited === null)) return;
  // Before the first write, the volume of a voter has only its members and epochs.
  const isEmpty = inherited === null && cluster.checkers.proposals.committed.length === 0;
  const isKept = (it: SimMember): boolean =>
    ledger.hasData(it) || (isEmpty && voters.ids.includes(it.sid) && !ledger.hasLost(it));
  if (ledger.lossCount > 0 && !members.some(isKept)) {
    const what = 'all declared volumes are lost';
    // A size of 1 tolerates no fault, even if a stopped server still had a vote.
    const isAlone = ensemble.members.every((it) => it === leader || !it.isUp);
    throw cluster.set.size === 1 && isAlone ? new HistoryLost(what) : afterLosses(cluster, what);
  }
  const namesVoters = ({ peer }: SimMember): boolean =>
    (peer?.member?.membership.earlierVoters.length ?? 0) > 0;
  const isBootstrapping = leader.peer!.member!.membership.committed.version.lo === 0;
  if (isBootstrapping && ids.length < voters.staticIds.length && !members.some(namesVoters)) {
    throw new HistoryLost('an upgrade has lowered the size, and the data names no voters');
  }
}

/**
 * A leader can repeat an epoch if all volumes of that epoch's quorum are lost
 * (docs/guarantees.md#lost-and-damaged-files).
 *
 * @throws HistoryLost
 */
export function endAtForgottenEpoch(cluster: Cluster, epoch: number): void {
  if (epoch > cluster.ledger.forgottenEpoch) return;
  throw afterLosses(cluster, 'no volume remembers the last epoch');
}
