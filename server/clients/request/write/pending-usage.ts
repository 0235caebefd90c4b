import type { Int64 } from 'jute-ts';
import { compareInt64 } from '../../../../protocol/int64.ts';

/** Znodes and bytes of data; negative if they are freed. */
export type Usage = { count: number; bytes: number };

/** What one transaction adds, by the path of the quota. */
type TxnUsage = { readonly zxid: Int64; readonly byQuota: Map<string, Usage> };

/**
 * What pending transactions add to the usage of quotas. The current transaction counts only once
 * the next one begins, so the operations of a multi do not see each other, as in Apache's server.
 *
 * deviates: Apache's server checks only the applied usage, so a client exceeds a hard limit by as
 * many writes as it can have in flight.
 */
export class PendingUsage {
  readonly #earlier: TxnUsage[] = [];
  /** The sums of `#earlier`. */
  readonly #totals = new Map<string, Usage>();
  #current: TxnUsage | null = null;

  /** Returns what earlier transactions add to the quota on `prefix`. */
  of(prefix: string): Readonly<Usage> | undefined {
    return this.#totals.get(prefix);
  }

  add(prefix: string, usage: Usage, zxid: Int64): void {
    this.#current ??= { zxid, byQuota: new Map() };
    addTo(this.#current.byQuota, prefix, usage, 1);
  }

  begin(): void {
    if (this.#current === null) return;
    for (const [prefix, usage] of this.#current.byQuota) addTo(this.#totals, prefix, usage, 1);
    this.#earlier.push(this.#current);
    this.#current = null;
  }

  rollBack(): void {
    this.#current = null;
  }

  /** Called when the tree has counted all transactions up to `zxid`. */
  applied(zxid: Int64): void {
    const earlier = this.#earlier;
    while (earlier.length > 0 && compareInt64(earlier[0]!.zxid, zxid) <= 0) {
      for (const [prefix, usage] of earlier.shift()!.byQuota)
        addTo(this.#totals, prefix, usage, -1);
    }
    if (this.#current !== null && compareInt64(this.#current.zxid, zxid) <= 0) this.#current = null;
  }
}

function addTo(sums: Map<string, Usage>, prefix: string, usage: Usage, sign: 1 | -1): void {
  const sum = sums.get(prefix) ?? { count: 0, bytes: 0 };
  sum.count += sign * usage.count;
  sum.bytes += sign * usage.bytes;
  if (sum.count === 0 && sum.bytes === 0) sums.delete(prefix);
  else sums.set(prefix, sum);
}
