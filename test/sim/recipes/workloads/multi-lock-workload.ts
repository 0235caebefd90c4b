import { Lock, type MultiHolding, MultiLock } from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import { Holds } from '../checkers/holds.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { run } from './lock-forms.ts';
import type { Workload } from './workload.ts';

type Part = { readonly path: string; readonly holds: Holds; lastToken: number };

/**
 * Programs take some of three locks, in any order and with duplicates. Each lock has the checks of
 * {@link Holds}, and TokensGrow. A deadlock violates Progress.
 */
export class MultiLockWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #parts: readonly Part[];

  constructor(tree: ProgramTree, path: string) {
    this.#tree = tree;
    // The nested lock looks like the first contender of its parent.
    const paths = [`${path}/a`, `${path}/a/0000000000`, `${path}/b`];
    this.#parts = paths.map((it) => ({ path: it, holds: new Holds(tree), lastToken: -1 }));
  }

  async step(program: Program): Promise<void> {
    const parts = this.#parts.map(() => program.random.pick(this.#parts));
    const lock = new MultiLock(
      program.client,
      parts.map((it) => new Lock(program.client, it.path, program.options)),
    );
    const hold = async ({ signal, tokens, sequencers }: MultiHolding): Promise<void> => {
      program.note('several locks acquired', sequencers.join(' '));
      for (const part of new Set(parts)) {
        const at = parts.indexOf(part);
        const token = tokens[at]!;
        part.holds.add({ program, signal, path: sequencers[at]!, isExclusive: true });
        if (this.#tree.operatorDeleted(sequencers[at]!)) continue;
        if (!(token > part.lastToken))
          throw new Violation('TokensGrow', `token ${token} follows ${part.lastToken}`);
        part.lastToken = token;
      }
      await program.work();
    };
    if (program.isCalm || program.random.chance(70)) return await run(program, lock, hold);
    const held = await lock.tryAcquire(program.waiting());
    if (held === null) return;
    await hold(held);
    await held.release(program.waiting());
  }

  check(): void {
    for (const { holds } of this.#parts) holds.check();
  }
}
