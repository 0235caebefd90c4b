import { isoUtcTime } from '../../lib/utc-time.ts';
import { compareInt64, incrementInt64 } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { Moment, Point, Reach, StoredHistory } from '../../storage/history-types.ts';
import { ApiError } from '../../subtree/api/api-error.ts';
import { ambiguousTime } from '../files/ambiguous-time.ts';
import type { FileHistory } from '../files/file-history.ts';
import type { FirstRun } from '../files/first-run.ts';
import { limitText } from './reach-text.ts';

/** How far back a caller sees who is no administrator. */
export type Horizon = {
  /** The present minus `history.retainHours`, in ms since 1970. */
  readonly sinceMs: number;
  readonly firstRun: FirstRun;
};

/** Returns a history without the values that were replaced or deleted before the horizon. */
export async function recentHistory(
  whole: FileHistory,
  { sinceMs, firstRun }: Horizon,
): Promise<StoredHistory> {
  const limitMs = Math.max(sinceMs, firstRun.wallMs);
  const oldest = await whole.stateBeforeNewer(sinceMs, firstRun);
  const { zxid } = oldest;
  const isOlder = (other: Zxid): boolean => compareInt64(other, zxid) < 0;
  const isNewer = (point: Point): boolean => compareInt64(point.zxid, zxid) > 0;
  const { from, changesFrom, to, gaps } = await whole.reach();
  const hasOlderState = from !== null && isOlder(from.zxid);
  if (!hasOlderState && (changesFrom === null || isNewer(changesFrom))) return whole;

  const wallMs = Math.max(limitMs, oldest.wallMs ?? 0);
  const isExpired = sinceMs >= Math.min(firstRun.wallMs, oldest.wallMs ?? firstRun.wallMs);
  const limitedBy = isExpired && isOlder(firstRun.zxid) ? 'retention' : 'firstRun';
  // If a gap ends here, this member lacks a time that others may show.
  const isAfterGap = gaps.some(({ after, before }) => isOlder(after.zxid) && !isOlder(before.zxid));
  const reach: Reach = {
    from: from === null || isNewer(from) ? from : { zxid, wallMs },
    changesFrom: { zxid: incrementInt64(zxid), wallMs },
    to,
    gaps: gaps.filter(({ after }) => !isOlder(after.zxid)),
    ...(!isAfterGap && { limitedBy }),
  };
  const isBefore = async (moment: Moment): Promise<boolean> =>
    isOlder((await whole.zxidsOf(moment))[0]!);
  const refusal = (): ApiError =>
    new ApiError(
      'BEFORE_REACH',
      `cannot read the history before ${zxidToString(zxid)} (${isoUtcTime(wallMs)}): only administrators see ${limitText(limitedBy)}`,
      'name a later point in time, log in as an administrator (--token-file), or read the files with --from',
    );
  return {
    reach: async () => reach,
    epochStarts: () => whole.epochStarts().filter(isNewer),
    async resolve(moment) {
      if (moment.kind === 'time') {
        const places = await whole.searchTime(moment.wallMs);
        const shown = places.filter(({ before }) => before !== null && !isOlder(before.zxid));
        const isAmbiguous = places.length > 1;
        if (shown.length === 0 && (isAmbiguous || moment.wallMs < wallMs)) throw refusal();
        // The place that is meant can be a hidden one.
        if (isAmbiguous) throw ambiguousTime(moment.wallMs, shown, places.length - shown.length);
      } else if (isOlder(moment.zxid)) throw refusal();
      return whole.resolve(moment);
    },
    zxidsOf: (moment) => whole.zxidsOf(moment),
    nodesAt(query) {
      if (isOlder(query.zxid)) throw refusal();
      return whole.nodesAt(query);
    },
    async *changes(query) {
      const isCut = query.since === undefined || (await isBefore(query.since));
      yield* whole.changes(isCut ? { ...query, since: { kind: 'zxid', zxid } } : query);
      if (isCut && query.needsAll === true) throw refusal();
    },
    // An action that the horizon cuts must be recognized, or its undo would seem complete.
    stepsAround: (at) => whole.stepsAround(at),
    aclLog: (query) => whole.aclLog(query),
  };
}
