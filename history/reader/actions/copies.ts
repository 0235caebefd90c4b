/** Finds what cp, import and undo write in several multis, with the ACLs that they set last. */

import { isBelow } from '../../../lib/text/znode-path.ts';
import { TextMap, TextSet } from '../../../lib/text-map.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { equalInt64, int64Key } from '../../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../../protocol/path.ts';
import type { Step, StepLog, StepPoint } from '../../../storage/step-types.ts';
import { equalAcls } from '../../../subtree/tree/acls.ts';
import { isMarkedInterim, isPlainInterim } from '../../../subtree/write/interim-acl.ts';
import { comparePaths } from '../../files/path-filter.ts';
import { commonAncestor } from '../../files/rows.ts';
import { type Found, firstOf, isPause, Members, onlyDeletes, remember, take } from './steps.ts';

/** Multis of the session that may lie between two of one copy. */
const NEAR_MULTIS = 8;
/** A longer series of small multis is the work of an application. */
const MAX_SMALL_MULTIS = 1000;
/** Limit of the znodes whose ACL is not that of their parent. */
const MAX_ACLS = 50_000;
const MAX_REMEMBERED = 1024;
const BATCHES = [{ kind: 'batch', below: ROOT_PATH }] as const;

/** A series of multis. It is a copy if one was full, or if the first has created the top of all. */
type Series = Found & { readonly isCopy: boolean };

export class Copies {
  readonly #log: StepLog;
  readonly #horizon: number;
  /** By the place of a multi. */
  readonly #series = new Map<number, Series>();
  /** By session: the last series, which the many multis of other sessions must not displace. */
  readonly #last = new Map<string, { series: Series; upTo: number }>();

  /** @param horizon the place after which changes are ignored */
  constructor(log: StepLog, horizon: number) {
    this.#log = log;
    this.#horizon = horizon;
  }

  /** Returns the copy that has a multi. It can consist of that multi alone. */
  async around(step: Step): Promise<Found | null> {
    const last = this.#last.get(int64Key(step.session));
    const isOfLast =
      last !== undefined && step.place <= last.upTo && last.series.members.has(step.place);
    let series = isOfLast ? last.series : this.#series.get(step.place);
    if (series === undefined) {
      let start = step;
      for (let small = 0; small < MAX_SMALL_MULTIS; small = start.isLarge ? 0 : small + 1) {
        const previous = await this.#previous(start);
        if (previous === null) break;
        start = previous;
      }
      series = await this.#from(start, step);
      remember(this.#last, int64Key(step.session), { series, upTo: step.place }, MAX_REMEMBERED);
    }
    return series.isCopy && series.members.has(step.place) ? series : null;
  }

  /** Returns the copy that has a setACL. */
  async aroundAcl(step: Step): Promise<Found | null> {
    const { path, acl } = step.ops[0]!;
    const wanted = [
      { kind: 'batch', at: path },
      { kind: 'batch', below: path },
    ] as const;
    for (const direction of isMarkedInterim(acl) ? ([1, -1] as const) : ([-1, 1] as const)) {
      for await (const multi of take(
        NEAR_MULTIS,
        this.#log.find({ from: step, direction, wanted }),
      )) {
        const copy = multi.place > this.#horizon ? null : await this.around(multi);
        if (copy?.members.has(step.place) === true) return copy;
      }
    }
    return null;
  }

  /** Returns the undo that has a multi of deletes, beside one that also creates or sets. */
  async aroundDeletes(step: Step): Promise<Found | null> {
    for (const direction of [-1, 1] as const) {
      const multi = await firstOf(this.near(step, direction));
      const [older, facing] = direction === 1 ? [step, multi?.ops[0]] : [multi, multi?.ops.at(-1)];
      const copy = older?.isLarge && facing?.op === 'delete' ? await this.around(multi!) : null;
      if (copy?.members.has(step.place) === true) return copy;
    }
    return null;
  }

  /** Yields the multis of deletes that continue those at one end of a multi. */
  async *#deletesBeside(from: Step, direction: 1 | -1): AsyncGenerator<Step> {
    if (from.ops.at(direction === 1 ? -1 : 0)!.op !== 'delete') return;
    const wanted = [{ kind: 'delete', below: ROOT_PATH }] as const;
    const until = direction === 1 ? this.#horizon : 0;
    let last = from;
    if (direction === 1 && !from.isLarge) return;
    for await (const step of this.#log.find({ from, direction, wanted, until })) {
      const [older, newer] = direction === 1 ? [last, step] : [step, last];
      if (!step.isMulti || !onlyDeletes(step) || !older.isLarge) return;
      // After a pause, the subtree must be the same: one command has not finished it.
      const parent = parentPath(older.ops.at(-1)!.path);
      const isFinished =
        older.ops.length > 1 &&
        older.ops.every(({ op, path }) => op !== 'delete' || isBelow(path, older.ops.at(-1)!.path));
      if (isPause(older, newer) && (isFinished || !isBelow(newer.ops[0]!.path, parent))) return;
      if (commonAncestor(older.ops.at(-1)!.path, newer.ops[0]!.path) === ROOT_PATH) return;
      yield step;
      last = step;
    }
  }

  /** Yields the nearest multis of a session that create or set. */
  near(from: StepPoint, direction: 1 | -1): AsyncGenerator<Step> {
    const until = direction === 1 ? this.#horizon : 0;
    return take(NEAR_MULTIS, this.#log.find({ from, direction, wanted: BATCHES, until }));
  }

  async #previous(step: Step): Promise<Step | null> {
    for await (const it of this.near(step, -1)) {
      if (continues(it, step) && (await this.#next(it))?.place === step.place) return it;
    }
    return null;
  }

  async #next(step: Step): Promise<Step | null> {
    let rest: Step | null = null;
    for await (const it of this.near(step, 1)) {
      if (!continues(step, it)) continue;
      if (it.isLarge || onlyCreates(it)) return it;
      // This is the last multi, or a heartbeat.
      rest ??= it;
    }
    return rest;
  }

  async #from(start: Step, asked: Step): Promise<Series> {
    const members = new Members(start);
    const places: number[] = [];
    const acls = new WrittenAcls();
    let [path, hasLarge, small] = [start.top, false, 0];
    for (let step: Step | null = start; step !== null; step = await this.#next(step)) {
      if (step !== start) members.add(step);
      if (step.place <= asked.place) places.push(step.place);
      for (const { op, path, acl } of step.ops) if (op === 'create') acls.set(path, acl);
      path = commonAncestor(path, step.top);
      for (const direction of step === start ? ([-1, 1] as const) : ([1] as const)) {
        for await (const deletes of this.#deletesBeside(step, direction)) {
          members.add(deletes);
          path = commonAncestor(path, deletes.top);
          hasLarge = true;
        }
      }
      hasLarge ||= step.isLarge;
      small = step.isLarge ? 0 : small + 1;
      if (small > MAX_SMALL_MULTIS) break;
    }
    const multiCount = members.count;
    path = await this.#addAcls(members, path, acls);
    const isRooted = start.ops.some((it) => it.op === 'create' && it.path === path);
    const isCopy =
      small <= MAX_SMALL_MULTIS && (hasLarge || isRooted || members.count > multiCount);
    const series = { kind: 'copy', path, members, whole: null, isCopy } as const;
    for (const place of places) remember(this.#series, place, series, 4 * MAX_REMEMBERED);
    return series;
  }

  /** Adds the setACLs that change nothing, or set or replace an interim ACL. Returns the top. */
  async #addAcls(members: Members, top: string, acls: WrittenAcls): Promise<string> {
    const { first: from, last } = members;
    const wanted = [{ kind: 'acl', below: ROOT_PATH }] as const;
    const interim = new TextSet();
    let path = top;
    const add = (step: Step): void => {
      const { path: own, acl } = step.ops[0]!;
      members.add(step);
      path = commonAncestor(path, own);
      if (isMarkedInterim(acl) && interim.size < MAX_ACLS) interim.add(own);
    };
    // An undo also sets the ACLs of existing znodes that it fills, just before or after that.
    const { ops } = await this.#log.at(from.zxid);
    const filled = new TextSet(
      ops.some(({ op }) => op === 'create')
        ? ops.filter(({ op }) => op === 'set').map((it) => it.path)
        : [],
    );
    for (const it of ops) if (it.op === 'create') filled.delete(it.path);
    const isOfFilled = (step: Step): boolean =>
      filled.has(step.ops[0]!.path) && !isPause(step, from);
    for await (const step of this.#log.find({ from, direction: -1, wanted })) {
      if (!isMarkedInterim(step.ops[0]!.acl) && !isOfFilled(step)) break;
      add(step);
    }
    let misses = 0;
    let isChecked = false;
    for await (const step of this.#log.find({ from, direction: 1, wanted, until: this.#horizon })) {
      const { path: own, acl } = step.ops[0]!;
      const old = acls.get(own);
      const isFinal =
        old !== null && (isMarkedInterim(old) || isPlainInterim(old, acl) || equalAcls(old, acl));
      if (
        isMarkedInterim(acl)
          ? step.place < last.place
          : interim.delete(own) || isFinal || isOfFilled(step)
      ) {
        // Another copy can have created the znode again.
        if (!isChecked && old !== null && !(await this.#isCreatedBy(members, step))) break;
        isChecked ||= old !== null;
        add(step);
        if (old !== null) acls.finish(own, acl);
        misses = 0;
      } else if (old !== null || ++misses === NEAR_MULTIS) break;
    }
    return path;
  }

  async #isCreatedBy(members: Members, from: Step): Promise<boolean> {
    const wanted = [{ kind: 'create', at: from.ops[0]!.path }] as const;
    const create = await firstOf(this.#log.find({ from, direction: -1, wanted }));
    return create !== null && create.place <= members.last.place;
  }
}

/** The ACLs of created znodes. Only those are stored that differ from their parent's. */
class WrittenAcls {
  readonly #created = new TextMap<readonly ACL[]>();
  readonly #final = new TextMap<readonly ACL[]>();
  /** What `get` returns for the last path and its ancestors, which spares a search for each. */
  readonly #way: { readonly path: string; readonly acl: readonly ACL[] | null }[] = [];

  set(path: string, acl: readonly ACL[]): void {
    const [way, parent] = [this.#way, parentPath(path)];
    while (way.length > 0 && !isBelow(parent, way.at(-1)!.path)) way.pop();
    if (way.at(-1)?.path !== parent) way.push({ path: parent, acl: this.get(parent) });
    const above = way.at(-1)!.acl;
    const isStored = (above === null || !equalAcls(above, acl)) && this.#created.size < MAX_ACLS;
    if (isStored) this.#created.set(path, acl);
    way.push({ path, acl: isStored ? acl : above });
  }

  finish(path: string, acl: readonly ACL[]): void {
    remember(this.#final, path, acl, MAX_ACLS);
  }

  /** Returns null for a znode outside the created subtrees. */
  get(path: string): readonly ACL[] | null {
    let acl = this.#final.get(path);
    for (let above = path; acl === undefined && above !== ROOT_PATH; above = parentPath(above)) {
      acl = this.#created.get(above);
    }
    return acl ?? null;
  }
}

/** Returns whether a multi can be the next one of the command that has written `step`. */
function continues(step: Step, next: Step): boolean {
  const isSmall = !step.isLarge && !next.isLarge;
  if (!step.isLarge && !onlyCreates(step)) return false;
  if (isSmall && !onlyCreates(next)) return false;
  const { path, op } = next.ops[0]!;
  if (step.ops.some((it) => it.path === path && it.op === op)) return false;
  // A tool goes through a tree once, in its order. An application returns to its znodes.
  if (op === 'set' && comparePaths(path, step.ops.at(-1)!.path) < 0) return false;
  const isBeside = !isBelow(next.top, step.top);
  const mayBeHeartbeat = isBeside && !next.isLarge && next.ops.every((it) => it.op !== 'create');
  if (mayBeHeartbeat && onlyCreates(step)) return false;
  const hasPaused = isPause(step, next);
  const isChild = step.ops.some((it) => it.op === 'create' && it.path === parentPath(path));
  const isOwnTree = op === 'create' && next.top === path && next.ops.at(-1)!.path !== path;
  if (commonAncestor(step.top, next.top) === ROOT_PATH) {
    if (!step.isLarge || mayBeHeartbeat || (hasPaused && !isChild)) return false;
  }
  if (!step.isMulti || !next.isMulti) return op === 'create' && (isChild || !hasPaused);
  if (hasPaused)
    return !isOwnTree && (isChild || (step.isLarge && (op === 'create' || next.isLarge)));
  return step.isLarge || isChild || !(isOwnTree && step.top === step.ops[0]!.path);
}

/** Returns whether a step changes only persistent znodes that it creates. */
function onlyCreates({ ops, session }: Step): boolean {
  const created = new TextSet();
  return ops.every(({ op, path, owner }) => {
    if (op === 'create' && !equalInt64(owner, session)) created.add(path);
    return created.has(path);
  });
}
