import { compareZxids, ErrorCode, isZkError } from '../../../../client/index.ts';
import {
  ClaimLostError,
  OutcomeUnknownError,
  Queue,
  type QueueItem,
} from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import { Holds } from '../checkers/holds.ts';
import { WriteLedger } from '../checkers/write-ledger.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { childrenOf, paddedValue, type Workload } from './workload.ts';

/** The producer waits at this length, so that consumers compete for items. */
const MAX_LENGTH = 6;
const PRIORITIES = [7, 50, 100, 100];
const DELAYS_MS = [0, 0, 0, 30, 600];

/**
 * The first program puts numbers into a queue. The others take them, and acknowledge them or give
 * them back. Items are known by their numbers, because a queue that was deleted repeats its names.
 *
 * - NeverEarly: no item is taken before a leader's clock has shown the end of its delay.
 * - UrgentFirst: no item is taken before an earlier or more urgent one that nobody has claimed yet,
 *   and that the consumer's server had.
 */
export class QueueWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #path: string;
  readonly #ledger = new WriteLedger();
  readonly #claims: Holds;
  /** Paths of all items that were committed. */
  readonly #paths = new Map<number, string>();
  readonly #queued = new Set<number>();
  /** The last delay of each item, and the transaction that has begun it. */
  readonly #delays = new Map<number, { readonly ms: number; count: number }>();
  /** The items for which a consumer has called `ack`. */
  readonly #processed = new Set<number>();
  /** The items for which `ack` has resolved. */
  readonly #acknowledged = new Set<number>();

  constructor(tree: ProgramTree, path: string) {
    this.#tree = tree;
    this.#path = path;
    this.#claims = new Holds(tree);
  }

  async step(program: Program): Promise<void> {
    const queue = new Queue(program.client, this.#path, program.options);
    try {
      if (program.index > 0) await this.#consume(program, queue);
      else if (this.#queued.size < MAX_LENGTH) await this.#produce(program, queue);
    } catch (error) {
      if (error instanceof OutcomeUnknownError) throw error.cause;
      if (!(error instanceof ClaimLostError)) throw error;
    }
  }

  check(): void {
    const tree = this.#tree;
    this.#claims.check();
    const entries = childrenOf(tree, `${this.#path}/entries`);
    for (const [path, { data }] of entries) {
      const id = Number.parseInt(data, 10);
      if (this.#paths.get(id) === path) continue;
      this.#ledger.onCommitted(id);
      this.#queued.add(id);
      this.#paths.set(id, path);
      this.#delays.get(id)!.count = tree.count;
    }
    for (const id of this.#queued) {
      const path = this.#paths.get(id)!;
      if (entries.has(path)) continue;
      this.#queued.delete(id);
      if (this.#processed.has(id) || tree.operatorDeleted(path, tree.count)) continue;
      throw new Violation('NoItemLost', `${path} is deleted, and no consumer has acknowledged it`);
    }
  }

  targets(): readonly Program[] {
    return this.#claims.holders;
  }

  async #produce(program: Program, queue: Queue): Promise<void> {
    const [priority, delayMs] = [program.random.pick(PRIORITIES), program.random.pick(DELAYS_MS)];
    try {
      await this.#ledger.write(program, (id) => {
        this.#delays.set(id, { ms: delayMs, count: 0 });
        return queue.put(paddedValue(program, id), { ...program.waiting(), priority, delayMs });
      });
      program.note('item put');
    } catch (error) {
      const mayLackParent = this.#tree.operatorDeletedAny(this.#path, 0);
      if (!mayLackParent || !isZkError(error, ErrorCode.NONODE)) throw error;
    }
  }

  async #consume(program: Program, queue: Queue): Promise<void> {
    const tree = this.#tree;
    const item = await this.#take(program, queue);
    const [id, claim] = [Number(item.data), `${this.#path}/taken/${item.id}`];
    this.#claims.add({ program, signal: item.signal, path: claim, isExclusive: false });
    await program.work();
    if (item.signal.aborted || program.random.chance(25)) {
      program.note(item.signal.aborted ? 'claim lost' : 'item given back', item.id);
      const [delayMs, since] = [program.random.pick(DELAYS_MS), tree.count];
      await item.release({ ...program.waiting(), delayMs });
      const count = tree.changesOf(claim).find((it) => it > since);
      if (delayMs > 0 && count !== undefined) this.#delays.set(id, { ms: delayMs, count });
      return;
    }
    this.#processed.add(id);
    await item.ack(program.waiting()).finally(() => item.release());
    program.note('item acknowledged', item.id);
    if (this.#queued.has(id) || (this.#acknowledged.has(id) && !tree.operatorDeleted(claim))) {
      throw new Violation(
        'AcknowledgedOnce',
        `${item.id} is still queued, or was acknowledged twice`,
      );
    }
    this.#acknowledged.add(id);
  }

  async #take(program: Program, queue: Queue): Promise<QueueItem> {
    const tree = this.#tree;
    const [entries, taken] = [`${this.#path}/entries`, `${this.#path}/taken`];
    const { lastZxidSeen, sessionSignal } = program.client;
    const item = await queue.take(program.waiting());
    const [id, path] = [Number(item.data), `${entries}/${item.id}`];
    program.note('item taken', item.id);
    if (this.#paths.get(id) !== path)
      throw new Violation('NoItemInvented', `${path} with ${id} was never put`);
    const { ms, count } = this.#delays.get(id)!;
    if (ms > 0) program.note('item taken after its delay');
    if (tree.leaderMsSince(count) < ms && !tree.operatorDeleted(`${taken}/${item.id}`)) {
      throw new Violation('NeverEarly', `${item.id} is taken during its delay of ${ms} ms`);
    }
    for (const [other, { czxid }] of sessionSignal.aborted ? [] : childrenOf(tree, entries)) {
      if (other >= path || compareZxids(czxid, lastZxidSeen) > 0) continue;
      if (tree.changesOf(taken + other.slice(entries.length)).length > 0) continue;
      throw new Violation('UrgentFirst', `${item.id} is taken before ${other}`);
    }
    return item;
  }
}
