/**
 * Decides what an undo changes, from past and present znodes. `send-undo.ts` turns the result into
 * requests. A plan only has what still differs, so an interrupted undo continues with a new plan.
 */
import type { ACL } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { isSystemPath, parentPath, ROOT_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ChangeOp, Lifetime, NodeValue } from '../../storage/timeline/timeline-types.ts';
import { hasNoOtherReaders, looksEqual, maskedAcl } from '../tree/acls.ts';
import type { PresentNode } from '../tree/present-nodes.ts';
import { equalData } from '../tree/present-nodes.ts';
import { isMarkedInterim } from '../write/interim-acl.ts';

export type GoalValue = Pick<NodeValue, 'data' | 'acl' | 'lifetime'> & {
  /** Version of the ACL; absent if it is unknown. */
  readonly aversion?: number;
  /** Whether `x` stands for a hash in the ACL, which then cannot be written. Default false. */
  readonly isMasked?: boolean;
};

export type GoalChange = {
  readonly op: ChangeOp;
  readonly path: string;
  readonly before: GoalValue | null;
  readonly after: GoalValue | null;
};

/** The state to which a znode is to return. */
export type Goal = {
  readonly path: string;
  /** Null if the znode did not exist. */
  readonly wanted: GoalValue | null;
  /** What the changes that are taken back have left; 'any' if later changes are taken back, too. */
  readonly left: GoalValue | null | 'any';
  readonly hasData: boolean;
  readonly hasAcl: boolean;
};

/** The znodes of the goals and their parents. A path that is absent does not exist. */
export type SeenNodes = ReadonlyMap<string, PresentNode | 'hidden'>;

export type UndoAction =
  | {
      readonly kind: 'create';
      readonly path: string;
      readonly data: Buffer | null;
      readonly acl: readonly ACL[];
      readonly lifetime: Lifetime;
    }
  | { readonly kind: 'delete'; readonly path: string; readonly present: PresentNode }
  | {
      readonly kind: 'change';
      readonly path: string;
      readonly present: PresentNode;
      /** Absent if it stays. */
      readonly data?: Buffer | null;
      /** Absent if it stays. */
      readonly acl?: readonly ACL[];
    };

/** Why a znode is left as it is, although the user would expect it to return. */
export type ObstacleReason =
  | 'changedLater'
  | 'deletedLater'
  | 'createdLater'
  | 'hasChildren'
  | 'noParent'
  /** The old value is beyond the logs, or the user may not read it. */
  | 'unknownValue'
  | 'maskedAcl'
  | 'hidden';

/** Why a znode cannot return by its nature. */
export type LimitReason =
  | 'wasEphemeral'
  | 'isEphemeral'
  | 'holdsEphemeral'
  | 'system'
  /** The next sequential child can collide with a restored one, or sort before it. */
  | 'counterBehind';

export type Finding<Reason> = { readonly path: string; readonly reason: Reason };

export type UndoPlan = {
  /** Parents first. */
  readonly actions: readonly UndoAction[];
  /** Parents whose counter of sequential children is advanced, and by how much. */
  readonly counters: ReadonlyMap<string, number>;
  readonly obstacles: readonly Finding<ObstacleReason>[];
  readonly limits: readonly Finding<LimitReason>[];
};

/** Limit of the numbers that one plan skips; each costs a create and a delete. */
const MAX_SKIPPED_NUMBERS = 5_000;

/** Returns the goals that take back `changes`, which are newest first. */
export function goalsOfChanges(changes: Iterable<GoalChange>): Goal[] {
  const goals = new Map<string, Goal>();
  for (const { op, path, before, after } of changes) {
    const later = goals.get(path);
    goals.set(path, {
      path,
      wanted: before,
      left: later === undefined ? after : later.left,
      hasData: op !== 'acl' || later?.hasData === true,
      hasAcl: op !== 'set' || later?.hasAcl === true,
    });
  }
  return [...goals.values()].filter(({ wanted, left }) => wanted !== null || left !== null);
}

/** Returns the goals that make the `present` paths of a subtree equal to its `past` znodes. */
export function goalsOfState(
  past: ReadonlyMap<string, GoalValue>,
  present: Iterable<string>,
): Goal[] {
  return [...new Set([...past.keys(), ...present])].map((path) => ({
    path,
    wanted: past.get(path) ?? null,
    left: 'any',
    hasData: true,
    hasAcl: true,
  }));
}

/** @param sinceZxid the znodes of the goals had been created by this transaction */
export function planUndo(goals: readonly Goal[], present: SeenNodes, sinceZxid: Zxid): UndoPlan {
  const sorted = [...goals].sort((a, b) => (a.path < b.path ? -1 : 1));
  const verdicts = new Map<string, Verdict>();
  for (const goal of sorted) {
    const verdict = judge(goal, present.get(goal.path) ?? null, sinceZxid);
    const parent = parentPath(goal.path);
    const hasParent = present.has(parent) || verdicts.get(parent)?.kind === 'create';
    verdicts.set(goal.path, verdict.kind === 'create' && !hasParent ? stop('noParent') : verdict);
  }
  keepParentsOfRemaining(verdicts);
  const actions: UndoAction[] = [];
  const obstacles: Finding<ObstacleReason>[] = [];
  const limits: Finding<LimitReason>[] = [];
  for (const { path, wanted } of sorted) {
    const verdict = verdicts.get(path)!;
    if (verdict.kind === 'obstacle') obstacles.push({ path, reason: verdict.reason });
    else if (verdict.kind === 'limit') limits.push({ path, reason: verdict.reason });
    else if (verdict.kind !== 'equal') actions.push(verdict);
    if (verdict.kind === 'delete' && wanted !== null) limits.push({ path, reason: 'wasEphemeral' });
  }
  const counters = new Map<string, number>();
  let budget = MAX_SKIPPED_NUMBERS;
  for (const [path, count] of missingNumbers(verdicts, present, sinceZxid)) {
    if (count > budget) limits.push({ path, reason: 'counterBehind' });
    else {
      counters.set(path, count);
      budget -= count;
    }
  }
  return { actions, counters, obstacles, limits };
}

type Verdict =
  | UndoAction
  | { readonly kind: 'equal' }
  | { readonly kind: 'obstacle'; readonly reason: ObstacleReason }
  | { readonly kind: 'limit'; readonly reason: LimitReason };

const EQUAL: Verdict = { kind: 'equal' };

function stop(reason: ObstacleReason): Verdict {
  return { kind: 'obstacle', reason };
}

function limit(reason: LimitReason): Verdict {
  return { kind: 'limit', reason };
}

function judge(goal: Goal, node: PresentNode | 'hidden' | null, sinceZxid: Zxid): Verdict {
  const { path, wanted, left } = goal;
  if (isSystemPath(path)) return limit('system');
  if (node === 'hidden') return stop('hidden');
  const wasEphemeral = wanted?.lifetime !== 'unknown' && wanted?.lifetime.kind === 'ephemeral';
  if (node === null) {
    if (wanted === null) return EQUAL;
    if (wasEphemeral) return limit('wasEphemeral');
    return left === 'any' || left === null ? toCreate(path, wanted) : stop('deletedLater');
  }
  const isNew = compareInt64(node.stat.czxid, sinceZxid) > 0;
  const isEphemeral = !equalInt64(node.stat.ephemeralOwner, INT64_ZERO);
  if (isEphemeral && (isNew || !wasEphemeral)) return limit('isEphemeral');
  if (wanted !== null && !(wasEphemeral && isNew)) return toChange(goal, wanted, node, isNew);
  if (left === null) return limit('wasEphemeral');
  if (node.data === 'unknown') return stop('hidden');
  if (left !== 'any') {
    if (left.data === 'unknown' || left.acl === 'unknown') return stop('unknownValue');
    if (!equalData(left.data, node.data) || !looksEqual(left.acl, node.acl)) {
      return stop('changedLater');
    }
  }
  return { kind: 'delete', path, present: node };
}

function toCreate(path: string, { data, acl, lifetime, isMasked }: GoalValue): Verdict {
  if (data === 'unknown' || acl === 'unknown' || lifetime === 'unknown') {
    return stop('unknownValue');
  }
  return isMasked === true ? stop('maskedAcl') : { kind: 'create', path, data, acl, lifetime };
}

function toChange(goal: Goal, wanted: GoalValue, node: PresentNode, isNew: boolean): Verdict {
  const { path, left } = goal;
  const data = goal.hasData ? judgeData(wanted, left, node) : null;
  const acl = goal.hasAcl ? judgeAcl(wanted, left, node, isNew) : null;
  if (typeof data === 'string') return stop(data);
  if (typeof acl === 'string') return stop(acl);
  if (data === null && acl === null) return EQUAL;
  // The old value must not get readers that its own ACL did not have.
  if (!goal.hasAcl && wanted.acl !== 'unknown') {
    if (!hasNoOtherReaders(maskedAcl(node.acl), maskedAcl(wanted.acl))) return stop('changedLater');
  }
  return { kind: 'change', path, present: node, ...data, ...acl };
}

/** Returns the data to write; null if the znode has it. */
function judgeData(
  { data }: GoalValue,
  left: Goal['left'],
  node: PresentNode,
): { readonly data: Buffer | null } | ObstacleReason | null {
  if (data === 'unknown') return 'unknownValue';
  if (node.data === 'unknown') return isMarkedInterim(node.acl) ? { data } : 'hidden';
  if (equalData(data, node.data)) return null;
  if (left === 'any') return { data };
  if (left === null) return 'createdLater';
  if (left.data === 'unknown') return 'unknownValue';
  return equalData(left.data, node.data) ? { data } : 'changedLater';
}

/** Returns the ACL to set; null if the znode has it. */
function judgeAcl(
  { acl, aversion, isMasked }: GoalValue,
  left: Goal['left'],
  node: PresentNode,
  isNew: boolean,
): { readonly acl: readonly ACL[] } | ObstacleReason | null {
  if (acl === 'unknown') return 'unknownValue';
  // Masked hashes cannot be compared, but versions can.
  if (isMasked === true) return !isNew && node.stat.aversion === aversion ? null : 'maskedAcl';
  if (looksEqual(acl, node.acl)) return null;
  if (left === 'any' || isMarkedInterim(node.acl)) return { acl };
  if (left === null) return 'createdLater';
  if (left.acl === 'unknown') return 'unknownValue';
  return looksEqual(left.acl, node.acl) ? { acl } : 'changedLater';
}

/** Withdraws the delete of each znode that keeps a child. `verdicts` has parents first. */
function keepParentsOfRemaining(verdicts: Map<string, Verdict>): void {
  const deleted = new Map<string, number>();
  const ephemeral = new Map<string, number>();
  for (const [path, first] of [...verdicts].reverse()) {
    let verdict = first;
    if (verdict.kind === 'delete') {
      const remaining = verdict.present.stat.numChildren - (deleted.get(path) ?? 0);
      if (remaining > 0) {
        verdict = remaining === ephemeral.get(path) ? limit('holdsEphemeral') : stop('hasChildren');
        verdicts.set(path, verdict);
      }
    }
    if (path === ROOT_PATH) continue;
    if (verdict.kind === 'delete') add(deleted, parentPath(path), 1);
    else if (verdict.kind === 'limit') add(ephemeral, parentPath(path), 1);
  }
}

/**
 * Returns the parents whose next sequential number would not be above that of each restored child,
 * with the numbers that are missing. A parent that is created again counts from 0.
 */
function missingNumbers(
  verdicts: ReadonlyMap<string, Verdict>,
  present: SeenNodes,
  sinceZxid: Zxid,
): Map<string, number> {
  const needed = new Map<string, number>();
  const created = new Map<string, number>();
  for (const [path, { kind }] of verdicts) {
    if (kind === 'create') add(created, parentPath(path), 1);
    // Ten digits without a leading zero are more likely a time.
    const digits = /0\d{9}$/.exec(path)?.[0];
    if (digits === undefined) continue;
    const node = present.get(path);
    const isNew = typeof node === 'object' && compareInt64(node.stat.czxid, sinceZxid) > 0;
    if (kind === 'create' || (isNew && (kind === 'equal' || kind === 'change'))) {
      const parent = parentPath(path);
      needed.set(parent, Math.max(needed.get(parent) ?? 0, Number(digits) + 1));
    }
  }
  const missing = new Map<string, number>();
  for (const [path, count] of needed) {
    const parent = present.get(path);
    if (parent === 'hidden') continue;
    // A Stat counts creates and deletes; the sequence counts creates.
    const counter = parent === undefined ? 0 : (parent.stat.cversion + parent.stat.numChildren) / 2;
    const lacking = Math.ceil(count - counter - (created.get(path) ?? 0));
    if (lacking > 0 && counter >= 0) missing.set(path, lacking);
  }
  return missing;
}

function add(counts: Map<string, number>, path: string, count: number): void {
  counts.set(path, (counts.get(path) ?? 0) + count);
}
