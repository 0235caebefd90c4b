import { equalInt64 } from '../../protocol/int64.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';
import { isExcluded } from '../../storage/tree/digest.ts';
import { CONTAINER_OWNER } from '../../storage/txn/ephemeral-type.ts';

/** What is known of the sequence numbers that clients have received beyond those of a state. */
export type IssuedSequences = {
  /** By path, the next number at the end of the backup, if it is higher than in the state. */
  readonly known: ReadonlyMap<string, number>;
  /** Number of histories that began with the same backup, and are not in it. */
  readonly lostHistoryCount: number;
  /** The data of a running server that is replaced. It has no lost tail, and needs no margin. */
  readonly replaced: DataTree | null;
};

/** Creates below one parent that a backup can have missed: a day of them at 100 a second. */
export const SEQUENCE_MARGIN = 10_000_000;
/** The counter is an int. */
const MAX_SEQUENCE = 0x7fff_ffff;

/**
 * Raises the counter of each znode beyond the numbers that its children may have had. That includes
 * znodes without children, whose first ones can be in the lost tail. Versions do not change.
 */
export function skipSequences(tree: DataTree, issued: IssuedSequences): void {
  const { known, lostHistoryCount, replaced } = issued;
  // Most nodes move to a larger block. In this order, they reuse the memory that others have left.
  for (const node of tree.nodes()) {
    const own = tree.cversion(node);
    // Apache's server can have let the counter overflow.
    if (own < 0 || isExcluded(tree.pathBytes(node))) continue;
    // With a counter above 0, the server would delete a container that never had a child.
    if (own === 0 && equalInt64(tree.ephemeralOwner(node), CONTAINER_OWNER)) continue;
    const path = tree.path(node);
    const before = replaced?.find(path) ?? -1;
    const next = withMargin(Math.max(own, known.get(path) ?? 0), lostHistoryCount);
    tree.setSequence(node, Math.max(next, before < 0 ? 0 : replaced!.cversion(before)));
  }
}

/**
 * Rounds up, so that members agree even if the backup grows between their restores. Near the limit,
 * the margin takes a tenth of the remaining numbers.
 */
function withMargin(next: number, lostHistoryCount: number): number {
  const steps = Math.floor(next / SEQUENCE_MARGIN) + 2 + lostHistoryCount;
  return Math.min(steps * SEQUENCE_MARGIN, next + Math.floor((MAX_SEQUENCE - next) / 10));
}
