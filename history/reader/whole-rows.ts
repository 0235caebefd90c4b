/** Completes the rows of a query whose actions reach beyond its path or its period. */

import { isBelow } from '../../lib/text/znode-path.ts';
import type {
  ApiAction,
  ApiRow,
  ApiWhole,
  Hex,
  HistoryQuery,
} from '../../subtree/api/api-types.ts';
import { addToHex, type HistorySource, isApiError } from './history.ts';

/** A row, with the source and the query that have its changes. */
export type FoundRow = ApiRow & {
  readonly source: HistorySource;
  readonly scope: { readonly path: string; readonly recursive: boolean };
};

/** Returns a function that completes the rows of a query, which come newest first. */
export function wholeRows(
  source: HistorySource,
  query: HistoryQuery,
): (row: ApiRow) => Promise<FoundRow> {
  const own = { path: query.path, recursive: query.recursive === true };
  return async (row) => {
    const { action, session } = row;
    const part = { ...row, source, scope: own };
    if (action === null) return part;
    const scope = { path: action.path, recursive: true };
    const hasEnds = (it: ApiRow): boolean =>
      it.firstZxid === action.firstZxid && it.lastZxid === action.lastZxid;
    const hasTop = isBelow(action.path, own.path);
    if (own.recursive && hasTop && hasEnds(row)) return { ...part, scope };
    const whole = row.whole ?? wholeOf(action, session);
    // Who takes back the creation of one znode does not mean all that was imported with it.
    const wider = action.kind === 'copy' && !hasTop ? own : scope;
    const range = { since: addToHex(action.firstZxid, -1), until: action.lastZxid };
    const asOf = query.asOf === undefined ? {} : { asOf: query.asOf };
    const page = await unlessDenied(
      source.api.history({ ...wider, ...range, ...asOf, session, limit: 1 }),
    );
    const found = page?.rows.find(
      (it) =>
        it.kind === 'row' &&
        it.action?.lastZxid === action.lastZxid &&
        it.action.kind === action.kind,
    );
    if (found?.kind !== 'row') return { ...part, whole };
    const isWhole = wider === scope && hasEnds(found);
    return { ...found, ...(!isWhole && { whole }), next: row.next, source, scope: wider };
  };
}

/** Returns the undo of all of an action. That of a delete spares what others have written since. */
export function wholeOf({ kind, path, firstZxid, lastZxid }: ApiAction, session: Hex): ApiWhole {
  const hasDeletes = kind === 'delete' || kind === 'move';
  return {
    path,
    to: addToHex(firstZxid, -1),
    ...(hasDeletes && { until: lastZxid, deletedBy: session }),
  };
}

/** Resolves with null if an ACL denies the answer. */
export async function unlessDenied<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (isApiError(error, 'NO_AUTH')) return null;
    throw error;
  }
}
