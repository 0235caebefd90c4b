/** Reads the rows of a history page by page, from whichever member has them. */

import { parseTime } from '../../lib/text/moment.ts';
import type {
  ApiGap,
  ApiHistory,
  ApiPoint,
  ApiReach,
  ApiRow,
  Hex,
  HistoryQuery,
} from '../../subtree/api/api-types.ts';
import {
  addToHex,
  askAnyMember,
  compareHex,
  type History,
  type HistorySource,
  unlessRefused,
} from './history.ts';
import { cutPage } from './page-filter.ts';
import { type FoundRow, wholeRows } from './whole-rows.ts';

export type RowsQuery = Omit<HistoryQuery, 'limit'>;

/** What is known about the pages that have been read. */
type Progress = {
  /** How far their best source reaches. */
  reach: ApiReach;
  /** Members that may have older rows or values, and could not be asked for them. */
  unread: readonly string[];
  /** Number of rows that `ephemerals: false` has left out. */
  folded: number;
  /** As in `ApiHistory`. */
  isWidened: boolean;
};

export type HistoryRows = Readonly<Progress> & {
  /** Newest first. A gap remains only if no member has its transactions. */
  readonly pages: AsyncGenerator<readonly (FoundRow | ApiGap)[]>;
};

/** The first page is one row, which is printed before older logs are read. */
const PAGE_ROWS = [1, 10, 100, 1000] as const;

/**
 * Starts to read a history.
 *
 * @param firstRows the least size of a page; repetitions are folded only within one
 * @throws ApiError, or what the first source throws
 */
export async function openHistoryRows(
  history: History,
  query: RowsQuery,
  firstRows = 1,
): Promise<HistoryRows> {
  const limitOf = (number: number): number =>
    Math.max(PAGE_ROWS[number] ?? PAGE_ROWS[3], firstRows);
  let start = await findStart(history, { ...query, limit: limitOf(0) });
  const progress: Progress = { reach: start.page.reach, unread: [], folded: 0, isWidened: false };
  async function* pages(): HistoryRows['pages'] {
    let part = query;
    for (let number = 1; ; number++) {
      const { source, page, unread } = start;
      Object.assign(progress, { reach: page.reach, unread: unread ?? [] });
      progress.isWidened ||= page.isWidened === true;
      progress.folded += page.folded ?? 0;
      yield* rowsOf(history, part, start, new Set([source]));
      if (page.next === null) return;
      part = { ...query, before: page.next };
      const next = { ...part, limit: limitOf(number) };
      start = { source, page: await source.api.history(next), unread };
      if (unread === undefined || start.page.next === null)
        start = await bestOf(history, next, start);
    }
  }
  return Object.assign(progress, { pages: pages() });
}

export type RowsPage = Pick<ApiHistory, 'next' | 'reach' | 'folded'> & {
  readonly rows: readonly (FoundRow | ApiGap)[];
  readonly unread: readonly string[];
};

/** Reads one page of a history. */
export async function readPage(
  history: History,
  query: HistoryQuery & { readonly limit: number },
): Promise<RowsPage> {
  const start = await findStart(history, query);
  const { source, page, unread = [] } = start;
  const rows: (FoundRow | ApiGap)[] = [];
  for await (const found of rowsOf(history, query, start, new Set([source]))) {
    rows.push(...found);
    // The rows that fill a gap can be any number.
    const cut = rows.length > page.rows.length ? cutPage(rows, query.limit) : null;
    if (cut !== null) return { ...page, ...cut, unread };
  }
  return { ...page, rows, unread };
}

type Start = {
  readonly source: HistorySource;
  readonly page: ApiHistory;
  /** Undefined if there was no reason to ask the other members. */
  readonly unread?: readonly string[] | undefined;
};

async function findStart(history: History, query: HistoryQuery): Promise<Start> {
  const first = await askAnyMember(history, async (source) => ({
    source,
    page: await source.api.history(query),
  }));
  return bestOf(history, query, first);
}

/** A member with a new disk, or one that has purged more, lacks the beginning that others have. */
async function bestOf(history: History, query: HistoryQuery, start: Start): Promise<Start> {
  const { rows, next, reach, isWidened } = start.page;
  const from = reach.gaps.at(-1)?.before ?? reach.from;
  if (from?.zxid === '0x0') return start;
  // No member shows more than `history.retainHours`.
  const isAllowedAll = reach.limitedBy === 'retention' && reach.gaps.length === 0;
  const isCovered = isAllowedAll || (from !== null && !isWidened && isFrom(query.since, from));
  const isAtEnd = next === null && !isCovered;
  if (!isAtEnd && !rows.some((it) => it.kind === 'row' && mayLack(it))) return start;
  const { sources, unreachable } = await history.others();
  const unread = [...unreachable];
  let best = start;
  for (const source of sources.filter((it) => it !== start.source)) {
    // The answer to an empty period has the reach, and costs little.
    const probe = await unlessRefused(
      source.api.history({ path: query.path, since: reach.to.zxid, until: reach.to.zxid }),
    );
    if (probe !== null && !reachesFurther(probe.reach, best.page.reach, isAtEnd)) continue;
    const page = probe && (await unlessRefused(source.api.history(query)));
    if (page === null) unread.push(source.name);
    else best = { source, page };
  }
  const isWhole = best.page.reach.from?.zxid === '0x0';
  return { ...best, unread: isCovered || isWhole ? [] : unread.sort() };
}

/** Returns whether older logs can add to a row: an old value, or the beginning of its action. */
function mayLack({ action, counts, changes, isEphemeral }: ApiRow): boolean {
  if (action || (!isEphemeral && counts.delete + counts.acl > 0)) return true;
  return changes.some(({ before }) => before !== 'denied' && before?.data === 'unknown');
}

/** @param isAtEnd whether older rows are worth more gaps */
function reachesFurther(a: ApiReach, b: ApiReach, isAtEnd: boolean): boolean {
  if (compareHex(a.to.zxid, b.to.zxid) < 0 && b.changesFrom !== null) return false;
  const order = (key: 'changesFrom' | 'from'): number =>
    a[key] && b[key] ? compareHex(a[key].zxid, b[key].zxid) : Number(!a[key]) - Number(!b[key]);
  const moreGaps = a.gaps.length - b.gaps.length;
  return (isAtEnd || moreGaps <= 0) && (order('changesFrom') || moreGaps || order('from')) < 0;
}

/** Yields the rows of one page, and those that other members have for its gaps. */
async function* rowsOf(
  history: History,
  query: RowsQuery,
  { source, page }: Start,
  asked: ReadonlySet<HistorySource>,
): AsyncGenerator<readonly (FoundRow | ApiGap)[]> {
  const complete = wholeRows(source, query);
  let lastZxid: Hex | null = null;
  const found: (FoundRow | ApiGap)[] = [];
  for (const row of page.rows) {
    if (row.kind === 'row') {
      const { firstZxid } = row.repeats ?? row;
      if (lastZxid === null || compareHex(firstZxid, lastZxid) < 0) lastZxid = firstZxid;
      const whole = await complete(row);
      found.push(whole);
      // It took a query, and the reader may need no more rows.
      if (whole.changes !== row.changes) yield found.splice(0);
      continue;
    }
    yield found.splice(0);
    // An ambiguous time could reach back beyond the gap, to rows that this source has.
    const range =
      page.isWidened && !query.since?.startsWith('0x')
        ? { ...query, since: row.after.zxid }
        : query;
    yield* fillGap(history, range, { gap: row, lastZxid }, asked);
  }
  yield found;
}

/**
 * Yields the rows of a gap from a member that has logs of that time, or else the gap.
 *
 * @param lastZxid the oldest transaction that has been yielded
 */
async function* fillGap(
  history: History,
  query: RowsQuery,
  { gap, lastZxid }: { readonly gap: ApiGap; readonly lastZxid: Hex | null },
  asked: ReadonlySet<HistorySource>,
): AsyncGenerator<readonly (FoundRow | ApiGap)[]> {
  // The cursor also names the first transactions of the runs that have been yielded.
  const cursor = query.before?.split(',').map((it) => it.split('@').at(-1)) ?? [];
  const ends = [addToHex(gap.before.zxid, 1), lastZxid, ...cursor];
  const before = ends.filter((it) => typeof it === 'string').sort(compareHex)[0]!;
  const since = isFrom(query.since, { ...gap.after, wallMs: gap.after.wallMs ?? 0 })
    ? query.since!
    : gap.after.zxid;
  let part = { ...query, since, before };
  const limit = PAGE_ROWS[2];
  for (const source of [history, ...(await history.others()).sources].filter(
    (it) => !asked.has(it),
  )) {
    let page = await unlessRefused(source.api.history({ ...part, limit }));
    const from = page?.reach.changesFrom ?? null;
    if (page === null || from === null) continue;
    if (compareHex(from.zxid, addToHex(gap.after.zxid, 1)) > 0) continue;
    if (compareHex(page.reach.to.zxid, gap.before.zxid) < 0) continue;
    for (;;) {
      yield* rowsOf(history, part, { source, page }, new Set([...asked, source]));
      if (page.next === null) return;
      part = { ...part, before: page.next };
      page = await source.api.history({ ...part, limit });
    }
  }
  yield [gap];
}

/** Returns whether a moment is not before a point. */
export function isFrom(moment: string | undefined, { zxid, wallMs }: ApiPoint): boolean {
  if (moment === undefined) return false;
  if (moment.startsWith('0x')) return compareHex(moment, zxid) >= 0;
  return wallMs !== null && (parseTime(moment) ?? 0) > wallMs;
}
