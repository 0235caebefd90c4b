import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import type { Cluster } from '../cluster.ts';

/**
 * Checks OneTree for a server that begins to serve: its volume is not from another ensemble, and
 * its tree has the inherited znodes and the digest of the committed history.
 */
export function checkTree({ checkers, ledger, inherited }: Cluster, member: SimMember): void {
  const { tree, lastProcessedZxid } = member.peer!.replica.database;
  if (ledger.isForeign(member)) {
    throw new Violation('OneTree', `${member.name} serves on the volume of another ensemble`);
  }
  const missing = inherited?.paths.find((path) => tree.find(path) < 0);
  if (missing !== undefined) {
    throw new Violation('OneTree', `${member.name} serves a tree without ${missing}`);
  }
  if (lastProcessedZxid.lo === 0) return;
  checkers.proposals.onDigest(member.sid, lastProcessedZxid, tree.digest);
}
