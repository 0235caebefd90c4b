import type { ScriptCheck } from '../config/model.ts';

/**
 * Counts the results of a `vrrp_script`: `fall` failures in a row make it bad, `rise` successes in
 * a row make it good again. Without `init_fail` the first result counts at once.
 */
export class ScriptCounter {
  readonly #limits: Pick<ScriptCheck, 'fall' | 'rise'>;
  #isGood: boolean | null;
  /** Number of results in a row that speak against `isGood`. */
  #contraryCount = 0;

  constructor(check: Pick<ScriptCheck, 'fall' | 'rise' | 'initFail'>) {
    this.#limits = check;
    this.#isGood = check.initFail ? false : null;
  }

  /** Null before the first result. */
  get isGood(): boolean | null {
    return this.#isGood;
  }

  add(hasSucceeded: boolean): void {
    if (this.#isGood === null || hasSucceeded === this.#isGood) {
      this.#isGood = hasSucceeded;
      this.#contraryCount = 0;
      return;
    }
    this.#contraryCount += 1;
    const limit = hasSucceeded ? this.#limits.rise : this.#limits.fall;
    if (this.#contraryCount < limit) return;
    this.#isGood = hasSucceeded;
    this.#contraryCount = 0;
  }
}
