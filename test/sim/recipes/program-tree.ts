import { int64ToNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { MultiOp, Txn } from '../../../storage/txn/txn-codec.ts';
import type { ReferenceNode, ReferenceTree } from '../ensemble/checkers/reference-tree.ts';

/** The committed tree with the paths that programs use, and what the operator has done to it. */
export class ProgramTree {
  /** Such as `/app`; '' for none. */
  readonly chroot: string;
  readonly #tree: ReferenceTree;
  /** The leader's wall time in each transaction, by `count`. */
  readonly #timesMs: number[] = [];
  /** The `count` of the operator's last deletion, by path. */
  readonly #deletions = new Map<string, number>();

  constructor(tree: ReferenceTree, chroot: string) {
    this.#tree = tree;
    this.chroot = chroot;
  }

  /** Number of committed transactions. */
  get count(): number {
    return this.#tree.count;
  }

  onCommitted(txn: Txn, by: { readonly isOperator: boolean }): void {
    this.#timesMs[this.count] = int64ToNumber(txn.header.time);
    for (const op of by.isOperator ? opsOf(txn) : []) {
      if (op.type === OpCode.delete)
        this.#deletions.set(op.body.path!.slice(this.chroot.length), this.count);
    }
  }

  nodeAt(path: string, count: number): ReferenceNode | null {
    return this.#tree.nodeAt(this.chroot + path, count);
  }

  /** Returns the counts of the transactions that have changed a znode. */
  changesOf(path: string): number[] {
    return this.#tree.changesOf(this.chroot + path).map(({ count }) => count);
  }

  /** Returns a znode and its descendants, parents first; nothing if it is missing. */
  subtree(path: string): string[] {
    const node = this.nodeAt(path, this.count);
    if (node === null) return [];
    return [path, ...node.children.flatMap((name) => this.subtree(`${path}/${name}`))];
  }

  /** Returns whether the operator has deleted a znode in the transaction `since` or later. */
  operatorDeleted(path: string, since: number = 0): boolean {
    return (this.#deletions.get(path) ?? -1) >= since;
  }

  /** The same for any znode whose path begins with `prefix`. */
  operatorDeletedAny(prefix: string, since: number): boolean {
    return [...this.#deletions].some(([path, count]) => count >= since && path.startsWith(prefix));
  }

  /** Returns how far a leader's clock has been ahead of the time of the transaction `count`. */
  leaderMsSince(count: number): number {
    return Math.max(...this.#timesMs.slice(count)) - this.#timesMs[count]!;
  }
}

/** Returns what a transaction has executed. */
export function opsOf(txn: Txn): readonly (MultiOp | Txn)[] {
  if (txn.type !== OpCode.multi) return [txn];
  return txn.body.ops.some(({ type }) => type === OpCode.error) ? [] : txn.body.ops;
}
