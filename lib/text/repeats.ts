/** Folds the rows of a history in which one session sets the same znodes again and again. */

/** What folding reads of a row of the API. */
export type RepeatedRow = {
  readonly kind: 'row';
  readonly firstZxid: string;
  readonly firstWallMs: number;
  readonly session: string;
  readonly path: string;
  readonly counts: Readonly<Record<'create' | 'set' | 'acl' | 'delete', number>>;
  readonly changes: readonly { readonly path: string }[];
  readonly repeats?: {
    readonly count: number;
    readonly firstZxid: string;
    readonly firstWallMs: number;
  };
};

type Entry = RepeatedRow | { readonly kind: 'gap' };

/** Fewer changes are those of a person, who wants to see each. */
export const MIN_REPEATS = 5;

type Series = { readonly key: string; readonly indexes: number[]; count: number };

/** Receives rows newest first. The newest of a series stays, and gets `repeats`. */
export class RepeatFolder<T extends Entry> {
  readonly #entries = new Map<number, T>();
  readonly #byPath = new Map<string, Series>();
  #index = 0;

  get entries(): T[] {
    return [...this.#entries.values()];
  }

  get count(): number {
    return this.#entries.size;
  }

  add(entry: T): void {
    this.#entries.set(++this.#index, entry);
    const row: Entry = entry;
    if (row.kind === 'gap') this.#byPath.clear();
    else if (canRepeat(row)) this.#continue(row);
    else if (row.counts.set === 0 || countOf(row) === row.changes.length) {
      for (const { path } of row.changes) this.#byPath.delete(path);
    } else {
      for (const path of this.#byPath.keys())
        if (path.startsWith(row.path)) this.#byPath.delete(path);
    }
  }

  #continue(row: RepeatedRow): void {
    const paths = row.changes.map(({ path }) => path);
    const key = [row.session, ...paths].join('\0');
    const open = this.#byPath.get(paths[0]!);
    const isOpen = open?.key === key && paths.every((path) => this.#byPath.get(path) === open);
    const series = isOpen ? open : { key, indexes: [], count: 0 };
    for (const path of paths) this.#byPath.set(path, series);
    series.indexes.push(this.#index);
    series.count += row.repeats?.count ?? 1;
    if (series.count < MIN_REPEATS) return;
    for (const index of series.indexes.splice(1)) this.#entries.delete(index);
    const { firstZxid, firstWallMs } = row.repeats ?? row;
    const newest = series.indexes[0]!;
    const repeats = { count: series.count, firstZxid, firstWallMs };
    this.#entries.set(newest, { ...this.#entries.get(newest)!, repeats });
  }
}

/** Folds a list, whose rows can be folded already. */
export function foldRepeats<T extends Entry>(entries: readonly T[]): T[] {
  const folder = new RepeatFolder<T>();
  for (const entry of entries) folder.add(entry);
  return folder.entries;
}

/** Returns whether a row only sets data, and lists all of its changes. */
export function canRepeat(row: RepeatedRow): boolean {
  return row.counts.set === countOf(row) && row.counts.set === row.changes.length;
}

export function countOf({ counts }: Pick<RepeatedRow, 'counts'>): number {
  return counts.create + counts.set + counts.acl + counts.delete;
}
