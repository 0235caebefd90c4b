import { Counter } from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import type { ReferenceTree } from '../../ensemble/checkers/reference-tree.ts';
import { WriteLedger } from '../checkers/write-ledger.ts';
import type { Program } from '../program.ts';
import { nodeOf, type Workload } from './workload.ts';

/** Programs add to a counter and read it. Each amount is unique, and identifies its addition. */
export class CounterWorkload implements Workload {
  readonly #tree: ReferenceTree;
  readonly #path: string;
  readonly #ledger = new WriteLedger();
  /** Committed value after each addition, by its amount. */
  readonly #results = new Map<number, bigint>();
  #value = 0n;

  constructor(tree: ReferenceTree, path: string) {
    this.#tree = tree;
    this.#path = path;
  }

  async step(program: Program): Promise<void> {
    const counter = new Counter(program.client, this.#path);
    await this.#ledger.write(program, async (amount) => {
      const result = await counter.add(amount, program.waiting());
      program.note('counter increased', `by ${amount} to ${result}`);
      if (result === this.#results.get(amount)) return;
      throw new Violation('ExactlyOnce', `adding ${amount} has not resulted in ${result}`);
    });
    const least = this.#value;
    const value = await counter.get(program.waiting());
    if (value >= least && value <= this.#value) return;
    throw new Violation('CounterIsCurrent', `${value} is not from ${least} to ${this.#value}`);
  }

  check(): void {
    const value = BigInt(nodeOf(this.#tree, this.#path)?.data ?? 0);
    if (value === this.#value) return;
    const amount = Number(value - this.#value);
    this.#value = value;
    this.#ledger.onCommitted(amount);
    this.#results.set(amount, value);
  }
}
