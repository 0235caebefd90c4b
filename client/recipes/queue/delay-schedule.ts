import { type ACL, ErrorCode, type MultiOp, type OkapiClient } from '../../index.ts';
import { childPath, deleteOwnNode, nullIf, repeat } from '../requests.ts';
import { createUniqueNode, uniqueName } from '../unique-node.ts';
import { DELAY_PREFIX, type Delay, decodeDelay, type QueueLayout } from './queue-layout.ts';

/** Limit of the delays that are read or ended at the same time. */
const BATCH_COUNT = 256;
/** The leader's clock is read again after this time, because it can be set, or be another's. */
const CLOCK_VALID_MS = 600_000;

/** `dueMs` is a time of the leader's wall clock. */
type Scheduled = Delay & { readonly dueMs: number };

/**
 * Ends the delays of a queue. Only the leader's clock says that one is over. The client's clock
 * says when it is worth asking.
 */
export class DelaySchedule {
  readonly #client: OkapiClient;
  readonly #layout: QueueLayout;
  readonly #unread = new Set<string>();
  readonly #delays = new Map<string, Scheduled>();
  /** A time of the leader, and a time of the client's clock just after it. */
  #reading: { readonly leaderMs: number; readonly ownMs: number } | null = null;

  constructor(client: OkapiClient, layout: QueueLayout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Time until `endDue` has something to do; infinite if there is no delay. */
  get waitMs(): number {
    if (this.#delays.size === 0) return Number.POSITIVE_INFINITY;
    if (this.#reading === null) return 0;
    const { leaderMs, ownMs } = this.#reading;
    let leastMs = CLOCK_VALID_MS;
    for (const { dueMs } of this.#delays.values()) leastMs = Math.min(leastMs, dueMs - leaderMs);
    return Math.max(0, ownMs + leastMs - this.#client.clock.monotonicMs());
  }

  /** Notes a child of `delays`. */
  add(name: string): void {
    if (name.startsWith(DELAY_PREFIX)) this.#unread.add(name);
  }

  delete(name: string): void {
    this.#unread.delete(name);
    this.#delays.delete(name);
  }

  clear(): void {
    this.#unread.clear();
    this.#delays.clear();
  }

  /** Frees the items whose delays are over. */
  async endDue(acl: readonly ACL[], signal: AbortSignal | undefined): Promise<void> {
    await this.#forEach([...this.#unread], (name) => this.#read(name), signal);
    if (this.waitMs > 0) return;
    const delays = [...this.#delays];
    const leaderMs = await this.#readClock(acl, signal);
    const due = delays.filter(([, { dueMs }]) => dueMs <= leaderMs);
    await this.#forEach(due, ([name, delay]) => this.#end(name, delay), signal);
  }

  async #forEach<T>(
    all: readonly T[],
    work: (each: T) => Promise<void>,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    for (let at = 0; at < all.length; at += BATCH_COUNT) {
      const batch = all.slice(at, at + BATCH_COUNT);
      await repeat(this.#client, () => Promise.all(batch.map(work)), signal);
    }
  }

  async #read(name: string): Promise<void> {
    const read = this.#client.getData(childPath(this.#layout.delays, name));
    const node = await nullIf(ErrorCode.NONODE, read);
    if (!this.#unread.delete(name) || node === null) return;
    const delay = decodeDelay(node.data);
    if (delay === null) return;
    // A ctime is rounded down.
    this.#delays.set(name, { ...delay, dueMs: node.stat.ctimeMs + 1 + delay.delayMs });
  }

  /** A client sees the leader's time only in the Stat of a write. */
  async #readClock(acl: readonly ACL[], signal: AbortSignal | undefined): Promise<number> {
    const client = this.#client;
    const prefix = `clock-${await uniqueName(client, signal)}-`;
    const parent = this.#layout.receipts;
    const { path, stat } = await createUniqueNode(client, { parent, prefix, acl, signal });
    this.#reading = { leaderMs: stat.ctimeMs, ownMs: client.clock.monotonicMs() };
    // If an ACL forbids it, the znode ends with the session.
    deleteOwnNode(client, path).catch(() => {});
    return stat.ctimeMs;
  }

  /** Only one consumer can delete the record, so no other deletes a later claim of the item. */
  async #end(name: string, delay: Delay): Promise<void> {
    if (!this.#delays.has(name)) return;
    const client = this.#client;
    const path = childPath(this.#layout.taken, delay.item);
    const ops: MultiOp[] = [{ kind: 'delete', path: childPath(this.#layout.delays, name) }];
    // An operator can have ended the delay by deleting its claim.
    const claim = await nullIf(ErrorCode.NONODE, client.getData(path));
    if (claim !== null && decodeDelay(claim.data)?.id === delay.id)
      ops.push({ kind: 'delete', path });
    if (!this.#delays.has(name)) return;
    const results = await nullIf(ErrorCode.NONODE, client.multi(ops));
    this.delete(name);
    if (results === null) this.add(name);
  }
}
