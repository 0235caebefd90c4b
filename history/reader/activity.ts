import { equalInt64 } from '../../protocol/int64.ts';
import type { Change, Gap } from '../../storage/history-types.ts';
import { fromHex } from '../../subtree/api/api-json.ts';
import type { ActivityQuery, ApiActivity } from '../../subtree/api/api-types.ts';
import { isOfEphemeral } from '../files/rows.ts';

/** Changes that one request reads, which bounds its time. */
const MAX_CHANGES = 50_000;
const MAX_INTERVALS = 1000;
const FIRST_INTERVAL_MS = 250;

type Interval = { startMs: number; changes: number; deletes: number };

/** Counts changes, which come newest first, in the shortest intervals that keep a reply small. */
export async function countActivity(
  changes: AsyncIterable<Change | Gap> | Iterable<Change | Gap>,
  query: ActivityQuery,
): Promise<Omit<ApiActivity, 'elections' | 'reach'>> {
  const session = query.session === undefined ? null : fromHex(query.session);
  const intervals = new Map<number, Interval>();
  let intervalMs = FIRST_INTERVAL_MS;
  const add = (ms: number, count: number, deletes: number): void => {
    const startMs = Math.floor(ms / intervalMs) * intervalMs;
    const interval = intervals.get(startMs) ?? { startMs, changes: 0, deletes: 0 };
    interval.changes += count;
    interval.deletes += deletes;
    intervals.set(startMs, interval);
  };
  let read = 0;
  let countedFromMs: number | null = null;
  for await (const change of changes) {
    if (change.kind === 'gap') continue;
    if (++read > MAX_CHANGES) {
      countedFromMs = change.wallMs;
      break;
    }
    if (session !== null && !equalInt64(change.session, session)) continue;
    if (query.kinds?.includes(change.op) === false) continue;
    if (query.ephemerals === false && change.path !== query.path && isOfEphemeral(change)) continue;
    add(change.wallMs, 1, change.op === 'delete' ? 1 : 0);
    while (intervals.size > MAX_INTERVALS) {
      const shorter = [...intervals.values()];
      intervals.clear();
      intervalMs *= 2;
      for (const it of shorter) add(it.startMs, it.changes, it.deletes);
    }
  }
  const sorted = [...intervals.values()].sort((a, b) => a.startMs - b.startMs);
  return { intervals: sorted, intervalMs, countedFromMs };
}
