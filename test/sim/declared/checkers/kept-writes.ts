import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import { Violation } from '../../checkers/violation.ts';
import type { SimMember } from '../../ensemble/sim-member.ts';
import type { Cluster } from '../cluster.ts';
import { afterLosses } from './limits.ts';

/**
 * Checks WritesAreKept: a new leader has each committed transaction that a volume still has.
 *
 * @throws HistoryLost if it lacks one whose last copy is lost
 *   (docs/guarantees.md#lost-and-damaged-files)
 */
export function checkKeptWrites(cluster: Cluster, leader: SimMember): void {
  const lacking = firstLacking(cluster, leader);
  if (lacking === null) return;
  const holders = cluster.ledger.holdersOf(lacking);
  if (holders.length === 0 && cluster.ledger.lossCount > 0)
    throw afterLosses(cluster, 'no volume is left');
  const names = holders.map(({ name }) => name);
  const what = `${leader.name} leads without ${zxidToString(lacking)}, which [${names}] have stored`;
  throw new Violation('WritesAreKept', what);
}

/** Returns the first committed transaction that a leader lacks; null if it has all. */
export function firstLacking(
  { checkers, inherited, ledger }: Cluster,
  leader: SimMember,
): Zxid | null {
  const { proposals } = checkers;
  const { lastZxid, database } = leader.peer!.replica;
  if (inherited?.paths.some((path) => database.tree.find(path) < 0)) return inherited.zxid;
  const has = ({ zxid }: { readonly zxid: Zxid }): boolean =>
    !ledger.isForeign(leader) && proposals.hasIn(lastZxid, zxid);
  return proposals.committed[proposals.committed.findLastIndex(has) + 1]?.zxid ?? null;
}
