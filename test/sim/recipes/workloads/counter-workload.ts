import { ErrorCode, isZkError } from '../../../../client/index.ts';
import { Counter, CounterResetError } from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import { WriteLedger } from '../checkers/write-ledger.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { nodeOf, type Workload } from './workload.ts';

/**
 * Programs add to a counter and read it. Each amount is unique, and identifies its addition.
 *
 * - StateLasts: only the operator deletes a counter.
 * - ResetReported: a program gets an error between the numbers of two znodes, and only then.
 */
export class CounterWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #path: string;
  readonly #ledger = new WriteLedger();
  /** Committed value after each addition, by its amount. */
  readonly #results = new Map<number, { value: bigint; resetCount: number }>();
  /** `#resetCount` at the last addition of each program. */
  readonly #seen = new Map<Program, number>();
  #resetCount = 0;
  #value = 0n;

  constructor(tree: ProgramTree, path: string) {
    this.#tree = tree;
    this.#path = path;
  }

  async step(program: Program): Promise<void> {
    const counter = new Counter(program.client, this.#path, program.options);
    try {
      await this.#ledger.write(program, (amount) => this.#add(program, counter, amount));
      const [least, resetCount] = [this.#value, this.#resetCount];
      const value = await counter.get(program.waiting());
      if (resetCount !== this.#resetCount || (value >= least && value <= this.#value)) return;
      throw new Violation('CounterIsCurrent', `${value} is not from ${least} to ${this.#value}`);
    } catch (error) {
      const hasCause = this.#tree.operatorDeletedAny(this.#path, 0);
      // The cause of an unknown outcome: the counter was deleted after a lost reply.
      if (hasCause && isZkError(error, ErrorCode.NONODE)) return;
      if (!(error instanceof CounterResetError)) throw error;
      if (!hasCause || this.#seen.get(program) === this.#resetCount)
        throw new Violation('ResetReported', `without a reset: ${error}`);
      program.note('reset of a counter reported');
      this.#seen.delete(program);
      counter.forget();
    }
  }

  check(): void {
    const [tree, path] = [this.#tree, this.#path];
    const node = nodeOf(tree, path);
    const value = BigInt(node?.data ?? 0);
    if (value === this.#value) return;
    const amount = Number(value - this.#value);
    this.#value = value;
    if (node === null) {
      this.#resetCount++;
      if (tree.operatorDeleted(path, tree.count) || tree.operatorDeleted(`${path}/keep-counter`))
        return;
      throw new Violation('StateLasts', `the counter ${path} is deleted`);
    }
    this.#ledger.onCommitted(amount);
    this.#results.set(amount, { value, resetCount: this.#resetCount });
  }

  async #add(program: Program, counter: Counter, amount: number): Promise<void> {
    const result = await counter.add(amount, program.waiting());
    program.note('counter increased', `by ${amount} to ${result}`);
    const committed = this.#results.get(amount);
    if (result !== committed?.value) {
      throw new Violation('ExactlyOnce', `adding ${amount} has not resulted in ${result}`);
    }
    if ((this.#seen.get(program) ?? committed.resetCount) !== committed.resetCount) {
      throw new Violation('ResetReported', `${program.name} gets ${result} from a new counter`);
    }
    this.#seen.set(program, committed.resetCount);
  }
}
