/** One row of a history, and all of its changes. */

import { isBelow } from '../../lib/text/znode-path.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { ROOT_PATH } from '../../protocol/path.ts';
import type { ApiChange, ApiGap, ApiReach, ApiRow, Hex } from '../../subtree/api/api-types.ts';
import { MAX_PAUSE_MS } from '../files/rows.ts';
import { addToHex, compareHex, type History, type HistorySource, NO_OTHERS } from './history.ts';
import { openHistoryRows, type RowsQuery } from './history-rows.ts';
import { type FoundRow, unlessDenied, wholeOf } from './whole-rows.ts';

export type RowQuery = { readonly path: string; readonly recursive: boolean; readonly zxid: Hex };

type Found = { row: FoundRow | ApiGap | null; reach: ApiReach };

/**
 * Returns the row that has a transaction; the gap in which it lies; or null.
 *
 * A row can later become a part of a larger one, as when its session deletes the parent too. Its
 * `scope` and `lastZxid` then still find the same changes, and `whole` names the larger row.
 */
export async function findRow(history: History, { zxid, ...scope }: RowQuery): Promise<Found> {
  const { row, reach } = await rowAt(history, scope, zxid);
  if (row === null) return { row: await actionOutside(history, scope, zxid), reach };
  if (row.kind === 'gap') return { row, reach };
  const { source, session, action } = row;
  /** Returns whether the session has a matching row from `zxid` on, before its next pause. */
  const goesOn = (query: RowsQuery, last: ApiRow, matches: (it: ApiRow) => boolean) => {
    const until = isoUtcTime(last.lastWallMs + MAX_PAUSE_MS);
    const range = { ...query, session, since: addToHex(zxid, -1), until };
    return hasRow(source, range, (it) => it.lastZxid !== last.lastZxid && matches(it));
  };
  const alone = { ...history, ...source, others: async () => NO_OTHERS };
  if (action === null) {
    const isRun = row.counts.set + row.counts.acl === 0;
    // A later action can have taken the beginning of the run.
    const { row: then } = isRun ? await rowAt(alone, { ...scope, asOf: zxid }, zxid) : { row };
    const wasLonger = then?.kind === 'row' && compareHex(then.firstZxid, row.firstZxid) < 0;
    const continues = isRun && (await goesOn(scope, row, (it) => it.firstZxid === row.lastZxid));
    const isPart = wasLonger || continues;
    const only = row.counts.create === 0 && {
      until: continues ? reach.to.zxid : zxid,
      deletedBy: session,
    };
    const whole = {
      path: scope.path,
      to: addToHex((wasLonger ? then : row).firstZxid, -1),
      ...only,
    };
    return { row: isPart ? { ...row, whole } : row, reach };
  }
  if (compareHex(action.lastZxid, zxid) === 0 && isBelow(action.path, scope.path))
    return { row, reach };
  const { row: then } = await rowAt(alone, { ...scope, asOf: zxid }, zxid);
  if (then?.kind !== 'row') return { row, reach };
  if (then.scope.path !== scope.path || then.scope.recursive !== scope.recursive)
    return { row, reach };
  const [last] = then.changes;
  const wasComplete =
    (then.action?.kind === action.kind && then.action.path !== action.path) ||
    (scope.recursive && last?.op === 'delete' && last.path === scope.path) ||
    !(await goesOn(row.scope, then, (it) => it.action?.lastZxid === action.lastZxid));
  return { row: wasComplete ? { ...then, whole: wholeOf(action, session) } : row, reach };
}

/** Yields exactly the changes of a row, newest first. */
export async function* rowChanges(row: FoundRow): AsyncGenerator<ApiChange | ApiGap> {
  const { source, scope, session, firstZxid, lastZxid } = row;
  if (row.action !== null)
    return yield* source.api.changes({ ...scope, session, firstZxid, lastZxid });
  // With the session, the ends of a run could stand for an action that they have joined since.
  for await (const it of source.api.changes({ ...scope, firstZxid, lastZxid })) {
    if (it.kind === 'gap' || it.session === session) yield it;
  }
}

async function rowAt(history: History, query: RowsQuery, zxid: Hex): Promise<Found> {
  const feed = await openHistoryRows(history, { ...query, before: addToHex(zxid, 1) });
  for await (const [row] of feed.pages) {
    if (row === undefined) continue;
    // A cursor begins with the row's newest transaction within the query.
    const isFound = row.kind === 'gap' || compareHex(row.next.split(',')[0]!, zxid) >= 0;
    return { row: isFound ? row : null, reach: feed.reach };
  }
  return { row: null, reach: feed.reach };
}

/** Returns the action that has changed `scope`, although not by the transaction `zxid`. */
async function actionOutside(
  history: History,
  scope: RowsQuery,
  zxid: Hex,
): Promise<FoundRow | null> {
  if (zxid === '0x0') return null;
  const since = addToHex(zxid, -1);
  const below = (path: string) => rowAt(history, { path, recursive: true, since }, zxid);
  const { row } = (await unlessDenied(below(ROOT_PATH))) ?? (await below(scope.path));
  if (row?.kind !== 'row' || !row.action) return null;
  const { session, action } = row;
  const range = { ...scope, session, since: addToHex(row.firstZxid, -1), until: row.lastZxid };
  return (await hasRow(row.source, range, (it) => it.action?.lastZxid === action.lastZxid))
    ? row
    : null;
}

async function hasRow(
  { api }: HistorySource,
  query: RowsQuery,
  matches: (row: ApiRow) => boolean,
): Promise<boolean> {
  for (let page = await api.history(query); ;) {
    if (page.rows.some((it) => it.kind === 'row' && matches(it))) return true;
    if (page.next === null) return false;
    page = await api.history({ ...query, before: page.next, limit: 1000 });
  }
}
