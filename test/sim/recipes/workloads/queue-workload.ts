import { ClaimLostError, OutcomeUnknownError, Queue } from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import type { ReferenceTree } from '../../ensemble/checkers/reference-tree.ts';
import { Holds } from '../checkers/holds.ts';
import { WriteLedger } from '../checkers/write-ledger.ts';
import type { Program } from '../program.ts';
import { childrenOf, paddedValue, type Workload } from './workload.ts';

/** The producer waits at this length, so that consumers compete for items. */
const MAX_LENGTH = 3;

/**
 * The first program puts numbers into a queue. The others take them, and acknowledge them or give
 * them back.
 */
export class QueueWorkload implements Workload {
  readonly #tree: ReferenceTree;
  readonly #path: string;
  readonly #ledger = new WriteLedger();
  readonly #claims: Holds;
  readonly #queues = new Map<Program, Queue>();
  /** Data of all items that were committed, by path. */
  readonly #items = new Map<string, string>();
  /** Paths of the items that are in the queue. */
  readonly #queued = new Set<string>();
  /** Paths of the items for which a consumer has called `ack`. */
  readonly #processed = new Set<string>();
  /** Paths of the items for which `ack` has resolved. */
  readonly #acknowledged = new Set<string>();

  constructor(tree: ReferenceTree, path: string) {
    this.#tree = tree;
    this.#path = path;
    this.#claims = new Holds(tree);
  }

  async step(program: Program): Promise<void> {
    const queue = this.#queues.get(program) ?? new Queue(program.client, this.#path);
    this.#queues.set(program, queue);
    if (program.index > 0) await this.#consume(program, queue);
    else if (this.#queued.size < MAX_LENGTH) {
      await this.#ledger.write(program, (id) =>
        queue.put(paddedValue(program, id), program.waiting()),
      );
      program.note('item put');
    }
  }

  check(): void {
    this.#claims.check();
    const entries = childrenOf(this.#tree, `${this.#path}/entries`);
    for (const [path, { data }] of entries) {
      if (this.#queued.has(path)) continue;
      this.#queued.add(path);
      this.#items.set(path, data);
      this.#ledger.onCommitted(Number(data));
    }
    for (const path of this.#queued) {
      if (entries.has(path)) continue;
      this.#queued.delete(path);
      if (this.#processed.has(path)) continue;
      throw new Violation('NoItemLost', `${path} is deleted, and no consumer has acknowledged it`);
    }
  }

  targets(): readonly Program[] {
    return this.#claims.holders;
  }

  async #consume(program: Program, queue: Queue): Promise<void> {
    const item = await queue.take(program.waiting());
    const path = `${this.#path}/entries/${item.id}`;
    program.note('item taken', path);
    if (this.#items.get(path) !== String(item.data)) {
      throw new Violation('NoItemInvented', `${path} with '${item.data}' was never put`);
    }
    const claim = `${this.#path}/taken/${item.id}`;
    this.#claims.add({ program, signal: item.signal, path: claim, isExclusive: false });
    await program.work();
    if (item.signal.aborted || program.random.chance(20)) {
      program.note(item.signal.aborted ? 'claim lost' : 'item given back', path);
      await item.release();
      return;
    }
    this.#processed.add(path);
    try {
      await item.ack(program.waiting());
    } catch (error) {
      if (error instanceof OutcomeUnknownError) throw error.cause;
      if (error instanceof ClaimLostError) return;
      throw error;
    } finally {
      await item.release();
    }
    program.note('item acknowledged', path);
    if (this.#queued.has(path) || this.#acknowledged.has(path)) {
      throw new Violation('AcknowledgedOnce', `${path} is still queued, or was acknowledged twice`);
    }
    this.#acknowledged.add(path);
  }
}
