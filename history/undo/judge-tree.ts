/**
 * Compares all goals with the present tree. The plan does that, and the undo does it again while it
 * writes, because clients go on. Only what differs has a change, so a repetition does the rest.
 */

import { isBelow } from '../../lib/text/znode-path.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { hasOwner, type PresentNode, PresentNodes } from '../../subtree/tree/present-nodes.ts';
import type { Unread } from '../../subtree/tree/tree-port.ts';
import type { TreeRequest } from '../../subtree/tree/tree-walk.ts';
import { isMarkedInterim } from '../../subtree/write/interim-acl.ts';
import { RefusedWrite } from '../../subtree/write/write-refusal.ts';
import { type Goal, type Goals, isAncestor } from './goals.ts';
import { judge, kindOf, type UndoRules, type Verdict } from './verdict.ts';

/** A goal with its verdict. `index` is its position, which is the same in each pass. */
export type Judged = {
  readonly goal: Goal;
  readonly index: number;
  readonly parent: Judged | null;
  node: PresentNode | Unread;
  verdict: Verdict;
  /** Children that are deleted, and that stay because they are, or hold, ephemerals. */
  deletedCount: number;
  ephemeralCount: number;
};

export type Undo = {
  readonly tree: TreeRequest;
  readonly goals: Goals;
  readonly rules: UndoRules;
  /** Whether the past can be that of another ensemble, whose zxids say nothing about this tree. */
  readonly isFromFiles: boolean;
  /** Limit of a multi. */
  readonly maxBytes?: number | undefined;
};

/** The state of the tree for which the user has agreed to a plan. */
export type Agreed = {
  /** The last transaction before the plan. */
  readonly zxid: Zxid;
  /** By `index`, the aversion of each znode that the plan changes; null for the others. */
  readonly aversions?: readonly (number | null)[];
  /** The indexes of the znodes that it has named as heartbeats. */
  readonly heartbeats?: ReadonlySet<number>;
};

/**
 * Yields the verdicts in the order of `NodeWriter`.
 *
 * @throws RefusedWrite at a change that would destroy what was written after the agreed plan
 */
export async function* judgeTree(
  undo: Undo,
  agreed: Agreed | null,
): AsyncGenerator<readonly Judged[]> {
  const present = new PresentNodes(undo.tree);
  const open: Judged[] = [];
  const done: Judged[] = [];
  let index = 0;
  for await (const goals of undo.goals.batches()) {
    for await (const pairs of present.beside(goals)) {
      for (const [goal, node] of pairs) {
        while (open.length > 0 && !isBelow(goal.path, open.at(-1)!.goal.path))
          close(open.pop()!, done);
        const parent = open.at(-1) ?? null;
        const it = {
          goal,
          index: index++,
          parent,
          node,
          verdict: {},
          deletedCount: 0,
          ephemeralCount: 0,
        };
        open.push(it);
        if (decide(it, undo.rules, agreed).change?.kind !== 'delete') done.push(it);
      }
      yield done.splice(0);
    }
  }
  while (open.length > 0) close(open.pop()!, done);
  yield done;
}

/** Sets and returns the verdict about `it.node`. @throws as {@link judgeTree} */
export function decide(it: Judged, rules: UndoRules, agreed: Agreed | null): Verdict {
  const { goal, node, parent } = it;
  const isChecked = agreed?.heartbeats?.has(it.index) === false;
  it.verdict = judge(goal, node, rules);
  if (isChecked && it.verdict.live === 'heartbeat')
    it.verdict = judge(goal, node, { ...rules, nowMs: Infinity });
  if (it.verdict.change?.kind === 'create' && parent !== null && !canHaveChildren(parent))
    it.verdict = { obstacle: 'noParent' };
  if (agreed !== null && isAfterPlan(it, agreed)) it.verdict = {};
  const returns = it.verdict.change?.kind === 'create' || it.verdict.live !== undefined;
  if (returns && agreed?.aversions !== undefined) requireSameAncestors(it, agreed);
  return it.verdict;
}

/** The plan lacks the last counters of an ancestor that was made again after it. */
function requireSameAncestors({ parent }: Judged, { zxid }: Agreed): void {
  for (let above = parent; above !== null && isAncestor(above.goal); above = above.parent) {
    const { goal, node } = above;
    if (typeof node === 'string') continue;
    if (compareInt64(node.stat.czxid, zxid) > 0) throw changedSincePlan(goal.path);
  }
}

/**
 * Returns whether a change would only take back what a client has done since the plan to a znode
 * that the plan does not name. That is as if the client had done it after the undo.
 *
 * @throws as {@link judgeTree}
 */
function isAfterPlan({ goal, index, node, verdict }: Judged, { zxid, aversions }: Agreed): boolean {
  const { change, live } = verdict;
  if (change === undefined) return false;
  const aversion = aversions?.[index];
  if (typeof node === 'string') return aversion === null;
  if (live === 'same' || live === 'filled' || live === 'kept' || kindOf(change) === 'raise')
    return false;
  const { stat } = node;
  const isNewer = compareInt64(stat.czxid, zxid) > 0;
  if (
    aversion === null ||
    (isNewer && aversion === undefined && goal.left === 'any' && goal.wanted === null)
  )
    return true;
  const losesData = live !== 'heartbeat' && (change.kind !== 'change' || change.data !== undefined);
  const hasOtherAcl = (aversion ?? stat.aversion) !== stat.aversion && !isMarkedInterim(node.acl);
  if (!isNewer && !hasOtherAcl && !(losesData && compareInt64(stat.mzxid, zxid) > 0)) return false;
  throw changedSincePlan(goal.path);
}

export function changedSincePlan(path: string): RefusedWrite {
  return new RefusedWrite({ kind: 'check', path }, ErrorCode.BADVERSION);
}

function canHaveChildren({ node, verdict }: Judged): boolean {
  if (node === 'missing') return verdict.change?.kind === 'create';
  return node === 'denied' || !hasOwner(node.stat);
}

/** Withdraws the delete of a znode that keeps a child. */
function close(it: Judged, done: Judged[]): void {
  if (it.verdict.change?.kind === 'delete') {
    const remaining = (it.node as PresentNode).stat.numChildren - it.deletedCount;
    if (remaining > 0)
      it.verdict =
        remaining <= it.ephemeralCount ? { limit: 'holdsEphemeral' } : { obstacle: 'hasChildren' };
    done.push(it);
  }
  const { parent, verdict } = it;
  if (parent === null) return;
  if (verdict.change?.kind === 'delete') parent.deletedCount += 1;
  else if (verdict.limit === 'isEphemeral' || verdict.limit === 'holdsEphemeral')
    parent.ephemeralCount += 1;
}
