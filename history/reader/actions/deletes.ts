import { highestOf, isBelow } from '../../../lib/text/znode-path.ts';
import { TextMap, TextSet } from '../../../lib/text-map.ts';
import { equalInt64, int64Key } from '../../../protocol/int64.ts';
import { parentPath, ROOT_PATH } from '../../../protocol/path.ts';
import type { Step, StepLog, StepPoint } from '../../../storage/step-types.ts';
import { ancestorsOf } from '../../files/old-values.ts';
import { commonAncestor } from '../../files/rows.ts';
import { deletesItsTop, walkDelete } from './delete-walk.ts';
import { type Found, firstOf, isPause, onlyDeletes, pointOf, remember, take } from './steps.ts';

const MAX_REMEMBERED = 4096;
/** Steps of a session that are searched for the neighbour of one. */
const NEAR_STEPS = 16;
const REFUSAL = { kind: 'refusal', below: ROOT_PATH } as const;

/** A transaction that may be the last of a recursive delete of `top`. */
type End = { readonly step: StepPoint; readonly top: string };

/**
 * Finds recursive deletes. One ends with the delete of its top, or fails with NOTEMPTY, or breaks
 * off after a full multi.
 */
export class Deletes {
  readonly #log: StepLog;
  readonly #horizon: number;
  readonly #scope: string;
  /** By session and path: the first delete or refusal after the place `from`. */
  readonly #next = new TextMap<{ from: number; step: StepPoint | null }>();
  readonly #walks = new TextMap<Found>();
  /** By the place of a refusal. */
  readonly #failures = new Map<number, End | null>();
  /** By the place of a refusal: the next one of its session. */
  readonly #refusals = new Map<number, StepPoint | null>();

  /**
   * @param horizon the place after which changes are ignored
   * @param scope a refusal long after the horizon does not widen a delete beyond this path
   */
  constructor(log: StepLog, horizon: number, scope: string) {
    this.#log = log;
    this.#horizon = horizon;
    this.#scope = scope;
  }

  /** Returns the recursive delete that has a transaction, which only deletes. */
  async around(step: Step): Promise<Found | null> {
    const path = step.top;
    let found: Found | null = null;
    for (const top of [path, ...ancestorsOf(path, ROOT_PATH)].slice(0, -1).reverse()) {
      const end = top === path && deletesItsTop(step) ? step : await this.#nextOf(step, top);
      const isLeaf = end === step && step.ops.length === 1 && !(await this.#hasEmptied(step));
      found = end === null || isLeaf ? null : await this.#walk({ step: end, top }, step);
      if (found !== null) break;
    }
    const failed = await this.#failedAfter(found?.members.last ?? step, found?.path ?? path);
    const stopped = failed && (await this.#walk(failed, step));
    found = stopped ?? found;
    if (found === null && step.isLarge) found = await this.#walk(await this.#brokenOff(step), step);
    if (found?.members.count !== 1 || step.ops.length > 1 || found.whole !== null) return found;
    // One delete is an action only as the end of a longer one that has failed.
    const earlier = stopped && (await firstOf(this.#deletes(step, -1, highestOf(path))));
    return earlier === null ? null : found;
  }

  async #walk({ step, top }: End, member: Step): Promise<Found | null> {
    if (step.place > this.#horizon || top === ROOT_PATH) return null;
    const key = `${step.place} ${top}`;
    let found = this.#walks.get(key);
    if (found === undefined) {
      const end = await this.#log.at(step.zxid);
      if (!onlyDeletes(end) || !isBelow(end.top, top)) return null;
      found = remember(this.#walks, key, await walkDelete(this.#log, end, top), MAX_REMEMBERED);
    }
    return found.members.has(member.place) ? found : null;
  }

  /** Returns whether the session has deleted below the znode of a step before. */
  async #hasEmptied(step: Step): Promise<boolean> {
    return (await firstOf(this.#deletes(step, -1, step.top))) !== null;
  }

  #deletes(from: StepPoint, direction: 1 | -1, below: string): AsyncGenerator<Step> {
    return this.#log.find({ from, direction, wanted: [{ kind: 'delete', below }] });
  }

  /** Returns the session's next delete of `path`; for null, its next refusal. */
  async #nextOf(from: StepPoint, path: string | null): Promise<StepPoint | null> {
    const key = `${int64Key(from.session)} ${path}`;
    const known = this.#next.get(key);
    const isAhead = known !== undefined && from.place < (known.step?.place ?? Infinity);
    if (isAhead && from.place >= known.from) return known.step;
    const wanted = [path === null ? REFUSAL : ({ kind: 'delete', at: path } as const)];
    const until = isAhead ? known.from : Infinity;
    const near = await firstOf(this.#log.find({ from, direction: 1, wanted, until }));
    const step = near === null ? (isAhead ? known.step : null) : pointOf(near);
    return remember(this.#next, key, { from: from.place, step }, MAX_REMEMBERED).step;
  }

  /** Returns the last of the next attempts at a subtree with `path` that have failed. */
  async #failedAfter(from: StepPoint, path: string): Promise<End | null> {
    let last: End | null = null;
    let refusal = await this.#nextOf(from, null);
    for (let misses = 0; refusal !== null && misses < NEAR_STEPS; misses++) {
      if (!this.#failures.has(refusal.place)) {
        remember(this.#failures, refusal.place, await this.#endBefore(refusal), MAX_REMEMBERED);
      }
      const end = this.#failures.get(refusal.place) ?? null;
      if (end !== null && end.step.place > this.#horizon) break;
      if (end !== null && end.step.place >= from.place && isBelow(path, end.top)) {
        const isLate = refusal.place > this.#horizon && isPause(end.step, refusal);
        if (!isLate || isBelow(end.top, this.#scope)) [last, misses] = [end, 0];
      }
      if (!this.#refusals.has(refusal.place)) {
        const next = await firstOf(
          this.#log.find({ from: refusal, direction: 1, wanted: [REFUSAL] }),
        );
        remember(this.#refusals, refusal.place, next, MAX_REMEMBERED);
      }
      refusal = this.#refusals.get(refusal.place) ?? null;
    }
    return last;
  }

  /**
   * Returns the delete that a refusal has stopped. The log does not name the znode that was not
   * empty, so a new child must explain the refusal.
   */
  async #endBefore(refusal: StepPoint): Promise<End | null> {
    const { isMulti } = await this.#log.at(refusal.zxid);
    let end: End | null = null;
    const tried = new TextSet([ROOT_PATH]);
    for await (const step of take(NEAR_STEPS, this.#deletes(refusal, -1, ROOT_PATH))) {
      if (!onlyDeletes(step) || step.isMulti !== isMulti) continue;
      // A znode that is gone was not refused.
      tried.add(step.top);
      if (isMulti) {
        const isComplete = !step.isLarge && deletesItsTop(step);
        return isComplete ? null : { step: pointOf(step), top: await this.#topOfMultis(step) };
      }
      const top = parentPath(step.top);
      if (tried.has(top) || (await this.#isHeartbeat(step))) continue;
      tried.add(top);
      // The session's other deletes can have followed, higher up.
      if (end !== null && !isBelow(top, end.top)) continue;
      if (await this.#goesOn(refusal, top)) continue;
      if (await this.#hasNewChild(refusal, top)) end = { step: pointOf(step), top };
    }
    return end && { ...end, top: await this.#subtreesBefore(end.step, end.top) };
  }

  /** Returns whether deletes follow a refusal at once: Curator tries each parent first. */
  async #goesOn(refusal: StepPoint, top: string): Promise<boolean> {
    for await (const step of this.#deletes(refusal, 1, top)) {
      if (isPause(refusal, step)) break;
      if (!(await this.#isHeartbeat(step))) return true;
    }
    return false;
  }

  /** Returns whether the session has created a znode just before it has deleted it. */
  async #isHeartbeat(from: Step): Promise<boolean> {
    const at = from.top;
    const wanted = [
      { kind: 'create', at },
      { kind: 'delete', below: parentPath(at) },
    ] as const;
    const step = await firstOf(this.#log.find({ from, direction: -1, wanted }));
    return (
      step?.ops[0]?.path === at && equalInt64(step.session, from.session) && !isPause(step, from)
    );
  }

  /** Returns whether `top` got a child that stayed, while the session deleted below it. */
  async #hasNewChild(refusal: StepPoint, top: string): Promise<boolean> {
    const deleted = new TextSet();
    const wanted = [{ kind: 'delete', below: top }] as const;
    const beside = [{ kind: 'create', below: top }] as const;
    let oldest = refusal;
    let child: Step | null = null;
    for await (const step of this.#log.find({ from: refusal, direction: -1, wanted, beside })) {
      const children = step.ops.filter(({ path }) => parentPath(path) === top);
      if (equalInt64(step.session, refusal.session) && onlyDeletes(step)) {
        if (child !== null) return true;
        for (const { path } of children) if (deleted.size < MAX_REMEMBERED) deleted.add(path);
        oldest = step;
      } else if (children.some(({ op, path }) => op === 'create' && !deleted.has(path)))
        child ??= step;
    }
    // It can have come between the listing and the first delete.
    return child !== null && !isPause(child, oldest) && !equalInt64(child.session, oldest.session);
  }

  /** Returns the end of a series of full multis. */
  async #brokenOff(step: Step): Promise<End> {
    let last = step;
    for await (const next of this.#deletes(step, 1, highestOf(step.top))) {
      if (!next.isMulti || !onlyDeletes(next)) continue;
      if (next.place > this.#horizon || !next.isLarge) break;
      last = next;
    }
    return { step: last, top: await this.#topOfMultis(last) };
  }

  async #topOfMultis(last: Step): Promise<string> {
    let top = last.top;
    for await (const step of this.#deletes(last, -1, highestOf(top))) {
      if (!step.isMulti || !onlyDeletes(step)) continue;
      const isFull = step.isLarge || step.ops.length === last.ops.length;
      // The last multi of another command deletes its top.
      const end = step.ops.at(-1)!.path;
      if (!isFull || (deletesItsTop(step) && !isBelow(end, top))) break;
      top = commonAncestor(top, step.top);
    }
    return top;
  }

  /** Follows the session back, as long as it deletes neighbouring subtrees without a pause. */
  async #subtreesBefore(from: StepPoint, top: string): Promise<string> {
    let [start, path] = [from, top];
    let others: string[] = [];
    for await (const step of this.#deletes(from, -1, highestOf(top))) {
      const own = step.top;
      if (!isBelow(own, path)) {
        if (step.isMulti || isPause(step, start) || others.length === NEAR_STEPS) break;
        if (!others.includes(parentPath(own))) {
          others.push(own);
          continue;
        }
        path = commonAncestor(path, own);
      } else if (path !== top && isPause(step, start)) break;
      [start, others] = [pointOf(step), []];
    }
    return path;
  }
}
