/** What an undo is going to do: counts, and the first znodes of each kind. */

import { createHash } from 'node:crypto';
import { TextMap } from '../../lib/text-map.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import { Permission } from '../../protocol/permission.ts';
import { Findings } from '../../subtree/tree/findings.ts';
import type { TreePort } from '../../subtree/tree/tree-port.ts';
import { isMarkedInterim } from '../../subtree/write/interim-acl.ts';
import type { NodeChange } from '../../subtree/write/node-change.ts';
import type { WriterOptions, WriterTally } from '../../subtree/write/node-writer.ts';
import { NodeWriter, REHEARSAL } from '../../subtree/write/node-writer.ts';
import type { BehindReason } from '../../subtree/write/raising.ts';
import { comparePaths } from '../files/path-filter.ts';
import { commonAncestor } from '../files/rows.ts';
import { isAncestor } from './goals.ts';
import type { Agreed, Judged, Undo } from './judge-tree.ts';
import { judgeTree } from './judge-tree.ts';
import type { ActionKind, LimitReason, LiveReason, ObstacleReason } from './verdict.ts';
import { kindOf } from './verdict.ts';

export type UndoPlan = {
  readonly actions: Findings<ActionKind, NodeChange>;
  readonly obstacles: Findings<ObstacleReason>;
  readonly limits: Findings<LimitReason>;
  readonly live: Findings<LiveReason>;
  /** Znodes whose counters would go back. */
  readonly behind: Findings<BehindReason>;
  /** The deepest path that is, or is above, each znode that is written; null if none is. */
  readonly path: string | null;
  /** The kinds of the znodes that are created. */
  readonly kinds: ReadonlySet<NodeLifetime['kind']>;
  /** The first write that a present ACL forbids. */
  readonly forbidden: { readonly kind: keyof typeof NEEDED; readonly path: string } | null;
  /** Ancestors that have to return too: 'whole', or only their counters if they exist again. */
  readonly ancestors: TextMap<'whole' | 'counters'>;
  readonly tally: WriterTally;
  readonly agreed: Agreed;
  /** A hash of what the plan depends on, and the zxids of its znodes do not show. */
  readonly digest: string;
};

export const UNDO_WRITES: WriterOptions = { interimForm: 'marked', isPredictable: true };

/** Znodes of each kind that a plan names. */
const NAMED_ZNODES = 100;
const NEEDED: Readonly<Record<'create' | 'delete' | 'setData' | 'setACL', number>> = {
  create: Permission.CREATE,
  delete: Permission.DELETE,
  setData: Permission.WRITE,
  setACL: Permission.ADMIN,
};

/** @param earlier the plan that this one repeats. @throws as `judgeTree` */
export async function planUndo(undo: Undo, earlier: Agreed | null = null): Promise<UndoPlan> {
  const { tree } = undo.tree;
  await tree.sync();
  const agreed = {
    zxid: earlier?.zxid ?? tree.lastZxid(),
    aversions: [] as (number | null)[],
    heartbeats: new Set<number>(),
  };
  const writer = new NodeWriter(tree, REHEARSAL, { ...UNDO_WRITES, maxBytes: undo.maxBytes });
  const actions = new Findings<ActionKind, NodeChange>(NAMED_ZNODES);
  const obstacles = new Findings<ObstacleReason>(NAMED_ZNODES);
  const limits = new Findings<LimitReason>(NAMED_ZNODES);
  const live = new Findings<LiveReason>(NAMED_ZNODES);
  const kinds = new Set<NodeLifetime['kind']>();
  const ancestors = new TextMap<'whole' | 'counters'>();
  const hash = createHash('sha256');
  let top: string | null = null;
  let forbidden: UndoPlan['forbidden'] = null;
  for await (const batch of judgeTree(undo, earlier)) {
    for (const it of batch) {
      const { goal, index, node, verdict } = it;
      const { change, obstacle } = verdict;
      const { path } = goal;
      while (agreed.aversions.length <= index) agreed.aversions.push(null);
      if (verdict.limit !== undefined) limits.add(verdict.limit, path);
      if (verdict.live !== undefined) live.add(verdict.live, path);
      noteAncestors(it, undo, ancestors);
      if (obstacle !== undefined) {
        obstacles.add(obstacle, path);
        hash.update(`${path}\0${obstacle}`);
      }
      if (change === undefined) continue;
      const aversion = typeof node === 'string' ? 0 : node.stat.aversion;
      agreed.aversions[index] = aversion;
      const isHeartbeat = verdict.live === 'heartbeat';
      if (isHeartbeat) agreed.heartbeats.add(index);
      const isUnchecked = goal.left === 'any' || verdict.live === 'overwritten';
      if (isHeartbeat || (isUnchecked && aversion !== 0))
        hash.update(`${path}\0${aversion} ${isHeartbeat}`);
      actions.add(kindOf(change), change);
      if (change.kind === 'create') kinds.add(change.lifetime!.kind);
      top = commonAncestor(top ?? path, path);
      forbidden ??= await findForbidden(tree, it);
      await writer.add(change);
    }
  }
  await writer.end();
  const { behind, tally } = writer;
  const digest = hash.update(`${tally.steps > 0}`).digest('base64url');
  return {
    ...{ actions, obstacles, limits, live, behind, kinds, forbidden, tally, agreed, digest },
    ...{ path: top, ancestors },
  };
}

export function countsOf({ actions }: UndoPlan): Record<ActionKind, number> {
  const of = (kind: ActionKind): number => actions.of(kind).count;
  return { create: of('create'), change: of('change'), delete: of('delete'), raise: of('raise') };
}

/** Returns the actions of a kind that a plan names, parents first. */
export function namedActions({ actions }: UndoPlan, kind: ActionKind): NodeChange[] {
  return actions.of(kind).named.toSorted((a, b) => comparePaths(a.path, b.path));
}

/** Returns whether the steps take effect at once or not at all. */
export function isAtomic({ tally }: Pick<UndoPlan, 'tally'>): boolean {
  return tally.multis + tally.acls <= 1;
}

function noteAncestors(
  it: Judged,
  { rules, isFromFiles }: Undo,
  found: TextMap<'whole' | 'counters'>,
): void {
  const { change, obstacle, live } = it.verdict;
  const returns = change?.kind === 'create' || obstacle === 'noParent' || live !== undefined;
  const isOld = ({ node }: Judged): boolean =>
    typeof node !== 'string' && compareInt64(node.stat.czxid, rules.sinceZxid) <= 0;
  /** A znode cannot have been deleted while it had a child. */
  let hasStayed = isOld(it);
  for (let above = it.parent; above !== null && isAncestor(above.goal); above = above.parent) {
    const { goal, node, parent } = above;
    hasStayed ||= isOld(above) || (node === 'denied' && parent === null);
    const isZxidInDoubt = isFromFiles && parent !== null && node !== 'denied';
    if (node === 'missing' ? returns : node !== 'denied' && isMarkedInterim(node.acl))
      found.set(goal.path, 'whole');
    else if (returns && (!hasStayed || isZxidInDoubt)) found.set(goal.path, 'counters');
  }
}

async function findForbidden(tree: TreePort, it: Judged): Promise<UndoPlan['forbidden']> {
  const change = it.verdict.change!;
  // The parent of a chroot cannot be read.
  if (kindOf(change) === 'raise' || (change.kind !== 'change' && it.parent === null)) return null;
  const kind = change.kind !== 'change' ? change.kind : change.acl ? 'setACL' : 'setData';
  const { goal, node, verdict } = change.kind === 'change' ? it : it.parent!;
  // The writer gives itself the rights on a parent whose ACL it sets.
  if (node === 'missing' || (goal !== it.goal && 'acl' in (verdict.change ?? {}))) return null;
  const isPermitted = await tree.permits(
    goal.path,
    node === 'denied' ? null : node.acl,
    NEEDED[kind],
  );
  return isPermitted ? null : { kind, path: change.path };
}
