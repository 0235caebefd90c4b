import { Barrier, DoubleBarrier } from '../../../../client/recipes/index.ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { childrenOf, isOwnedBy, nodeOf, type Workload, wasEver } from './workload.ts';

/** The first program sets and removes a barrier, and the others wait at it. */
export class BarrierWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #path: string;

  constructor(tree: ProgramTree, path: string) {
    this.#tree = tree;
    this.#path = path;
  }

  async step(program: Program): Promise<void> {
    const barrier = new Barrier(program.client, this.#path, program.options);
    if (program.index === 0) {
      await this.#expect('set', true, () => barrier.set(program.waiting()));
      await program.work();
      await this.#expect('remove', false, () => barrier.remove(program.waiting()));
      return;
    }
    const wasSet = nodeOf(this.#tree, this.#path) !== null;
    await this.#expect('wait', false, () => barrier.wait(program.waiting()));
    program.note(wasSet ? 'barrier passed after waiting' : 'open barrier passed');
  }

  /** Checks that the barrier is set, or is not, at some moment during a call. */
  async #expect(method: string, isSet: boolean, call: () => Promise<void>): Promise<void> {
    const tree = this.#tree;
    const since = tree.count;
    await call();
    if (wasEver(tree, since, (count) => (tree.nodeAt(this.#path, count) !== null) === isSet))
      return;
    const state = isSet ? 'not set' : 'set';
    throw new Violation('BarrierHolds', `${method} resolves, and the barrier was ${state}`);
  }
}

/** Programs enter and leave a double barrier in rounds. One program more than a round has runs. */
export class DoubleBarrierWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #path: string;
  readonly #memberCount: number;

  constructor(tree: ProgramTree, path: string, programCount: number) {
    this.#tree = tree;
    this.#path = path;
    this.#memberCount = programCount - 1;
  }

  async step(program: Program): Promise<void> {
    const since = this.#tree.count;
    try {
      await this.#round(program);
    } catch (error) {
      const isGone = /NONODE|znode of this member is gone/.test(String(error));
      if (!isGone || !this.#tree.operatorDeletedAny(`${this.#path}/`, since)) throw error;
    }
  }

  async #round(program: Program): Promise<void> {
    const tree = this.#tree;
    const barrier = new DoubleBarrier(
      program.client,
      this.#path,
      this.#memberCount,
      program.options,
    );
    const since = tree.count;
    await barrier.enter(program.waiting());
    const isFull = (count: number): boolean =>
      (tree.nodeAt(this.#path, count)?.children.length ?? 0) >= this.#memberCount;
    if (!wasEver(tree, since, isFull)) {
      throw new Violation('BarrierHolds', `${program.name} enters with too few members`);
    }
    const session = program.client.sessionSignal;
    const members = (): ReturnType<typeof childrenOf> => childrenOf(tree, this.#path);
    const own = [...members().values()].findLast((it) => isOwnedBy(it, program.client.session?.id));
    await program.work();
    try {
      await barrier.leave(program.waiting());
    } catch (error) {
      // The error for a znode that is gone has no class.
      const isGone = session.aborted && /znode of this member is gone/.test(String(error));
      throw isGone ? session.reason : error;
    }
    program.note('double barrier left');
    // One transaction admits a round, so its members have the same mzxid.
    for (const [path, { czxid, mzxid }] of members()) {
      if (own === undefined || !equalInt64(mzxid, own.mzxid)) continue;
      // A client that was closed without a connection leaves its own znode until the expiry.
      if (equalInt64(czxid, own.czxid)) continue;
      throw new Violation('BarrierHolds', `${program.name} leaves before ${path}`);
    }
  }
}
