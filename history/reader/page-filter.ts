/** What a query leaves of the rows of a page. */
import type { ApiGap, ApiRow, HistoryQuery } from '../../subtree/api/api-types.ts';
import { compareHex } from './history.ts';

export function hasKind({ counts }: Pick<ApiRow, 'counts'>, kinds: HistoryQuery['kinds']): boolean {
  return kinds === undefined || kinds.some((op) => counts[op] > 0);
}

/**
 * Ends a page after `limit` rows, or at the first later row that is older than all that is folded
 * above it. Returns null if nothing can be left out.
 */
export function cutPage<Row extends ApiRow>(
  rows: readonly (Row | ApiGap)[],
  limit: number,
): { readonly rows: (Row | ApiGap)[]; readonly next: string } | null {
  let count = 0;
  let foldedFrom: string | null = null;
  for (const [index, row] of rows.slice(0, -1).entries()) {
    if (row.kind === 'gap') continue;
    const from = row.repeats?.firstZxid;
    if (from !== undefined && compareHex(from, foldedFrom ?? row.lastZxid) < 0) foldedFrom = from;
    if (++count < limit || compareHex(foldedFrom ?? row.lastZxid, row.lastZxid) < 0) continue;
    return { rows: rows.slice(0, index + 1), next: row.next };
  }
  return null;
}
