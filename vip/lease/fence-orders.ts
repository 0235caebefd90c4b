import assert from 'node:assert/strict';
import type { LeaseOutput } from './lease-events.ts';
import { openForMs, RETRY_MS } from './lease-timing.ts';

/** Longest backoff after failed orders. */
const MAX_RETRY_MS = 400;

type Order =
  | { readonly kind: 'permit'; readonly permit: number }
  | { readonly kind: 'refresh'; readonly endMs: number }
  | { readonly kind: 'silence' };

/**
 * Gives the orders to the fence, so that the addresses never pass longer than the lease lasts. See
 * `Fence` (ports.ts) for what the kernel does.
 */
export class FenceOrders {
  #nextPermit: number;
  /** Orders without a result, oldest first. */
  readonly #orders: Order[] = [];
  /** End of the lease for which the last confirmed refresh was made. */
  #refreshedMs: number = Number.NEGATIVE_INFINITY;
  /**
   * Time from which the addresses certainly do not pass. Unknown at the start: an earlier agent may
   * have opened them.
   */
  #silentFromMs: number = Number.POSITIVE_INFINITY;
  #retryAtMs = 0;
  /** Backoff after the next failure. It doubles while the kernel refuses every order. */
  #backoffMs: number = RETRY_MS;

  constructor(firstPermit: number) {
    this.#nextPermit = firstPermit;
  }

  /** Time before which a failed order is not repeated. */
  get retryAtMs(): number {
    return this.#retryAtMs;
  }

  isSilent(nowMs: number): boolean {
    return nowMs >= this.#silentFromMs;
  }

  /** Lets the addresses pass until a lease ends, if they do not already. */
  extend(endMs: number, out: LeaseOutput[]): void {
    if (this.#orders.length > 0 || endMs <= this.#refreshedMs) return;
    const permit = this.#nextPermit;
    this.#nextPermit = (permit + 1) >>> 0;
    this.#orders.push({ kind: 'permit', permit });
    out.push({ kind: 'permit', permit });
  }

  /** Notes that a repair has closed the fence: the next `extend` opens it again. */
  onRepaired(): void {
    this.#refreshedMs = Number.NEGATIVE_INFINITY;
  }

  /** Silences the addresses, unless this is already ordered. */
  silence(out: LeaseOutput[]): void {
    if (this.#orders.some(({ kind }) => kind === 'silence')) return;
    this.#refreshedMs = Number.NEGATIVE_INFINITY;
    this.#orders.push({ kind: 'silence' });
    out.push({ kind: 'silence' });
  }

  /**
   * Receives the result of the oldest order. Returns whether the addresses pass from now on.
   *
   * @param endMs end of the present lease; null if there is none
   */
  onResult(
    nowMs: number,
    result: { readonly isDone: boolean; readonly endMs: number | null },
    out: LeaseOutput[],
  ): boolean {
    const order = this.#orders.shift();
    assert(order !== undefined, 'each result of the fence belongs to an order');
    if (!result.isDone) {
      this.#retryAtMs = nowMs + this.#backoffMs;
      this.#backoffMs = Math.min(MAX_RETRY_MS, 2 * this.#backoffMs);
      return false;
    }
    this.#backoffMs = RETRY_MS;
    switch (order.kind) {
      case 'permit':
        this.#onPermit(nowMs, { permit: order.permit, endMs: result.endMs }, out);
        return false;
      case 'refresh':
        this.#refreshedMs = order.endMs;
        this.#silentFromMs = order.endMs;
        return this.#orders.length === 0;
      case 'silence':
        this.#silentFromMs = Number.NEGATIVE_INFINITY;
        return false;
    }
  }

  #onPermit(
    nowMs: number,
    { permit, endMs }: { readonly permit: number; readonly endMs: number | null },
    out: LeaseOutput[],
  ): void {
    // Silence was ordered in the meantime, or the lease is lost.
    if (this.#orders.length > 0 || endMs === null) return;
    // Computed now, after the permit: the kernel executes it within the life of the permit or not
    // at all.
    const timeoutMs = openForMs(nowMs, endMs);
    if (timeoutMs <= 0) {
      this.#retryAtMs = nowMs + RETRY_MS;
      return;
    }
    this.#silentFromMs = Math.max(this.#silentFromMs, endMs);
    this.#orders.push({ kind: 'refresh', endMs });
    out.push({ kind: 'refresh', permit, timeoutMs });
  }
}
