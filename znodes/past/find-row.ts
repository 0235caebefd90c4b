/** One row of a history, and all of its changes. */
import type { ApiChange, ApiGap, ApiReach, Hex } from '../api/api-types.ts';
import { type FoundRow, openHistory } from './history-rows.ts';
import { addToHex, compareHex, type Past } from './past.ts';

export type RowQuery = { readonly path: string; readonly recursive: boolean; readonly zxid: Hex };

/** Returns the row that has a transaction; the gap in which it lies; or null. */
export async function findRow(
  past: Past,
  { zxid, ...scope }: RowQuery,
): Promise<{ row: FoundRow | ApiGap | null; reach: ApiReach }> {
  const { reach, pages } = await openHistory(past, { ...scope, before: addToHex(zxid, 1) });
  for await (const [row] of pages) {
    if (row === undefined) continue;
    return { row: row.kind === 'gap' || compareHex(row.lastZxid, zxid) >= 0 ? row : null, reach };
  }
  return { row: null, reach };
}

/** Yields exactly the changes of a row, newest first. */
export function rowChanges(row: FoundRow): AsyncGenerator<ApiChange | ApiGap> {
  const { source, scope, session, firstZxid, lastZxid } = row;
  return source.api.changes({ ...scope, session, firstZxid, lastZxid });
}
