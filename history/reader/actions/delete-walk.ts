/**
 * Finds the deletes that belong to a recursive delete, backwards from its last one. All deletes of
 * the session in the subtree belong to it, unless the log shows otherwise:
 *
 * - A recursive delete lists the children of a znode once, and again only after NOTEMPTY. If it has
 *   deleted a child without such a refusal, it listed them after that child was created.
 * - A znode that the session creates and at once deletes is a heartbeat.
 * - A multi that deletes a whole subtree, and was not full, has ended a command.
 * - Siblings that go one by one with many pauses are the items of a queue.
 */

import { isBelow } from '../../../lib/text/znode-path.ts';
import { TextMap, TextSet } from '../../../lib/text-map.ts';
import { equalInt64 } from '../../../protocol/int64.ts';
import { nameOf, parentPath, ROOT_PATH } from '../../../protocol/path.ts';
import type { Step, StepLog, StepPoint } from '../../../storage/step-types.ts';
import { ancestorsOf, previousZxid } from '../../files/old-values.ts';
import { type Found, isPause, Members, onlyDeletes } from './steps.ts';

/** Limit of the paths that a walk remembers. The last items of a queue are among the newest. */
const MAX_PATHS = 20_000;
/** Siblings are a queue after this many pauses, and one more for each `DELETES_PER_STALL`. */
const MAX_STALLS = 5;
const DELETES_PER_STALL = 200;
/** Siblings are a queue if this many were deleted before another one was created. */
const QUEUE_ITEMS = 3;
/** A client that retries more often tries to delete the parent after each of its children. */
const MAX_RETRIES = 1000;

/** Returns the recursive delete in the subtree `top` whose last transaction is `end`. */
export async function walkDelete(log: StepLog, end: Step, top: string): Promise<Found> {
  const first = await new DeleteWalk(end, top, new TextMap()).run(log);
  // A queue shows only after its last items have been passed.
  const { members, doubted, retryCount } =
    first.queues.size === 0 ? first : await new DeleteWalk(end, top, first.queues).run(log);
  const start = doubted !== null && doubted.place < members.first.place ? doubted : members.first;
  const whole = doubted === null ? null : { path: top, to: previousZxid(start.zxid) };
  return { kind: 'delete', path: top, members, whole, retryCount };
}

/** Returns whether a transaction deletes one znode, and otherwise only what was below it. */
export function deletesItsTop(step: Step): boolean {
  return step.ops.at(-1)!.path === step.top;
}

/** Deletes before `place` do not belong to the action. */
type Bar = { readonly place: number; count: number };

class DeleteWalk {
  readonly members: Members;
  /** For each family that is a queue, the place before which its deletes are left out. */
  readonly queues = new TextMap<number>();
  /** The oldest delete that is left out although it may belong to the action. */
  doubted: StepPoint | null = null;
  retryCount = 0;
  readonly #top: string;
  /** By family. */
  readonly #bars = new TextMap<Bar>();
  /** Where znodes were created. Earlier deletes are those of their predecessors. */
  readonly #created = new TextMap<number>();
  /** Parents that got a child. Their other families are barred beyond a pause. */
  readonly #listedLater = new TextSet();
  /** The number of refusals that have followed the delete of each path. */
  readonly #deleted = new TextMap<number>();
  readonly #stalls = new TextMap<number>();
  #oldest: Step;
  /** A delete that is judged when the session's step before it is known. */
  #pending: Step | null = null;
  /** The delete of a new znode. It is a heartbeat only if the action was under way by then. */
  #brief: Step | null = null;
  readonly #briefFamilies = new TextSet();
  #refusalCount = 0;
  /** The last refusal that a new child explains, and the last that was counted, by number. */
  #lastRetry = 0;
  #countedRetry = 0;
  /** Where the action has probably begun, if a queue came before it. */
  #afterPause: number | null = null;
  #refusal: StepPoint | null = null;
  #isOver = false;

  constructor(end: Step, top: string, queues: TextMap<number>) {
    this.members = new Members(end);
    this.#top = top;
    this.#oldest = end;
    for (const [family, place] of queues) this.#bars.set(family, { place, count: 0 });
    this.#noteDeleted(end);
  }

  async run(log: StepLog): Promise<this> {
    const top = this.#top;
    const steps = log.find({
      from: this.#oldest,
      direction: -1,
      wanted: [{ kind: 'delete', below: top }],
      beside: [
        { kind: 'create', at: top },
        { kind: 'create', below: top },
        { kind: 'refusal', below: ROOT_PATH },
      ],
    });
    for await (const step of steps) {
      const isOwn = equalInt64(step.session, this.#oldest.session);
      if (step.isRefusal) this.#onRefusal(step);
      else if (isOwn && onlyDeletes(step)) {
        this.#settle();
        if (isBelow(step.top, top)) this.#pending = step;
      } else if (isOwn) this.#onOwnCreates(step);
      else this.#onCreates(step);
      if (this.#isOver) break;
    }
    this.#settle();
    const brief = this.#brief;
    const isFirst = brief?.isMulti === this.#oldest.isMulti && !isPause(brief, this.#oldest);
    if (isFirst && !this.#isBarred(brief)) this.members.add(brief);
    return this;
  }

  #onRefusal(step: Step): void {
    this.#settle();
    this.#refusal = step;
    this.#refusalCount += 1;
  }

  #onOwnCreates(step: Step): void {
    const pending = this.#pending;
    const isOne = pending?.ops.length === 1 && step.ops.length === 1;
    if (isOne && pending.ops[0]!.path === step.ops[0]!.path && !isPause(pending, step)) {
      const family = familyOf(step.ops[0]!.path);
      // A heartbeat repeats.
      if (!this.#briefFamilies.has(family)) this.#brief ??= pending;
      else if (this.#brief?.ops[0]?.path === step.ops[0]!.path) this.#brief = null;
      if (this.#briefFamilies.size < MAX_PATHS) this.#briefFamilies.add(family);
      this.#pending = null;
      return;
    }
    this.#onCreates(step);
  }

  #onCreates(step: Step): void {
    for (const { op, path, owner } of step.ops) {
      if (op !== 'create') continue;
      if (path === this.#top || this.#pending?.ops.some((it) => it.path === path)) this.#settle();
      if (path === this.#top) this.#isOver = true;
      const refusalCount = this.#deleted.get(path) ?? Infinity;
      // A refusal that precedes all deletes, long after the create, is Curator's first attempt.
      const isStale =
        refusalCount < this.#refusalCount &&
        this.#pending === null &&
        this.#refusal!.place < this.#oldest.place &&
        isPause(step, this.#refusal!);
      if (refusalCount < this.#refusalCount && !isStale) this.#lastRetry = this.#refusalCount;
      const isListed = isStale || refusalCount === this.#refusalCount;
      this.#deleted.delete(path);
      if (!isListed || equalInt64(owner, step.session) || this.#bars.size >= MAX_PATHS) continue;
      if (this.#created.size < MAX_PATHS) this.#created.set(path, step.place);
      const family = familyOf(path);
      if (!this.#bars.has(family)) this.#bars.set(family, { place: step.place, count: 0 });
      if (!equalInt64(step.session, this.#oldest.session)) {
        this.#settle();
        this.#listedLater.add(parentPath(path));
      }
    }
  }

  #settle(): void {
    const step = this.#pending;
    this.#pending = null;
    if (step === null || this.#isOver) return;
    const newer = this.#oldest;
    const hasPaused = isPause(step, newer);
    if (hasPaused) this.#afterPause ??= newer.place;
    if (this.#isBarred(step)) {
      // A retry after a lost connection would look the same.
      this.doubted = step;
      return;
    }
    const isRetried = this.#refusal !== null && this.#refusal.place < newer.place;
    if (!isRetried && endsCommand(step, newer)) {
      this.doubted = step;
      this.#isOver = step.isMulti;
      return;
    }
    if (this.#countedRetry !== this.#lastRetry && ++this.retryCount > MAX_RETRIES) {
      this.doubted = step;
      this.#isOver = true;
      return;
    }
    this.#countedRetry = this.#lastRetry;
    if (hasPaused) this.#countStall(step, newer);
    this.members.add(step);
    this.#oldest = step;
    this.#brief = null;
    this.#noteDeleted(step);
  }

  #isBarred(step: Step): boolean {
    if (this.#bars.size === 0) return false;
    const { path: own } = step.ops.at(-1)!;
    const paths = [own, ...ancestorsOf(own, this.#top)].slice(0, -1);
    if (paths.some((path) => step.place < (this.#created.get(path) ?? 0))) return true;
    for (const path of paths) {
      const family = familyOf(path);
      const bar = this.#bars.get(family);
      if (bar !== undefined && step.place < bar.place) {
        this.doubted = step;
        if (++bar.count === QUEUE_ITEMS) this.#noteQueue(family, bar.place);
        return true;
      }
      if (this.#listedLater.has(parentPath(path)) && isPause(step, this.#oldest)) return true;
    }
    return false;
  }

  #countStall(step: Step, newer: Step): void {
    if (step.isLarge || this.#stalls.size >= MAX_PATHS) return;
    const { path } = step.ops.at(-1)!;
    const family = familyOf(path);
    let next = newer.ops[0]!.path;
    while (next !== ROOT_PATH && parentPath(next) !== parentPath(path)) next = parentPath(next);
    if (familyOf(next) !== family) return;
    const count = (this.#stalls.get(family) ?? 0) + 1;
    this.#stalls.set(family, count);
    if (count > MAX_STALLS + this.members.count / DELETES_PER_STALL) this.#noteQueue(family, 0);
  }

  #noteQueue(family: string, place: number): void {
    if (this.queues.has(family)) return;
    // Curator tries the top first.
    const start = (this.#refusal?.place ?? 0) > place ? this.#refusal!.place : this.#afterPause;
    this.queues.set(family, Math.max(start ?? 0, place));
  }

  #noteDeleted({ ops }: Step): void {
    for (const { path } of ops) {
      if (this.#deleted.size < MAX_PATHS) this.#deleted.set(path, this.#refusalCount);
    }
  }
}

/** A tool fills each multi but its last one, and does not begin with single deletes. */
function endsCommand(step: Step, newer: Step): boolean {
  if (step.isLarge || !deletesItsTop(step)) return false;
  if (!step.isMulti) return newer.isMulti && isPause(step, newer);
  if (2 * step.ops.length <= newer.ops.length) return true;
  return isPause(step, newer) && step.ops.length > 1;
}

/** Returns what siblings have in common whose names differ only in numbers or ids. */
function familyOf(path: string): string {
  const name = nameOf(path);
  const stem = name.replace(/[\da-f-]+/gi, (part) => (/\d/.test(part) ? '#' : part));
  return path.slice(0, path.length - name.length) + stem;
}
