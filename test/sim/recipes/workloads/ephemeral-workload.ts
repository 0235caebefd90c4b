import { EphemeralNode } from '../../../../client/recipes/index.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { isOwnedBy, nodeOf, type Workload, wasEver } from './workload.ts';

/** `values` is the last confirmed data, and that of the calls which have failed since. */
type Kept = { readonly node: EphemeralNode; values: string[] };

/** Each program keeps a znode, at the path of the program that it has replaced. */
export class EphemeralWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #path: string;
  readonly #kept = new Map<Program, Kept>();
  #writeCount = 0;

  constructor(tree: ProgramTree, path: string) {
    this.#tree = tree;
    this.#path = path;
  }

  async step(program: Program): Promise<void> {
    const { client, random } = program;
    const path = `${this.#path}/kept-${program.index}`;
    const data = String(++this.#writeCount);
    const kept = this.#kept.get(program);
    if (kept === undefined) {
      if (nodeOf(this.#tree, path) !== null) program.note('znode of a predecessor found');
      const options = { acl: program.options.acl, data, takeOver: random.chance(50) };
      const node = new EphemeralNode(client, path, options);
      await this.#expect(path, data, () => node.start(program.waiting()));
      this.#kept.set(program, { node, values: [data] });
      program.note('znode kept');
    } else if (program.isCalm) {
      // After the faults, no call may restore a znode that was lost.
    } else if (random.chance(20)) {
      this.#kept.delete(program);
      await kept.node.close(program.waiting());
    } else if (random.chance(40)) {
      kept.values.push(data);
      await this.#expect(path, data, () => kept.node.setData(data, program.waiting()));
      kept.values = [data];
    }
    await program.work();
  }

  difference(programs: readonly Program[]): string | null {
    for (const program of programs) {
      const kept = this.#kept.get(program);
      if (kept === undefined) continue;
      const node = nodeOf(this.#tree, kept.node.path);
      if (node === null || !isOwnedBy(node, program.client.session?.id)) {
        return `${program.name} keeps a znode, and its session has none`;
      }
      if (!kept.values.includes(node.data)) return `the znode of ${program.name} has ${node.data}`;
    }
    return null;
  }

  async dispose(program: Program): Promise<void> {
    await this.#kept.get(program)?.node.close();
  }

  async #expect(path: string, data: string, call: () => Promise<unknown>): Promise<void> {
    const tree = this.#tree;
    const since = tree.count;
    await call();
    if (wasEver(tree, since, (count) => tree.nodeAt(path, count)?.data === data)) return;
    throw new Violation('EqualsTree', `a call resolves, and ${path} never had the data ${data}`);
  }
}
