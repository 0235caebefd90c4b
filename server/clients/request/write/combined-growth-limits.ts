import type { GrowthLimit } from './prepare-context.ts';

/**
 * Reports a shortage if one of `limits` does. A rejected write is reported to the first of those.
 */
export class CombinedGrowthLimits implements GrowthLimit {
  readonly #limits: readonly GrowthLimit[];

  constructor(limits: readonly GrowthLimit[]) {
    this.#limits = limits;
  }

  get isLow(): boolean {
    for (const limit of this.#limits) if (limit.isLow) return true;
    return false;
  }

  get isExhausted(): boolean {
    for (const limit of this.#limits) if (limit.isExhausted === true) return true;
    return false;
  }

  onRefused(): void {
    this.#limits.find((limit) => limit.isLow)?.onRefused();
  }
}
