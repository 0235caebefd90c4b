import { CounterResetError, OutcomeUnknownError } from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Program } from '../program.ts';

/**
 * Compares what callers are told about their writes with what is committed. A write is committed
 * exactly once if it resolves, at most once if its outcome is unknown, and never otherwise.
 */
export class WriteLedger {
  readonly #writes = new Map<number, 'open' | 'committed' | 'rejected'>();

  /** Calls `write` with a new positive number, which identifies the write in `onCommitted`. */
  async write(program: Program, write: (id: number) => Promise<void>): Promise<void> {
    const id = this.#writes.size + 1;
    this.#writes.set(id, 'open');
    try {
      await write(id);
    } catch (error) {
      if (error instanceof OutcomeUnknownError) {
        program.note('outcome unknown', `of write ${id}`);
        throw error.cause;
      }
      if (error instanceof Violation || error instanceof CounterResetError) throw error;
      if (this.#writes.get(id) === 'committed') {
        throw new Violation('ExactlyOnce', `write ${id} is committed, and fails with ${error}`);
      }
      this.#writes.set(id, 'rejected');
      throw error;
    }
    if (this.#writes.get(id) === 'committed') return;
    throw new Violation('ExactlyOnce', `write ${id} is acknowledged, and not committed`);
  }

  onCommitted(id: number): void {
    const state = this.#writes.get(id) ?? 'never requested';
    if (state !== 'open') {
      throw new Violation('ExactlyOnce', `write ${id} is committed, but its state is '${state}'`);
    }
    this.#writes.set(id, 'committed');
  }
}
