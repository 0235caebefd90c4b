/** Bits of the counter. The other bits are for the server id and the sign. */
const COUNTER_BITS = 23;
const COUNTER_MASK = (1 << COUNTER_BITS) - 1;
/** If a server needs less than one id in this time on average, no id repeats after a restart. */
const MS_PER_ID = 10;

/**
 * Generates the ids that stand for the xids of clients in the headers of transactions. A client may
 * start with the same xid on each of its connections, so that session and xid do not identify a
 * request.
 *
 *   id = 1:1 serverId:8 counter:23
 *
 * The sign distinguishes ids from xids, which Apache's servers forward unchanged.
 */
export class RequestIds {
  readonly #prefix: number;
  #counter: number;

  /**
   * @param wallMs determines the first id, because a request from before a restart may still be
   *   proposed
   */
  constructor(serverId: number, wallMs: number) {
    this.#prefix = 0x8000_0000 | ((serverId & 0xff) << COUNTER_BITS);
    this.#counter = Math.floor(wallMs / MS_PER_ID) % (COUNTER_MASK + 1);
  }

  next(): number {
    this.#counter = (this.#counter + 1) & COUNTER_MASK;
    return this.#prefix | this.#counter;
  }
}
