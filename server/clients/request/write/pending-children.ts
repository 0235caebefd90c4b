import { parentPath } from '../../../../protocol/path.ts';
import { pathText } from '../../../../protocol/path-bytes.ts';
import type { NodeState } from './node-state.ts';
import type { PendingCreates } from './pending-creates.ts';

type Child = { readonly path: string; readonly node: NodeState };

/**
 * The pending creates by their parents, for the recursive removes of one transaction. It is filled
 * only when one of them needs it, so that creates pay nothing for it.
 */
export class PendingChildren {
  readonly #creates: PendingCreates;
  readonly #byParent = new Map<string, Child[]>();
  /** Number of the first create that is not in the Map. */
  #end = 0;

  constructor(creates: PendingCreates) {
    this.#creates = creates;
  }

  /** Adds the creates since the last call, and returns their number. */
  update(): number {
    let count = 0;
    for (const op of this.#creates.from(this.#end)) {
      const path = pathText(op);
      const parent = parentPath(path);
      const children = this.#byParent.get(parent) ?? [];
      children.push({ path, node: op.known as NodeState });
      this.#byParent.set(parent, children);
      count += 1;
    }
    this.#end = this.#creates.end;
    return count;
  }

  /** Returns the paths of the children that will exist, and that the tree does not have yet. */
  of(parent: string): readonly string[] {
    const children = this.#byParent.get(parent)?.filter(({ node }) => node.exists && node.slot < 0);
    if (children === undefined) return [];
    this.#byParent.set(parent, children);
    return children.map(({ path }) => path);
  }
}
