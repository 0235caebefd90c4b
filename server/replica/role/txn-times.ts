import { readInt32 } from '../../../lib/int32.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { TXN_ZXID_OFFSET } from '../../../storage/log/txn-log-format.ts';

/**
 * Number of transactions whose time is stored; there are hardly ever more in flight. A power of
 * two.
 */
const SLOTS = 4096;
/** Offset of the time in an encoded transaction: `TxnHeader` has it directly after the zxid. */
const TIME_OFFSET: number = TXN_ZXID_OFFSET + 8;

/**
 * Times at which the last transactions were created, by the clock of their leader, for latency
 * metrics.
 */
export class TxnTimes {
  readonly #counters = new Int32Array(SLOTS);
  readonly #timesMs = new Float64Array(SLOTS);

  /**
   * Stores and returns the time of a transaction, in ms since 1970.
   *
   * @param txn encoded transaction
   */
  note({ lo }: Zxid, txn: Uint8Array): number {
    const timeMs =
      readInt32(txn, TIME_OFFSET) * 0x1_0000_0000 + (readInt32(txn, TIME_OFFSET + 4) >>> 0);
    const slot = lo & (SLOTS - 1);
    this.#counters[slot] = lo;
    this.#timesMs[slot] = timeMs;
    return timeMs;
  }

  /**
   * Returns the age of a transaction; undefined if its time is no longer stored. The clocks of two
   * servers can differ, so the result is limited to 0 or more.
   */
  since({ lo }: Zxid, wallMs: number): number | undefined {
    const slot = lo & (SLOTS - 1);
    if (this.#counters[slot] !== lo || lo === 0) return undefined;
    return Math.max(0, wallMs - this.#timesMs[slot]!);
  }
}
