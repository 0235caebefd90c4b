/** What the rules for actions have in common. */

import type { Action } from '../../../storage/history-types.ts';
import type { Step, StepPoint } from '../../../storage/step-types.ts';
import { MAX_PAUSE_MS } from '../../files/rows.ts';
import { includes } from '../../files/step-log.ts';

/** The transactions of an action, in 8 bytes each. They may be added in any order. */
export class Members {
  first: StepPoint;
  last: StepPoint;
  #places: Float64Array = new Float64Array(4);
  #count = 0;
  #isSorted = false;
  #longestPauseMs = 0;

  constructor(step: StepPoint) {
    this.first = this.last = pointOf(step);
    this.#push(step.place);
  }

  get count(): number {
    return this.#count;
  }

  get longestPauseMs(): number {
    return this.#longestPauseMs;
  }

  add(step: StepPoint): void {
    const end = step.place < this.first.place ? 'first' : 'last';
    if (end === 'first' || step.place > this.last.place) {
      const pauseMs = Math.abs(step.wallMs - this[end].wallMs);
      this.#longestPauseMs = Math.max(this.#longestPauseMs, pauseMs);
      this[end] = pointOf(step);
    }
    this.#push(step.place);
  }

  /** Adds transactions that are all later. */
  append(later: Members): void {
    this.add(later.first);
    for (const place of later.#places.subarray(0, later.#count)) this.#push(place);
    this.last = later.last;
    this.#longestPauseMs = Math.max(this.#longestPauseMs, later.#longestPauseMs);
  }

  has(place: number): boolean {
    if (place < this.first.place || place > this.last.place) return false;
    if (!this.#isSorted) this.#places = this.#places.slice(0, this.#count).sort();
    this.#isSorted = true;
    return includes(this.#places, place);
  }

  #push(place: number): void {
    if (this.#count === this.#places.length) {
      const larger = new Float64Array(2 * this.#count);
      larger.set(this.#places);
      this.#places = larger;
    }
    this.#places[this.#count++] = place;
    this.#isSorted = false;
  }
}

export type Found = Pick<Action, 'kind' | 'path' | 'whole'> & {
  readonly members: Members;
  readonly retryCount?: number;
};

/** Returns a step without its operations, which can be large. */
export function pointOf({ zxid, place, wallMs, session }: StepPoint): StepPoint {
  return { zxid, place, wallMs, session };
}

export function isPause(a: StepPoint, b: StepPoint): boolean {
  return Math.abs(a.wallMs - b.wallMs) > MAX_PAUSE_MS;
}

export function onlyDeletes({ ops }: Step): boolean {
  return ops.length > 0 && ops.every(({ op }) => op === 'delete');
}

/** Yields the first `count` steps. */
export async function* take(count: number, steps: AsyncIterable<Step>): AsyncGenerator<Step> {
  let left = count;
  for await (const step of steps) {
    yield step;
    if (--left === 0) return;
  }
}

export async function firstOf(steps: AsyncIterable<Step>): Promise<Step | null> {
  for await (const step of steps) return step;
  return null;
}

/** Adds an entry to a map of at most `limit` entries. A full map is emptied first. */
export function remember<K, V>(
  map: Pick<Map<K, V>, 'size' | 'clear'> & { set(key: K, value: V): unknown },
  key: K,
  value: V,
  limit: number,
): V {
  if (map.size >= limit) map.clear();
  map.set(key, value);
  return value;
}
