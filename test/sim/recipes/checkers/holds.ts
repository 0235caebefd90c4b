import { wasAborted } from '../../../../client/recipes/checked-signal.ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { isOwnedBy, nodeOf } from '../workloads/workload.ts';

/** Something that a program was given, and may use until `signal` aborts. */
export type Hold = {
  readonly program: Program;
  readonly signal: AbortSignal;
  /** The ephemeral znode that keeps others out. */
  readonly path: string;
  /** Whether it excludes all others, or only those that are exclusive. */
  readonly isExclusive: boolean;
};

/**
 * Checks the holders of locks and claims. A process that is paused is left out, because it can
 * abort nothing.
 *
 * - MutualExclusion: no more holders than the limit have signals that are not aborted.
 * - AbortBeforeLoss: a signal aborts before the deletion of its znode is committed.
 * - LossNoticed: if the operator deletes the znode, the signal aborts within a session timeout, and
 *   the other two do not apply.
 *
 * docs/guarantees.md#locks-and-fencing states both exceptions.
 */
export class Holds {
  readonly #tree: ProgramTree;
  readonly #limit: number;
  /** With the czxid of the znode; null if the program did not own the znode even at first. */
  readonly #holds = new Map<Hold, Zxid | null>();
  /** When the znode of a hold was first missed after a deletion, by its program's clock. */
  readonly #missedAtMs = new WeakMap<Hold, number>();

  /** @param limit maximum number of holders that are not exclusive */
  constructor(tree: ProgramTree, limit: number = Number.POSITIVE_INFINITY) {
    this.#tree = tree;
    this.#limit = limit;
  }

  get holders(): readonly Program[] {
    return this.#active().map(({ program }) => program);
  }

  add(hold: Hold): void {
    const node = nodeOf(this.#tree, hold.path);
    const isOwn = node !== null && isOwnedBy(node, hold.program.client.session?.id);
    this.#holds.set(hold, isOwn ? node.czxid : null);
    this.check();
  }

  check(): void {
    const all = this.#active();
    const active = all.filter(({ path }) => !this.#tree.operatorDeleted(path));
    const limit = active.some(({ isExclusive }) => isExclusive) ? 1 : this.#limit;
    if (active.length > limit) {
      const holders = active.map(({ program, path }) => `${program.name} with ${path}`);
      throw new Violation('MutualExclusion', `${holders.join(' and ')} hold at the same time`);
    }
    for (const hold of all) {
      const czxid = this.#holds.get(hold) ?? null;
      const node = nodeOf(this.#tree, hold.path);
      if (czxid !== null && node !== null && equalInt64(node.czxid, czxid)) continue;
      const what = `${hold.program.name} has lost ${hold.path}, and its signal is not aborted`;
      if (active.includes(hold)) throw new Violation('AbortBeforeLoss', what);
      const { clock, sessionTimeoutMs } = hold.program.client;
      const missedAtMs = this.#missedAtMs.get(hold) ?? clock.monotonicMs();
      this.#missedAtMs.set(hold, missedAtMs);
      if (clock.monotonicMs() - missedAtMs > sessionTimeoutMs)
        throw new Violation('LossNoticed', what);
    }
  }

  #active(): Hold[] {
    for (const hold of this.#holds.keys()) {
      if (wasAborted(hold.signal) || hold.program.process.isKilled) this.#holds.delete(hold);
    }
    return [...this.#holds.keys()].filter(({ program }) => program.process.isRunning);
  }
}
