import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Change, ChangesQuery } from '../../storage/history-types.ts';
import type { ZxidRange } from './block-reader.ts';
import type { OldValueSource } from './old-values.ts';
import { NoScratchError, Scratch, type ScratchOptions } from './scratch.ts';
import { SearchedChanges } from './searched-changes.ts';
import { SortedChanges } from './sorted-changes.ts';

export type ChangesSource = OldValueSource & {
  /** Null if there are no temporary files. */
  readonly scratch: ScratchOptions | null;
  /** As in HistoryLimits. */
  readonly searchBytes: number;
};

/** A search that reads fewer bytes again for each change is clearly faster than a sort. */
const BYTES_PER_CHANGE = 1000;

/**
 * Yields the changes within a range, newest first, in batches. A search for old values gives the
 * first ones soon, but can read the same files for each batch. Once that has cost more than
 * sorting, the rest is sorted.
 */
export async function* changesInPiece(
  query: ChangesQuery,
  range: ZxidRange,
  source: ChangesSource,
): AsyncGenerator<readonly Change[]> {
  const rest = new Rest(range);
  const maxBytes = query.isRecursive ? source.searchBytes : Number.POSITIVE_INFINITY;
  if (source.scratch !== null) {
    yield* search(query, rest, source, maxBytes);
    yield* sort(query, rest, source, source.scratch);
  }
  yield* search(query, rest, source, Number.POSITIVE_INFINITY);
}

async function* search(
  query: ChangesQuery,
  rest: Rest,
  source: ChangesSource,
  maxBytes: number,
): AsyncGenerator<readonly Change[]> {
  if (rest.isEmpty) return;
  const changes = new SearchedChanges(query, source);
  let count = 0;
  for await (const batch of rest.take(changes.batches(rest.range))) {
    yield batch;
    count += batch.length;
    if (changes.bytesSearchedAgain > maxBytes + count * BYTES_PER_CHANGE) return;
  }
  rest.skipTo(rest.range.after);
}

/** Ends early where no base is left, or no space for temporary files. */
async function* sort(
  { path }: ChangesQuery,
  rest: Rest,
  source: ChangesSource,
  options: ScratchOptions,
): AsyncGenerator<readonly Change[]> {
  while (!rest.isEmpty) {
    const scratch = new Scratch(options);
    try {
      const changes = new SortedChanges(path, source, scratch);
      const after = await changes.read(rest.range);
      if (after === null) return;
      yield* rest.take(changes.batches());
      rest.skipTo(after);
    } catch (error) {
      if (error instanceof NoScratchError) return;
      throw error;
    } finally {
      await scratch.close();
    }
  }
}

/** The changes that are not yielded yet. They can begin within a transaction. */
class Rest {
  readonly #after: Zxid;
  #upTo: Zxid;
  /** Number of changes of the transaction `#upTo` that were yielded. */
  #takenCount = 0;

  constructor({ after, upTo }: ZxidRange) {
    this.#after = after;
    this.#upTo = upTo;
  }

  get range(): ZxidRange {
    return { after: this.#after, upTo: this.#upTo };
  }

  get isEmpty(): boolean {
    return compareInt64(this.#upTo, this.#after) <= 0;
  }

  skipTo(upTo: Zxid): void {
    this.#upTo = upTo;
    this.#takenCount = 0;
  }

  /** Yields what is new among the changes of `range`. */
  async *take(batches: AsyncIterable<readonly Change[]>): AsyncGenerator<readonly Change[]> {
    let repeatedCount = this.#takenCount;
    for await (const batch of batches) {
      const fresh = batch.slice(repeatedCount);
      repeatedCount -= batch.length - fresh.length;
      for (const { zxid } of fresh) {
        if (!equalInt64(zxid, this.#upTo)) this.skipTo(zxid);
        this.#takenCount++;
      }
      if (fresh.length > 0) yield fresh;
    }
  }
}
