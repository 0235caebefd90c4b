import { comparePaths } from '../../../history/files/path-filter.ts';
import type { WalkEntry } from './read-tree.ts';

/** The entries of two walks at the same place below their first znodes; null where one has none. */
export type EntryPair = { readonly left: WalkEntry | null; readonly right: WalkEntry | null };

/**
 * Merges two walks. Omits what is below a znode that one side may not read, since it cannot be
 * compared.
 */
export async function* pairEntries(
  leftWalk: AsyncIterable<WalkEntry>,
  rightWalk: AsyncIterable<WalkEntry>,
): AsyncGenerator<EntryPair> {
  const [a, b] = [new Side(leftWalk), new Side(rightWalk)];
  try {
    await Promise.all([a.advance(), b.advance()]);
    let deniedDepth = Number.POSITIVE_INFINITY;
    while (a.entry !== null || b.entry !== null) {
      const order = a.entry === null ? 1 : b.entry === null ? -1 : comparePaths(a.place, b.place);
      const left = order <= 0 ? a.entry : null;
      const right = order >= 0 ? b.entry : null;
      const { depth } = (left ?? right)!;
      if (depth <= deniedDepth) {
        const isDenied = left?.kind === 'denied' || right?.kind === 'denied';
        deniedDepth = isDenied ? depth : Number.POSITIVE_INFINITY;
        yield { left, right };
      }
      if (left !== null) await a.advance();
      if (right !== null) await b.advance();
    }
  } finally {
    await Promise.all([a.close(), b.close()]);
  }
}

class Side {
  /** Null after the end. */
  entry: WalkEntry | null = null;
  /** Path of `entry` below the first znode, as in `/a/b`; empty for that znode. */
  place = '';
  readonly #entries: AsyncIterator<WalkEntry>;
  #rootLength = 0;

  constructor(walk: AsyncIterable<WalkEntry>) {
    this.#entries = walk[Symbol.asyncIterator]();
  }

  async advance(): Promise<void> {
    const next = await this.#entries.next();
    this.entry = next.done === true ? null : next.value;
    if (this.entry === null) return;
    const { path, depth } = this.entry;
    if (depth === 0) this.#rootLength = path === '/' ? 0 : path.length;
    else this.place = path.slice(this.#rootLength);
  }

  async close(): Promise<void> {
    await this.#entries.return?.();
  }
}
