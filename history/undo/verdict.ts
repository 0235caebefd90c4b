/** Decides what an undo does with one znode, from its goal and its present state. */

import { equalData } from '../../lib/text/equal-data.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, int64ToNumber } from '../../protocol/int64.ts';
import { isSystemPath } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { hasNoOtherReaders, looksEqual, maskedAcl } from '../../subtree/tree/acls.ts';
import { countersOf, lowerCounters, NO_COUNTERS, shortfall } from '../../subtree/tree/counters.ts';
import type { PresentNode } from '../../subtree/tree/present-nodes.ts';
import { hasOwner, isOtherKind } from '../../subtree/tree/present-nodes.ts';
import type { Unread } from '../../subtree/tree/tree-port.ts';
import { isMarkedInterim } from '../../subtree/write/interim-acl.ts';
import type { NodeChange, NodeCreation, NodeUpdate } from '../../subtree/write/node-change.ts';
import { replacing } from '../../subtree/write/node-change.ts';
import type { Goal, GoalValue } from './goals.ts';
import { isAncestor } from './goals.ts';

/** Why a znode is left as it is, although the user would expect it to return. */
export type ObstacleReason =
  | 'changedLater'
  | 'deletedLater'
  | 'hasChildren'
  | 'noParent'
  | 'onlyCopy'
  /** The old value is beyond the logs, or the user may not read it. */
  | 'unknownValue'
  | 'maskedAcl'
  | 'hidden';

/** What cannot return by its nature. */
export type LimitReason =
  | 'wasEphemeral'
  | 'isEphemeral'
  | 'holdsEphemeral'
  | 'system'
  | 'gone'
  | 'otherKind'
  | 'countersUnknown';

/** What happens to a znode on which clients have worked since. */
export type LiveReason =
  | 'same'
  | 'filled'
  | 'unfilled'
  | 'kept'
  | 'overwritten'
  | 'deletedAgain'
  | 'severalValues'
  | 'heartbeat';

export type Verdict = {
  readonly change?: NodeChange | undefined;
  readonly obstacle?: ObstacleReason;
  readonly limit?: LimitReason | undefined;
  readonly live?: LiveReason | undefined;
};

/** 'raise' changes only counters. */
export type ActionKind = NodeChange['kind'] | 'raise';

export type UndoRules = {
  /** The znodes of the goals had been created by this transaction. */
  readonly sinceZxid: Zxid;
  /** Whether a deleted value also replaces one that a client has written in its place. */
  readonly overwrites: boolean;
  /** Whether znodes that exist stay as they are, except for their next sequential numbers. */
  readonly onlyCreates?: boolean | undefined;
  /** Time of the last transaction, by the leader's clock. */
  readonly nowMs: number;
  /** Present for a move. 'blocked' if a znode of its source cannot get its old value back. */
  readonly move?: 'free' | 'blocked' | undefined;
  /** The end of a move. Later changes of children in its target would not reach the source. */
  readonly movedZxid?: Zxid | undefined;
};

/** A znode with so many writes since a moment, the last of them so recent, will have more. */
const HEARTBEAT = { writes: 5, ageMs: 60_000 } as const;

export function judge(goal: Goal, node: PresentNode | Unread, rules: UndoRules): Verdict {
  const verdict = judgeFreely(goal, node, rules);
  if (rules.onlyCreates !== true || node === 'missing') return verdict;
  if (node === 'denied') return isAncestor(goal) ? verdict : { limit: 'countersUnknown' };
  // An interrupted undo has created it, and has to finish it.
  return isMarkedInterim(node.acl) ? verdict : withoutWrites(verdict, goal, node);
}

/** The sequence still rises: otherwise new children would get the numbers of restored ones. */
function withoutWrites(verdict: Verdict, goal: Goal, node: PresentNode): Verdict {
  const { change, obstacle, limit, live } = verdict;
  if (change === undefined && obstacle === undefined) return verdict;
  const present = countersOf(node.stat);
  const counters = { ...NO_COUNTERS, sequence: goal.counters.sequence };
  const raise = toRaise({ ...goal, counters }, node);
  if (isAncestor(goal)) return { ...raise, limit };
  const lacksVersions = lowerCounters(present, goal.counters).some((it) => it !== 'sequence');
  if (live === 'filled' || (live === 'same' && lacksVersions))
    return { ...raise, limit, live: 'unfilled' };
  return { ...raise, limit, live: live === 'same' ? live : 'kept' };
}

function judgeFreely(goal: Goal, node: PresentNode | Unread, rules: UndoRules): Verdict {
  const { path, wanted, left } = goal;
  if (isAncestor(goal)) return judgeAncestor(goal, node, rules);
  if (isSystemPath(path)) return { limit: 'system' };
  if (node === 'denied') return { obstacle: 'hidden' };
  const wasEphemeral = wanted?.lifetime !== 'unknown' && wanted?.lifetime.kind === 'ephemeral';
  if (node === 'missing') {
    if (wanted === null) return {};
    if (!goal.hasData) return { limit: 'gone' };
    if (wasEphemeral) return { limit: 'wasEphemeral' };
    if (left === 'any' || left === null) return toCreate(goal, wanted);
    return { obstacle: 'deletedLater' };
  }
  const isNew = compareInt64(node.stat.czxid, rules.sinceZxid) > 0;
  if (hasOwner(node.stat) && (isNew || !wasEphemeral) && goal.hasData)
    return { limit: 'isEphemeral' };
  if (wanted !== null && !(wasEphemeral && isNew && goal.hasData)) {
    const isRemade = left === null || (left === 'any' && isNew);
    const verdict = isRemade
      ? toRefill(goal, wanted, withKnownData(node, wanted), rules)
      : toChange(goal, wanted, node, { isNew });
    const since = shortfall(node.stat.version, wanted.version ?? 0) > 0 ? 0 : wanted.version;
    return withHeartbeat(verdict, { goal, node, since }, rules);
  }
  if (left === null) return { limit: 'wasEphemeral' };
  if (node.data === 'unknown') return { obstacle: 'hidden' };
  if (left !== 'any') {
    if (left.data === 'unknown' || left.acl === 'unknown') return { obstacle: 'unknownValue' };
    if (!equalData(left.data, node.data) || !looksEqual(left.acl, node.acl))
      return { obstacle: 'changedLater' };
  }
  if (compareInt64(node.stat.pzxid, rules.movedZxid ?? node.stat.pzxid) > 0)
    return { obstacle: 'changedLater' };
  if (rules.move === 'blocked') return { obstacle: 'onlyCopy' };
  const change = { kind: 'delete', path, version: node.stat.version } as const;
  return withHeartbeat(
    { change, limit: wanted === null ? undefined : 'wasEphemeral' },
    { goal, node, since: 0 },
    rules,
  );
}

export function kindOf(change: NodeChange): ActionKind {
  return change.kind === 'change' && change.data === undefined && change.acl === undefined
    ? 'raise'
    : change.kind;
}

function judgeAncestor(goal: Goal, node: PresentNode | Unread, rules: UndoRules): Verdict {
  if (goal.mayBeRemade !== true || node === 'missing') return {};
  if (node === 'denied') return { limit: 'countersUnknown' };
  if (hasOwner(node.stat)) return {};
  const isKnown = goal.knowsCounters || compareInt64(node.stat.czxid, rules.sinceZxid) <= 0;
  return { ...toRaise(goal, node), limit: isKnown ? undefined : 'countersUnknown' };
}

function toCreate(goal: Goal, { data, acl, lifetime, isMasked }: GoalValue): Verdict {
  if (data === 'unknown' || acl === 'unknown' || lifetime === 'unknown')
    return { obstacle: 'unknownValue' };
  if (isMasked === true) return { obstacle: 'maskedAcl' };
  return {
    change: { kind: 'create', path: goal.path, data, acl, lifetime, counters: goal.counters },
    limit: goal.knowsCounters ? undefined : 'countersUnknown',
    live: goal.hasSeveralValues
      ? 'severalValues'
      : goal.isDeletedAgain
        ? 'deletedAgain'
        : undefined,
  };
}

/**
 * Judges a deleted znode that exists again. An application makes its parents again at once, empty;
 * those get their old state. What a client has chosen since is newer than the accident, and stays.
 */
function toRefill(
  goal: Goal,
  wanted: GoalValue,
  node: PresentNode,
  { overwrites }: UndoRules,
): Verdict {
  const { path, left } = goal;
  const { stat } = node;
  const whole = toChange({ ...goal, left: 'any' }, wanted, node, { isNew: true });
  if (whole.obstacle !== undefined) return whole;
  const { data, acl } = (whole.change ?? {}) as Partial<NodeUpdate>;
  const isUnfinished = isMarkedInterim(node.acl);
  const isBlank = stat.dataLength === 0 && stat.version === 0;
  const isChosen =
    (data !== undefined && !isBlank) || (acl !== undefined && stat.aversion !== 0 && !isUnfinished);
  const isKept = isChosen && !overwrites && left !== 'any';
  const live = isKept
    ? 'kept'
    : isChosen
      ? 'overwritten'
      : data === undefined && (acl === undefined || isUnfinished)
        ? 'same'
        : 'filled';
  const hasOtherKind = wanted.lifetime !== 'unknown' && isOtherKind(node.lifetime, wanted.lifetime);
  const limit = goal.knowsCounters ? undefined : 'countersUnknown';
  if (hasOtherKind && !isKept && stat.numChildren === 0) {
    const change = replacing(node, toCreate(goal, wanted).change as NodeCreation);
    return { change, limit, live: live === 'same' ? 'filled' : live };
  }
  // A client may remember the old version, which has stood for another value.
  const beyond = (number: number, other: unknown): number =>
    isKept && node.data !== 'unknown' && other !== undefined && number !== 0
      ? (number + 1) | 0
      : number;
  const { sequence, version, aversion } = goal.counters;
  const counters = { sequence, version: beyond(version, data), aversion: beyond(aversion, acl) };
  const writes = {
    ...(data !== undefined && !isKept && { data }),
    ...(acl !== undefined && (!isKept || isUnfinished) && { acl }),
  };
  const hasWork = Object.keys(writes).length + lowerCounters(countersOf(stat), counters).length > 0;
  return {
    change: hasWork ? { kind: 'change', path, present: node, counters, ...writes } : undefined,
    limit: hasOtherKind ? 'otherKind' : limit,
    live,
  };
}

function toChange(
  goal: Goal,
  wanted: GoalValue,
  node: PresentNode,
  { isNew }: { readonly isNew: boolean },
): Verdict {
  const { path, counters } = goal;
  const left = goal.left ?? 'any';
  const data = goal.hasData ? judgeData(wanted, left, node) : null;
  const acl = goal.hasAcl ? judgeAcl(wanted, left, node, isNew) : null;
  if (typeof data === 'string') return { obstacle: data };
  if (typeof acl === 'string') return { obstacle: acl };
  // The zxids of a backup do not show that a znode of a rebuilt ensemble is another one.
  const limit =
    left === 'any' && wanted.lifetime !== 'unknown' && isOtherKind(node.lifetime, wanted.lifetime)
      ? 'otherKind'
      : undefined;
  if (data === null && acl === null) return { ...toRaise(goal, node), limit };
  // The old value must not get readers that its own ACL did not have.
  if (!goal.hasAcl && wanted.acl !== 'unknown') {
    if (!hasNoOtherReaders(maskedAcl(node.acl), maskedAcl(wanted.acl)))
      return { obstacle: 'changedLater' };
  }
  return { change: { kind: 'change', path, present: node, counters, ...data, ...acl }, limit };
}

function toRaise({ path, counters }: Goal, present: PresentNode): Verdict {
  const isLower = lowerCounters(countersOf(present.stat), counters).length > 0;
  return isLower ? { change: { kind: 'change', path, present, counters } } : {};
}

/** An interim ACL can hide the data. It is the old one if nobody has written it since the undo. */
function withKnownData(node: PresentNode, { data }: GoalValue): PresentNode {
  const { czxid, mzxid, aversion } = node.stat;
  const isAsCreated = equalInt64(czxid, mzxid) && aversion === 0 && isMarkedInterim(node.acl);
  return node.data === 'unknown' && isAsCreated ? { ...node, data } : node;
}

/** Where every value is to be replaced, a check of the version of a heartbeat could never pass. */
function withHeartbeat(
  verdict: Verdict,
  { goal, node: { stat }, since = 0 }: { goal: Goal; node: PresentNode; since: number | undefined },
  { nowMs }: UndoRules,
): Verdict {
  const { change, live } = verdict;
  if (change === undefined || (goal.left !== 'any' && live !== 'overwritten')) return verdict;
  if (change.kind === 'create' || (change.kind === 'change' && change.data === undefined))
    return verdict;
  if (
    equalInt64(stat.czxid, stat.mzxid) ||
    shortfall(since, stat.version) < HEARTBEAT.writes ||
    nowMs - int64ToNumber(stat.mtime) > HEARTBEAT.ageMs
  )
    return verdict;
  const unchecked =
    change.kind === 'delete' ? { ...change, version: -1 } : { ...change, isAnyVersion: true };
  return { ...verdict, change: unchecked, live: 'heartbeat' };
}

/** Returns the data to write; null if the znode has it. */
function judgeData(
  { data }: GoalValue,
  left: GoalValue | 'any',
  node: PresentNode,
): { readonly data: Buffer | null } | ObstacleReason | null {
  if (data === 'unknown') return 'unknownValue';
  if (node.data === 'unknown') return isMarkedInterim(node.acl) ? { data } : 'hidden';
  if (equalData(data, node.data)) return null;
  if (left === 'any') return { data };
  if (left.data === 'unknown') return 'unknownValue';
  return equalData(left.data, node.data) ? { data } : 'changedLater';
}

/** Returns the ACL to set; null if the znode has it. */
function judgeAcl(
  { acl, aversion, isMasked }: GoalValue,
  left: GoalValue | 'any',
  node: PresentNode,
  isNew: boolean,
): { readonly acl: readonly ACL[] } | ObstacleReason | null {
  if (acl === 'unknown') return 'unknownValue';
  // Masked hashes cannot be compared, but versions can.
  if (isMasked === true) return !isNew && node.stat.aversion === aversion ? null : 'maskedAcl';
  if (looksEqual(acl, node.acl)) return null;
  if (left === 'any' || isMarkedInterim(node.acl)) return { acl };
  if (left.acl === 'unknown') return 'unknownValue';
  return looksEqual(left.acl, node.acl) ? { acl } : 'changedLater';
}
