/** The routes of the history screen. */
import type { MonotonicClock } from '../../../../lib/clock.ts';
import { ApiError } from '../../../../znodes/api/api-error.ts';
import { parseCall } from '../../../../znodes/api/api-query.ts';
import type { ActivityQuery, HistoryQuery } from '../../../../znodes/api/api-types.ts';
import type { ApiRows } from '../../../../znodes/api/undo-types.ts';
import { AuthorFinder } from '../../../../znodes/past/author-finder.ts';
import { readPage } from '../../../../znodes/past/history-rows.ts';
import type { Past } from '../../../../znodes/past/past.ts';
import type { ApiHandlers, ApiRequest } from '../api-handler.ts';
import { WorkBudget } from '../work-budget.ts';

/** Returns the past as the visitor of a request may read it. Throws ApiError if there is none. */
export type PastOf = (request: ApiRequest) => Past | Promise<Past>;

const DEFAULT_ROWS = 50;
const MAX_ROWS = 200;
/** For the queries with which pages keep their rows up to date. */
const LIVE_LIMITS = { share: 0.01, burstMs: 250, maxPauseMs: 120_000 } as const;

export function pastRoutes(pastOf: PastOf, clock: MonotonicClock): ApiHandlers {
  const budget = new WorkBudget(LIVE_LIMITS, clock);
  return {
    'GET rows': async (request) => {
      const params = new URLSearchParams(request.query);
      const isLive = params.get('live') === 'true';
      if (isLive) params.delete('live');
      const query = parseCall('history', params).query as HistoryQuery;
      const past = await pastOf(request);
      const rows = await (isLive
        ? budget.count(() => readRows(past, query))
        : readRows(past, query));
      return {
        kind: 'json',
        value: { ...rows, pauseMs: isLive ? budget.pauseMs : 0 } satisfies ApiRows,
      };
    },
    'GET activity': async (request) => {
      const query = parseCall('activity', request.query).query as ActivityQuery;
      return { kind: 'json', value: await (await pastOf(request)).api.activity(query) };
    },
  };
}

async function readRows(past: Past, query: HistoryQuery): Promise<Omit<ApiRows, 'pauseMs'>> {
  const { limit = DEFAULT_ROWS } = query;
  if (limit > MAX_ROWS) {
    throw new ApiError('BAD_REQUEST', `limit=${limit} is out of range`, `use 1 to ${MAX_ROWS}`);
  }
  const { rows, next, reach, folded = 0 } = await readPage(past, { ...query, limit });
  const finder = new AuthorFinder(past);
  const authors = await finder.find(rows.filter((row) => row.kind === 'row'));
  const authored = rows.map((row) => {
    if (row.kind === 'gap') return row;
    const { source: _, ...fields } = row;
    return { ...fields, author: authors.get(row) ?? null };
  });
  const { remedy: authorsRemedy, unasked } = finder;
  return { rows: authored, next, reach, folded, authorsRemedy, unasked };
}
