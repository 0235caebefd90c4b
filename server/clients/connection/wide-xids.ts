import type { Int64 } from 'jute-ts';
import { readInt32, writeInt32 } from '../../../lib/int32.ts';
import { OpCode } from '../../../protocol/op-code.ts';

/** Bytes by which a header with a wide xid is longer. */
export const WIDE_XID_EXTRA_BYTES = 4;
/** long xid, int type. */
const HEADER_BYTES = 12;

/**
 * The xids of a client that sends eight bytes for each (`use_xid_64` of ClickHouse). Within the
 * server, a request has an ordinary xid; only the reply has the wide one again.
 */
export class WideXids {
  /** Wide xids of the requests that have no reply yet. */
  readonly #pending = new Map<number, Int64>();
  #last = 0;

  /**
   * Changes the header of the request `buffer[start, end)`, and returns where an ordinary request
   * begins then. That is empty if the header is not complete.
   */
  narrow(buffer: Buffer, start: number, end: number): number {
    if (end - start < HEADER_BYTES) return end;
    const at = start + WIDE_XID_EXTRA_BYTES;
    const wide = { hi: readInt32(buffer, start), lo: readInt32(buffer, start + 4) };
    // The xids of pings and authentication are negative. The reply to a ping never has another.
    if ((wide.hi === -1 && wide.lo < 0) || readInt32(buffer, start + 8) === OpCode.ping) return at;
    this.#last = (this.#last % 0x7fff_ffff) + 1;
    this.#pending.set(this.#last, wide);
    writeInt32(buffer, at, this.#last);
    return at;
  }

  /** Returns the xid for the reply to a request. */
  widen(xid: number): Int64 {
    const wide = this.#pending.get(xid);
    this.#pending.delete(xid);
    return wide ?? { hi: xid >> 31, lo: xid };
  }
}
