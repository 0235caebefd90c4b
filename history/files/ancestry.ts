import { TextMap } from '../../lib/text-map.ts';
import { parentPath } from '../../protocol/path.ts';

/** An ancestor, with those above it up to the top. */
export type Ancestor<Value> = {
  readonly path: string;
  readonly parent: Ancestor<Value> | null;
  value: Value;
};

/**
 * The ancestors of paths in a subtree, each with a value. Following their links takes time
 * proportional to the depth, whereas looking up each by its path would take its square.
 */
export class Ancestry<Value> {
  /** Sum of the lengths of the paths. */
  characters = 0;
  readonly #top: string;
  readonly #valueOf: (path: string) => Value;
  readonly #ancestors = new TextMap<Ancestor<Value>>();

  /** @param firstValue is called once for each ancestor, from the top down */
  constructor(top: string, firstValue: (path: string) => Value) {
    this.#top = top;
    this.#valueOf = firstValue;
  }

  /** Returns a znode that has been an ancestor of an earlier path. */
  get(path: string): Ancestor<Value> | undefined {
    return this.#ancestors.get(path);
  }

  /** Adds the ancestors of a path, and returns its parent; null for the top, and above it. */
  parentOf(path: string): Ancestor<Value> | null {
    const unknown: string[] = [];
    let parent: Ancestor<Value> | null = null;
    for (let above = path; parent === null && above.length > this.#top.length;) {
      above = parentPath(above);
      parent = this.#ancestors.get(above) ?? null;
      if (parent === null) unknown.push(above);
    }
    for (const above of unknown.reverse()) {
      parent = { path: above, parent, value: this.#valueOf(above) };
      this.#ancestors.set(above, parent);
      this.characters += above.length;
    }
    return parent;
  }
}
