import type { FenceChange } from '../lease/ports.ts';
import { GATE_ELEMENT, kindOf } from './fence-commands.ts';

/** Allowance for the ticks of the kernel's timers when the timeout of an element is judged. */
const TOLERANCE_MS = 30;

/** Bounds of the time at which something has happened, or happens. */
export type Period = { readonly earliestMs: number; readonly latestMs: number };

/** The elements that let addresses pass, as the agent has ordered them, and when each ends. */
export class ExpectedElements {
  readonly #sets = new Map<string, Map<string, Period>>();

  /** Notes an element that lasts for `ms` from a time in `from`. */
  add(set: string, key: string, ms: number, from: Period): void {
    this.#set(set).set(key, { earliestMs: from.earliestMs + ms, latestMs: from.latestMs + ms });
  }

  clear(): void {
    this.#sets.clear();
  }

  empty(set: string): void {
    this.#sets.delete(set);
  }

  /**
   * Notes a transaction that was executed in a period.
   *
   * @param fate `unknown` if there was no reply
   */
  apply({ gates, close, open }: FenceChange, period: Period, fate: 'done' | 'unknown'): void {
    const replace = (set: string, key: string, ms: number | null): void => {
      const elements = this.#set(set);
      if (fate === 'unknown') {
        const latestMs = Math.max(elements.get(key)?.latestMs ?? 0, period.latestMs + (ms ?? 0));
        elements.set(key, { earliestMs: Number.NEGATIVE_INFINITY, latestMs });
      } else if (ms === null) elements.delete(key);
      else this.add(set, key, ms, period);
    };
    for (const { gate, timeoutMs, join } of gates) {
      replace(gate, GATE_ELEMENT, timeoutMs);
      for (const key of join) replace(`${gate}-${kindOf(key)}`, key, Number.POSITIVE_INFINITY);
    }
    for (const { address, gate } of close) {
      if (gate !== null) replace(`${gate}-${kindOf(address)}`, address, null);
      replace(`open${kindOf(address)}`, address, open.get(address) ?? null);
    }
  }

  /** Returns whether the own timeout of an address certainly runs. */
  passes(key: string, nowMs: number): boolean {
    return nowMs < (this.#sets.get(`open${kindOf(key)}`)?.get(key)?.earliestMs ?? 0);
  }

  /** Returns whether a set that was listed in a period has what it must, and nothing else. */
  matches(set: string, listed: ReadonlyMap<string, number>, period: Period): boolean {
    const elements = this.#set(set);
    for (const [key, remainingMs] of listed) {
      const latestMs = elements.get(key)?.latestMs ?? Number.NEGATIVE_INFINITY;
      if (remainingMs > 0 && period.earliestMs + remainingMs > latestMs + TOLERANCE_MS)
        return false;
    }
    for (const [key, { earliestMs }] of elements) {
      if (period.latestMs < earliestMs - TOLERANCE_MS && !listed.has(key)) return false;
    }
    return true;
  }

  #set(name: string): Map<string, Period> {
    const set = this.#sets.get(name) ?? new Map<string, Period>();
    this.#sets.set(name, set);
    return set;
  }
}
