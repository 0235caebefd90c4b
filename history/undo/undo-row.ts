/** Finds the row that an undo means. On a busy tree, the last row is hardly ever the accident. */

import { isBelow } from '../../lib/text/znode-path.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { parentPath } from '../../protocol/path.ts';
import { isCounterChild } from '../../protocol/raising.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { fromApiAcl } from '../../subtree/api/api-json.ts';
import type { ApiChange, ApiGap, ApiReach, Hex } from '../../subtree/api/api-types.ts';
import { sequenceByName } from '../../subtree/tree/counters.ts';
import { isMarkedInterim } from '../../subtree/write/interim-acl.ts';
import { isFolded } from '../files/rows.ts';
import { findRow } from '../reader/find-row.ts';
import { type History, unlessRefused } from '../reader/history.ts';
import { openHistoryRows, type RowsQuery } from '../reader/history-rows.ts';
import { notFoundText, omissionsOf } from '../reader/omissions.ts';
import { reachText } from '../reader/reach-text.ts';
import type { FoundRow } from '../reader/whole-rows.ts';
import { gapError, type OfRow, type Planned, planChanges, type UndoPorts } from './undo-goals.ts';
import { countsOf } from './undo-plan.ts';

/** Age up to which a delete is named as one that the user may mean. */
const RECENT_MS = 24 * 3_600_000;
/** Rows among which the largest delete of a subtree is looked for. */
const SEARCHED_ROWS = 5000;

/** A plain undo would delete what a client has made again after a delete that is not restored. */
export class AmbiguousUndoError extends Error {
  override readonly name: string = 'AmbiguousUndoError';
  readonly last: FoundRow;
  readonly deletion: FoundRow;

  constructor(rows: { readonly last: FoundRow; readonly deletion: FoundRow }) {
    super('the last row follows a delete that is not reverted');
    this.last = rows.last;
    this.deletion = rows.deletion;
  }
}

/**
 * Plans to take back a row of the history of `path`.
 *
 * @param zxid of the row; null for the last one
 * @throws ApiError; without a zxid, AmbiguousUndoError
 */
export async function planRow(
  { path, isRecursive, zxid }: { path: string; isRecursive: boolean; zxid: Hex | null },
  ports: UndoPorts,
): Promise<Planned<OfRow>> {
  const find = async (recursive: boolean) => {
    const { row, reach } = await (zxid === null
      ? lastRow(ports.history, { path, recursive })
      : findRow(ports.history, { path, recursive, zxid }));
    if (row?.kind === 'gap') throw gapError(row, ports.time);
    return { row, reach };
  };
  const own = isRecursive ? null : await find(false);
  // The creation of a znode can only be taken back after the later changes below it.
  const { row, reach } = own?.row?.counts.create === 0 ? own : await find(true);
  const failure = `cannot undo ${ports.pathText(path)}`;
  if (row === null) {
    const doubt = notFoundText(omissionsOf({ reach }));
    const none = `no change of it is ${doubt === null ? 'logged' : 'visible to you'}`;
    const what =
      zxid === null ? none : `its history ${doubt === null ? 'has' : 'shows you'} no row ${zxid}`;
    throw new ApiError(
      'NO_NODE',
      `${failure}: ${what}`,
      ['check it with okapi history.', doubt, reachText(reach, ports)].filter(Boolean).join(' '),
    );
  }
  const rest = zxid === null ? await planUnfinished(row, reach, ports) : null;
  if (rest !== null) return rest;
  if (row.changes.some(({ op, before }) => op === 'acl' && isInterim(before))) {
    throw new ApiError(
      'BAD_REQUEST',
      `${failure}: its last row is the last step of an undo, which is complete`,
      'to revert that undo, name a point in time before it with --to',
    );
  }
  const others = zxid === null ? await recentDeletes(path, row, reach, ports) : [];
  return { ...(await planChanges(row, reach, ports)), others };
}

/** Counts the changes of a row's transaction that are outside the row. */
export async function countOthers({ row }: OfRow): Promise<number> {
  const { firstZxid, lastZxid, scope } = row;
  let count = 0;
  const read = async (): Promise<number> => {
    const all = row.source.api.changes({ path: '/', recursive: true, firstZxid, lastZxid });
    for await (const it of all) {
      if (it.kind !== 'change') continue;
      if (scope.recursive ? !isBelow(it.path, scope.path) : it.path !== scope.path) count++;
    }
    return count;
  };
  return (await unlessRefused(read())) ?? 0;
}

/** Returns the first row that `okapi history` prints. */
async function lastRow(
  history: History,
  query: RowsQuery,
): Promise<{ readonly row: FoundRow | ApiGap | null; readonly reach: ApiReach }> {
  const feed = await openHistoryRows(history, query);
  for await (const page of feed.pages) {
    const row = page.find((it) => it.kind === 'gap' || !isFolded(it, query.path));
    if (row !== undefined) return { row, reach: feed.reach };
  }
  return { row: null, reach: feed.reach };
}

/** Yields the rows before `last` in which clients have deleted lasting znodes, up to a gap. */
async function* deletesBefore(
  last: FoundRow,
  query: RowsQuery,
  history: History,
): AsyncGenerator<FoundRow, undefined> {
  const { pages } = await openHistoryRows(history, {
    ...query,
    kinds: ['delete'],
    before: last.lastZxid,
  });
  let count = 0;
  for await (const page of pages) {
    for (const row of page) {
      if (row.kind === 'gap' || ++count > SEARCHED_ROWS) return;
      if (row.cause === 'client' && !row.isEphemeral && row.lastZxid !== last.lastZxid) yield row;
    }
  }
}

/**
 * Returns the rest of an earlier delete, if nothing but its restoration has followed it. The writes
 * of an interrupted undo are the last rows; taking them back would delete what it has restored.
 */
async function planUnfinished(
  last: FoundRow,
  reach: ApiReach,
  ports: UndoPorts,
): Promise<Planned<OfRow> | null> {
  const own = last.changes.filter(({ path }) => !isCounterChild(path));
  const canRestore = ({ op, before, after }: ApiChange): boolean => {
    if (op === 'create' || isInterim(before) || isInterim(after)) return op !== 'delete';
    if (typeof before === 'string' || typeof after === 'string' || after === null) return false;
    return JSON.stringify([before!.data, before!.acl]) === JSON.stringify([after.data, after.acl]);
  };
  if (!own.every(canRestore)) return null;
  const path = own[0]?.path ?? parentPath(last.changes[0]!.path);
  const { value: row } = await deletesBefore(last, { path }, ports.history).next();
  if (row === undefined) return null;
  const planned = await planChanges(row, reach, ports);
  const { plan, undo } = planned;
  const isPartlyRestored =
    plan.live.count === plan.live.of('same').count &&
    own.every((it) => undo.goals.mayWant(it.path));
  if (isPartlyRestored && plan.tally.steps > 0) return { ...planned, isContinued: true };
  await undo.goals.close();
  return null;
}

/**
 * Returns the recent deletes that the user may mean instead of the last row: that of the znode, and
 * the newest and the largest below it.
 *
 * @throws AmbiguousUndoError
 */
async function recentDeletes(
  path: string,
  last: FoundRow,
  reach: ApiReach,
  ports: UndoPorts,
): Promise<FoundRow[]> {
  if (last.counts.create === 0 && last.counts.delete > 0 && isBelow(path, last.path)) return [];
  const since = isoUtcTime(Math.max(0, last.firstWallMs - RECENT_MS));
  const deletes = last.counts.create > 0;
  const rows = new Map<Hex, FoundRow>();
  for (const it of new Set(isBelow(last.path, path) ? [path, last.path] : [path])) {
    const { value: row } = await deletesBefore(last, { path: it, since }, ports.history).next();
    if (row === undefined || rows.has(row.lastZxid)) continue;
    rows.set(row.lastZxid, row);
    if (deletes && (await isUnrestored(row, reach, ports)))
      throw new AmbiguousUndoError({ last, deletion: row });
  }
  if (!last.scope.recursive) return [...rows.values()];
  const below: FoundRow[] = [];
  for await (const row of deletesBefore(
    last,
    { path, since, recursive: true, ephemerals: false },
    ports.history,
  )) {
    // Taking the items of a queue is the work of an application.
    if (!row.action && row.changes.every((it) => sequenceByName(it.path) > 0)) continue;
    below[0] ??= row;
    if (row.counts.delete > below.at(-1)!.counts.delete) below[1] = row;
  }
  for (const row of below) rows.set(row.lastZxid, row);
  return [...rows.values()];
}

async function isUnrestored(row: FoundRow, reach: ApiReach, ports: UndoPorts): Promise<boolean> {
  const { plan, undo } = await planChanges(row, reach, { ...ports, overwrites: false });
  await undo.goals.close();
  const { create, change } = countsOf(plan);
  return create + change + plan.obstacles.count > plan.live.of('deletedAgain').count;
}

function isInterim(value: ApiChange['before']): boolean {
  return (
    value !== null &&
    value !== 'denied' &&
    value.acl !== 'unknown' &&
    isMarkedInterim(fromApiAcl(value.acl))
  );
}
