import type { Stat } from '../../../../../protocol/generated/data.ts';
import { equalInt64 } from '../../../../../protocol/int64.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { toApiStat, toHex } from '../../../../../subtree/api/api-json.ts';
import type { ApiTreeEvent, ApiWatched } from '../../../../../subtree/api/tree-types.ts';
import type { Unread } from '../../../../../subtree/tree/tree-port.ts';
import { readAll, type TreeRequest } from '../../../../../subtree/tree/tree-walk.ts';
import type { EventRounds } from './event-rounds.ts';

export const MAX_WATCHED = 200;
/** After this time, a round has a line, by which a page tells a quiet server from a lost one. */
const QUIET_MS = 4000;
/** A parent with so many children is reported once a second: each report causes a listing. */
const SLOW_CHILDREN = 10_000;

/**
 * Yields the changes of some znodes until the signal is aborted or the process stops. It polls, so
 * that writes pay nothing for it, each round checks the ACLs, and a slow reader gets fewer lines.
 *
 * @param nextPoint gives a further line for each second
 */
export async function* treeEvents<Point = never>(
  request: TreeRequest,
  paths: readonly string[],
  { rounds, isStopping }: { readonly rounds: EventRounds; readonly isStopping: () => boolean },
  nextPoint?: () => Promise<Point>,
): AsyncGenerator<ApiTreeEvent | Point> {
  const { tree, clock, signal } = request;
  /** What the last line has said; the states are empty after `unavailable`. */
  let told = { zxid: '', states: [] as readonly (Stat | Unread)[], atMs: -Infinity };
  const points: Promise<Point>[] = [];
  let pointSecond = -1;
  let isAsking = false;
  let readSecond = -1;
  for (
    let isRound = true;
    !signal.aborted && !isStopping();
    isRound = await rounds.nextTick(signal)
  ) {
    const atMs = clock.monotonicMs();
    for (const point of points.splice(0)) yield await point;
    if (nextPoint !== undefined && !isAsking && Math.floor(atMs / 1000) !== pointSecond) {
      [isAsking, pointSecond] = [true, Math.floor(atMs / 1000)];
      // The changes of znodes do not wait for other members.
      const point = nextPoint();
      const onSettled = (): void => {
        isAsking = false;
        points.push(point);
      };
      point.then(onSettled, onSettled);
    }
    if (!isRound) continue;
    const isDue = atMs - told.atMs >= QUIET_MS;
    try {
      // Without a path, a read still shows whether the tree is available.
      const entries = await rounds.budget.count(() =>
        readAll(request, paths.length > 0 ? paths : ['/'], 'stat'),
      );
      const isNewSecond = Math.floor(atMs / 1000) !== readSecond;
      readSecond = Math.floor(atMs / 1000);
      const states = entries.map((entry, at) => {
        if (typeof entry === 'string') return entry;
        const before = told.states[at];
        const mayWait = !isNewSecond && entry.stat.numChildren >= SLOW_CHILDREN;
        return mayWait && typeof before === 'object' ? before : entry.stat;
      });
      const nodes = paths.flatMap((path, at): ApiWatched[] => {
        const state = states[at]!;
        if (isSameState(state, told.states[at])) return [];
        return [{ path, stat: typeof state === 'string' ? state : toApiStat(state) }];
      });
      const zxid = toHex(tree.lastZxid());
      if (isDue || nodes.length > 0 || zxid !== told.zxid) {
        told = { zxid, states, atMs };
        yield { kind: 'tree', zxid, nodes };
      }
    } catch (error) {
      if (!(error instanceof ApiError) || error.problem.code !== 'UNAVAILABLE') throw error;
      if (isDue || told.zxid !== '') {
        told = { zxid: '', states: [], atMs };
        yield { kind: 'unavailable', ...error.problem };
      }
    }
  }
}

function isSameState(a: Stat | Unread, b: Stat | Unread | undefined): boolean {
  if (typeof a === 'string' || typeof b !== 'object') return a === b;
  // `mzxid` and `pzxid` also tell a znode from its successor.
  return a.aversion === b.aversion && equalInt64(a.mzxid, b.mzxid) && equalInt64(a.pzxid, b.pzxid);
}
