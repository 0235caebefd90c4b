/**
 * Recognizes the actions of clients that consist of several transactions. It reads the whole logs,
 * so an action is the same whatever the path, the period and the page of a query.
 */

import { isBelow } from '../../../lib/text/znode-path.ts';
import { TextSet } from '../../../lib/text-map.ts';
import { compareInt64, int64Key } from '../../../protocol/int64.ts';
import { nameOf, parentPath, ROOT_PATH } from '../../../protocol/path.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { Action, Actions, StoredHistory } from '../../../storage/history-types.ts';
import type { Step, StepLog, StepSelector } from '../../../storage/step-types.ts';
import { equalAcls } from '../../../subtree/tree/acls.ts';
import { commonAncestor } from '../../files/rows.ts';
import { pathHash } from '../../files/step-log.ts';
import { Copies } from './copies.ts';
import { Deletes } from './deletes.ts';
import { type Found, firstOf, Members, onlyDeletes, remember, take } from './steps.ts';

/** Limit of the paths by which a repetition of the command is recognized. */
const MAX_PATHS = 20_000;
const MAX_REMEMBERED = 64;

/** Deletes of the session that may lie between the two halves of a move. */
const NEAR_DELETES = 64;
/** Limit of the parents that a move creates for its target. */
const MAX_PARENTS = 32;

/** The last transaction and the path of a row, which is to be found as it was then. */
type AsOf = { readonly zxid: Zxid; readonly path: string };

type Rules = AclSearch & {
  readonly deletes: Deletes;
  readonly copies: Copies;
};

/** See {@link Actions}. It is fastest if it is asked for the newest transaction first. */
export class ActionFinder implements Actions {
  readonly #storedHistory: StoredHistory;
  readonly #asOf: AsOf | null;
  #rules: Rules | null = null;
  /** The actions that begin before the last transaction that was asked for. */
  readonly #open = new Map<string, Action>();

  constructor(storedHistory: StoredHistory, asOf: AsOf | null = null) {
    this.#storedHistory = storedHistory;
    this.#asOf = asOf;
  }

  async of(zxid: Zxid): Promise<Action | null> {
    for (const [key, action] of this.#open) {
      if (compareInt64(action.firstZxid, zxid) > 0) this.#open.delete(key);
      else if (action.has(zxid)) return action;
    }
    const log = this.#storedHistory.stepsAround(zxid);
    if (log === null) return null;
    if (this.#rules?.log !== log) {
      const horizon = this.#asOf === null ? Infinity : log.placeOf(this.#asOf.zxid);
      const [deletes, copies] = [
        new Deletes(log, horizon, this.#asOf?.path ?? ROOT_PATH),
        new Copies(log, horizon),
      ];
      this.#rules = { log, horizon, deletes, copies, aclRuns: new Map() };
    }
    const found = await findAround(await log.at(zxid), this.#rules);
    if (found === null) return null;
    const { kind, path, whole, members, retryCount = 0 } = found;
    const action: Action = {
      kind,
      path,
      whole,
      retryCount,
      firstZxid: members.first.zxid,
      lastZxid: members.last.zxid,
      longestPauseMs: members.longestPauseMs,
      has: (it) => members.has(log.placeOf(it)),
    };
    this.#open.set(int64Key(action.lastZxid), action);
    return action;
  }
}

async function findAround(step: Step, rules: Rules): Promise<Found | null> {
  const { log, deletes, copies } = rules;
  if (step.ops.length === 0) return null;
  if (step.ops[0]!.op === 'acl') {
    const copy = await copies.aroundAcl(step);
    return copy === null ? aclsAround(step, rules) : ((await moveOf(copy, rules)) ?? copy);
  }
  if (onlyDeletes(step)) {
    const undo = step.isMulti ? await copies.aroundDeletes(step) : null;
    if (undo !== null) return undo;
    const source = await deletes.around(step);
    if (source === null || !(await log.at(source.members.first.zxid)).isMulti) return source;
    for await (const multi of copies.near(source.members.first, -1)) {
      const copy = await copies.around(multi);
      const move = copy && (await moveOf(copy, rules));
      if (move?.members.has(step.place) === true) return move;
    }
    return source;
  }
  if (!step.isMulti && !step.isLarge) return null;
  const copy = await copies.around(step);
  if (copy?.members.first.place !== step.place && isMove(step)) {
    return { kind: 'move', path: step.top, members: new Members(step), whole: null };
  }
  return copy && ((await moveOf(copy, rules)) ?? (copy.members.count > 1 ? copy : null));
}

/** Returns the move that a copy begins: the session next deletes a subtree with the same names. */
async function moveOf(copy: Found, { log, horizon, deletes }: Rules): Promise<Found | null> {
  const wanted = [{ kind: 'delete', below: ROOT_PATH }] as const;
  const later = log.find({ from: copy.members.last, direction: 1, wanted, until: horizon });
  const first = await log.at(copy.members.first.zxid);
  // What fits one small multi moves in it, and only ACLs can follow.
  if (isMove(first)) return { ...copy, kind: 'move' };
  if (copy.members.count === 1 && !first.isLarge) return null;
  for await (const step of take(NEAR_DELETES, later)) {
    if (!step.isMulti || !onlyDeletes(step)) continue;
    const source = await deletes.around(step);
    if (source === null) continue;
    if (source.members.first.place < step.place || isBelow(copy.path, source.path)) return null;
    if (!(await namesOf(copy, log)).mirror(await namesOf(source, log), source.path)) return null;
    const members = new Members(copy.members.first);
    members.append(copy.members);
    members.append(source.members);
    return { kind: 'move', path: commonAncestor(copy.path, source.path), members, whole: null };
  }
  return null;
}

/** Returns whether one multi creates a subtree, and then deletes one with the same names. */
function isMove({ ops }: Step): boolean {
  const { op, path: source } = ops.at(-1)!;
  if (op !== 'delete' || ops[0]!.op !== 'create') return false;
  const removed = ops.filter(({ path }) => isBelow(path, source));
  if (removed.some((it) => it.op !== 'delete')) return false;
  const written = ops.filter(({ path }) => !isBelow(path, source));
  return new Names().add(written).mirror(new Names().add(removed), source);
}

async function namesOf({ kind, members }: Found, log: StepLog): Promise<Names> {
  const { first: from, last } = members;
  const names = new Names().add((await log.at(from.zxid)).ops);
  const wanted = [{ kind: kind === 'delete' ? kind : 'batch', below: ROOT_PATH }] as const;
  for await (const step of log.find({ from, direction: 1, wanted, until: last.place })) {
    if (members.has(step.place)) names.add(step.ops);
  }
  return names;
}

/** The number of some znodes, and a sum of their names that does not depend on their order. */
class Names {
  #count = 0;
  #sum = 0;
  readonly #first: string[] = [];

  add(ops: Step['ops']): this {
    const paths = new TextSet(ops.filter(({ op }) => op !== 'acl').map(({ path }) => path));
    for (const path of paths.keys()) {
      if (this.#count++ < MAX_PARENTS) this.#first.push(path);
      this.#sum = (this.#sum + pathHash(nameOf(path))) | 0;
    }
    return this;
  }

  /** Returns whether these are new parents, a new top, and the names below `top` in `source`. */
  mirror(source: Names, top: string): boolean {
    const count = this.#count - source.#count + 1;
    if (count < 1 || count > MAX_PARENTS) return false;
    const spine = this.#first.slice(0, count);
    if (!spine.every((path) => isBelow(spine.at(-1)!, path))) return false;
    const rest = spine.reduce((sum, path) => sum - pathHash(nameOf(path)), this.#sum);
    return (rest | 0) === ((source.#sum - pathHash(nameOf(top))) | 0);
  }
}

type AclSearch = {
  readonly log: StepLog;
  /** The place after which changes are ignored. */
  readonly horizon: number;
  /** What earlier calls have found, by the place of the setACL of the top. */
  readonly aclRuns: Map<number, Members>;
};

/**
 * Finds a recursive setACL: one ACL, set once on a znode and on znodes below it, in any order.
 *
 * Returns the recursive setACL that has a setACL.
 */
async function aclsAround(step: Step, { log, horizon, aclRuns }: AclSearch): Promise<Found | null> {
  const { acl, path: own } = step.ops[0]!;
  const isSame = ({ ops }: Step): boolean => equalAcls(ops[0]!.acl, acl);
  const find = (from: Step, direction: 1 | -1, ...wanted: StepSelector[]): AsyncGenerator<Step> =>
    log.find({ from, direction, wanted, until: direction === 1 ? horizon : 0 });

  /** Returns the neighbours of a step on both sides that set this ACL, the nearer first. */
  async function neighbours(from: Step, selector: StepSelector): Promise<Step[]> {
    const both = [await firstOf(find(from, 1, selector)), await firstOf(find(from, -1, selector))];
    const distance = (it: Step): number => Math.abs(it.wallMs - from.wallMs);
    return both
      .filter((it): it is Step => it !== null && isSame(it))
      .sort((a, b) => distance(a) - distance(b));
  }

  /** A znode can have got the ACL on both sides of its top. The longer side is the command. */
  async function membersOf(top: Step): Promise<Members> {
    const sides = await neighbours(top, { kind: 'acl', below: top.ops[0]!.path });
    let longest = await follow(top, (sides[0]?.place ?? Infinity) > top.place ? 1 : -1);
    if (sides.length === 2) {
      const other = await follow(top, sides[1]!.place > top.place ? 1 : -1);
      if (other.count > longest.count) longest = other;
    }
    return longest;
  }

  async function follow(top: Step, first: 1 | -1): Promise<Members> {
    const { path } = top.ops[0]!;
    const members = new Members(top);
    const seen = new TextSet([path]);
    const below = { kind: 'acl', below: path } as const;
    for (const direction of [first, first === 1 ? -1 : 1] as const) {
      let last = path;
      for await (const next of find(top, direction, below, { kind: 'acl', at: path })) {
        const changed = next.ops[0]!.path;
        if (changed !== path && !isSame(next)) continue;
        // A client repeats the request whose reply was lost with the leader.
        const isRetry = changed === last && next.zxid.hi !== top.zxid.hi && changed !== path;
        if (seen.has(changed) && !isRetry) break;
        if (seen.size < MAX_PATHS) seen.add(changed);
        members.add(next);
        last = changed;
      }
      seen.add(last);
    }
    return members;
  }

  const tops = [step];
  for (let path = own; path !== ROOT_PATH;) {
    path = parentPath(path);
    tops.unshift(...(await neighbours(step, { kind: 'acl', at: path })));
  }
  for (const top of tops) {
    const members = aclRuns.get(top.place) ?? (await membersOf(top));
    if (members.count > 1) remember(aclRuns, top.place, members, MAX_REMEMBERED);
    if (members.count === 1 || !members.has(step.place)) continue;
    return { kind: 'acl', path: top.ops[0]!.path, members, whole: null };
  }
  return null;
}
