/** The routes of the history screen. */

import { AuthorFinder, isAuthor } from '../../../../../history/reader/author-finder.ts';
import type { History } from '../../../../../history/reader/history.ts';
import { readPage } from '../../../../../history/reader/history-rows.ts';
import { cutPage } from '../../../../../history/reader/page-filter.ts';
import type { MonotonicClock } from '../../../../../lib/clock.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { parseCall } from '../../../../../subtree/api/api-query.ts';
import type { ActivityQuery, HistoryQuery } from '../../../../../subtree/api/api-types.ts';
import type { ApiRows } from '../../../../../subtree/api/undo-types.ts';
import type { ApiHandlers, ApiRequest } from '../api-handler.ts';
import { WorkBudget } from '../work-budget.ts';

/** Returns the history as the caller of a request may read it. Throws ApiError if there is none. */
export type HistoryOf = (request: ApiRequest) => History | Promise<History>;

const DEFAULT_ROWS = 50;
const MAX_ROWS = 200;
/** Rows among which one request looks for those of an author. */
const SEARCHED_ROWS = 1000;
/** For the queries with which pages keep their rows up to date. */
const LIVE_LIMITS = { share: 0.01, burstMs: 250, maxPauseMs: 120_000 } as const;

export function historyRoutes(historyOf: HistoryOf, clock: MonotonicClock): ApiHandlers {
  const budget = new WorkBudget(LIVE_LIMITS, clock);
  return {
    'GET rows': async (request) => {
      const params = new URLSearchParams(request.query);
      const isLive = params.get('live') === 'true';
      if (isLive) params.delete('live');
      const author = params.getAll('author').length === 1 ? params.get('author') : null;
      if (author !== null) params.delete('author');
      const query = parseCall('history', params).query as HistoryQuery;
      const history = await historyOf(request);
      const rows = await (isLive
        ? budget.count(() => readRows(history, query, author))
        : readRows(history, query, author));
      return {
        kind: 'json',
        value: { ...rows, pauseMs: isLive ? budget.pauseMs : 0 } satisfies ApiRows,
      };
    },
    'GET activity': async (request) => {
      const query = parseCall('activity', request.query).query as ActivityQuery;
      return { kind: 'json', value: await (await historyOf(request)).api.activity(query) };
    },
  };
}

async function readRows(
  history: History,
  query: HistoryQuery,
  author: string | null,
): Promise<Omit<ApiRows, 'pauseMs'>> {
  const { limit = DEFAULT_ROWS } = query;
  if (limit > MAX_ROWS) {
    throw new ApiError('BAD_REQUEST', `limit=${limit} is out of range`, `use 1 to ${MAX_ROWS}`);
  }
  const finder = new AuthorFinder(history);
  if (author !== null) await finder.checkMayFilter();
  const page = await readPage(history, {
    ...query,
    limit: author === null ? limit : SEARCHED_ROWS,
  });
  const { rows, next, reach, folded = 0, unread } = page;
  const authors = await finder.find(rows.filter((row) => row.kind === 'row'));
  const authored = rows.map((row) => {
    if (row.kind === 'gap') return row;
    const { source: _, ...fields } = row;
    return { ...fields, author: authors.get(row) ?? null };
  });
  const { remedy: authorsRemedy, unasked } = finder;
  const all = { rows: authored, next, reach, folded, authorsRemedy, unasked, unread, anonymous: 0 };
  if (author === null) return all;
  const own = authored.filter(
    (it) => it.kind === 'gap' || (it.author && isAuthor(it.author, author)),
  );
  const cut = cutPage(own, limit);
  const passed = cut === null ? authored : authored.slice(0, authored.indexOf(cut.rows.at(-1)!));
  const unknown = passed.filter((it) => it.kind === 'row' && !it.author && it.session !== '0x0');
  return { ...all, rows: own, ...cut, anonymous: unknown.length };
}
