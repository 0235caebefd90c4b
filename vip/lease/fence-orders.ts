import assert from 'node:assert/strict';
import type { LeaseOutput } from './lease-events.ts';
import { openForMs, RETRY_MS } from './lease-timing.ts';

/** Longest backoff after failed orders. */
const MAX_RETRY_MS = 400;

type Order = { readonly kind: 'open'; readonly endMs: number } | { readonly kind: 'silence' };

/** Gives the orders of one instance to its `Fence` (ports.ts), and knows when it is silent. */
export class FenceOrders {
  /** Orders without a result, oldest first. */
  readonly #orders: Order[] = [];
  /** End of the lease for which the fence was last opened; −Infinity if it was closed since. */
  #openedMs: number = Number.NEGATIVE_INFINITY;
  /**
   * Time from which the addresses certainly do not pass. Unknown at the start: an earlier agent may
   * have opened them.
   */
  #silentFromMs: number = Number.POSITIVE_INFINITY;
  #retryAtMs = 0;
  /** Backoff after the next failure. It doubles while the kernel refuses every order. */
  #backoffMs: number = RETRY_MS;

  /** Time before which a failed order is not repeated. */
  get retryAtMs(): number {
    return this.#retryAtMs;
  }

  /** Whether the last order has opened the fence, so that a gate may keep it open. */
  get isOpened(): boolean {
    return this.#orders.length === 0 && this.#openedMs > Number.NEGATIVE_INFINITY;
  }

  isSilent(nowMs: number): boolean {
    const isOpening = this.#orders.some((it) => it.kind === 'open' && nowMs < it.endMs);
    return nowMs >= this.#silentFromMs && !isOpening;
  }

  /** Lets the addresses pass until a lease ends, if they do not already. */
  extend(nowMs: number, endMs: number, out: LeaseOutput[]): void {
    if (this.#orders.length > 0 || endMs <= this.#openedMs || openForMs(nowMs, endMs) <= 0) return;
    this.#orders.push({ kind: 'open', endMs });
    out.push({ kind: 'open', endMs });
  }

  mayPassUntil(endMs: number): void {
    this.#silentFromMs = Math.max(this.#silentFromMs, endMs);
  }

  /** Notes that the fence may have closed: the next `extend` opens it again. */
  forgetOpening(): void {
    this.#openedMs = Number.NEGATIVE_INFINITY;
  }

  /** Silences the addresses, unless this is already ordered. */
  silence(out: LeaseOutput[]): void {
    if (this.#orders.some(({ kind }) => kind === 'silence')) return;
    this.forgetOpening();
    this.#orders.push({ kind: 'silence' });
    out.push({ kind: 'silence' });
  }

  /** Receives the result of the oldest order. Returns whether the addresses pass from now on. */
  onResult(nowMs: number, { isDone, isUnsent }: Record<'isDone' | 'isUnsent', boolean>): boolean {
    const order = this.#orders.shift();
    assert(order !== undefined, 'each result of the fence belongs to an order');
    if (!isDone) {
      if (order.kind === 'open' && !isUnsent) this.mayPassUntil(order.endMs);
      this.forgetOpening();
      this.#retryAtMs = nowMs + this.#backoffMs;
      this.#backoffMs = Math.min(MAX_RETRY_MS, 2 * this.#backoffMs);
      return false;
    }
    this.#backoffMs = RETRY_MS;
    this.#silentFromMs = order.kind === 'open' ? order.endMs : Number.NEGATIVE_INFINITY;
    if (order.kind === 'silence' || this.#orders.length > 0) return false;
    this.#openedMs = order.endMs;
    return true;
  }
}
