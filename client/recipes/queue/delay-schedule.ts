import { type ACL, ErrorCode, isZkError, type MultiOp, type OkapiClient } from '../../index.ts';
import { childPath, deleteOwnNode, nullIf, repeat } from '../requests.ts';
import { createUniqueNode, uniqueName } from '../unique-node.ts';
import { DELAY_PREFIX, type Delay, decodeDelay, type QueueLayout } from './queue-layout.ts';

/** Limit of the delays that are read or ended at the same time. */
const BATCH_COUNT = 256;
/** The leader's clock is read again after this time, because it can be set, or be another's. */
const CLOCK_VALID_MS = 600_000;
/** Time for which a busy consumer leaves a delay alone after NOAUTH. */
const REFUSAL_BACKOFF_MS = 5000;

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
  /** The records that are set aside until `#retryMs`, with their errors. */
  readonly #refused = new Map<string, unknown>();
  #retryMs = 0;
  /** A time of the leader, and a time of the client's clock just before it. */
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

  /** Returns the names of the items whose records have been read. */
  items(): Set<string> {
    return new Set([...this.#delays.values()].map((it) => it.item));
  }

  /** Notes a child of `delays`. */
  add(name: string): void {
    if (name.startsWith(DELAY_PREFIX)) this.#unread.add(name);
  }

  delete(name: string): void {
    this.#unread.delete(name);
    this.#delays.delete(name);
    this.#refused.delete(name);
  }

  clear(): void {
    this.#unread.clear();
    this.#delays.clear();
    this.#refused.clear();
  }

  /** Frees the items whose delays are over. */
  async endDue(acl: readonly ACL[], signal: AbortSignal | undefined): Promise<void> {
    if (this.#client.clock.monotonicMs() >= this.#retryMs) this.#retry();
    await this.#forEach([...this.#unread], (name) => this.#read(name), signal);
    if (this.waitMs > 0) return;
    const delays = new Map(this.#delays);
    const names = [...delays.keys()];
    const leaderMs = await this.#readClock(acl, signal).catch((it) => this.#setAside(names, it));
    if (leaderMs === null) return;
    const due = names.filter((name) => delays.get(name)!.dueMs <= leaderMs);
    await this.#forEach(due, (name) => this.#end(name, delays.get(name)!), signal);
  }

  /** Throws the NOAUTH that keeps a delay from ending. The next `endDue` then tries again. */
  throwIfRefused(): void {
    const [error] = this.#refused.values();
    this.#retry();
    if (error !== undefined) throw error;
  }

  #retry(): void {
    for (const name of this.#refused.keys()) this.add(name);
    this.#refused.clear();
  }

  #setAside(names: readonly string[], error: unknown): null {
    if (!isZkError(error, ErrorCode.NOAUTH)) throw error;
    this.#retryMs = this.#client.clock.monotonicMs() + REFUSAL_BACKOFF_MS;
    for (const name of names) {
      if (this.#unread.delete(name) || this.#delays.delete(name)) this.#refused.set(name, error);
    }
    return null;
  }

  async #forEach(
    all: readonly string[],
    work: (name: string) => Promise<void>,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const attempt = (name: string) => work(name).catch((it) => this.#setAside([name], it));
    for (let at = 0; at < all.length; at += BATCH_COUNT) {
      const batch = all.slice(at, at + BATCH_COUNT);
      await repeat(this.#client, () => Promise.all(batch.map(attempt)), signal);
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
    const ownMs = client.clock.monotonicMs();
    const { path, stat } = await createUniqueNode(client, { parent, prefix, acl, signal });
    this.#reading = { leaderMs: stat.ctimeMs, ownMs };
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
