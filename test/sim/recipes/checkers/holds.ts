import { wasAborted } from '../../../../client/recipes/checked-signal.ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { Violation } from '../../checkers/violation.ts';
import type { ReferenceTree } from '../../ensemble/checkers/reference-tree.ts';
import type { Program } from '../program.ts';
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
 */
export class Holds {
  readonly #tree: ReferenceTree;
  readonly #limit: number;
  /** With the czxid of the znode; null if the program did not own the znode even at first. */
  readonly #holds = new Map<Hold, Zxid | null>();

  /** @param limit maximum number of holders that are not exclusive */
  constructor(tree: ReferenceTree, limit: number = Number.POSITIVE_INFINITY) {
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
    const active = this.#active();
    const limit = active.some(({ isExclusive }) => isExclusive) ? 1 : this.#limit;
    if (active.length > limit) {
      const holders = active.map(({ program, path }) => `${program.name} with ${path}`);
      throw new Violation('MutualExclusion', `${holders.join(' and ')} hold at the same time`);
    }
    for (const hold of active) {
      const czxid = this.#holds.get(hold) ?? null;
      const node = nodeOf(this.#tree, hold.path);
      if (czxid !== null && node !== null && equalInt64(node.czxid, czxid)) continue;
      const what = `${hold.program.name} has lost ${hold.path}, and its signal is not aborted`;
      throw new Violation('AbortBeforeLoss', what);
    }
  }

  #active(): Hold[] {
    for (const hold of this.#holds.keys()) {
      if (wasAborted(hold.signal) || hold.program.process.isKilled) this.#holds.delete(hold);
    }
    return [...this.#holds.keys()].filter(({ program }) => program.process.isRunning);
  }
}
