import type { ApiSession, ApiSessionSort, ApiSessions } from '../ensemble-types.ts';
import { badRequest, countIn, expectParameters } from './ensemble-query.ts';

export type SessionQuery = {
  /** In lower case. */
  readonly filter: string;
  readonly server: string | null;
  readonly sort: ApiSessionSort;
  readonly offset: number;
  readonly limit: number;
};

const ORDERS: Readonly<Record<ApiSessionSort, (a: ApiSession, b: ApiSession) => number>> = {
  rate: (a, b) => b.requestsPerSecond - a.requestsPerSecond,
  ephemerals: (a, b) => (b.ephemeralCount ?? 0) - (a.ephemeralCount ?? 0),
  watches: (a, b) => (b.watchCount ?? 0) - (a.watchCount ?? 0),
  connected: (a, b) => b.connectedAtMs - a.connectedAtMs,
  address: (a, b) => compareText(a.address ?? '', b.address ?? ''),
  session: () => 0,
};

/** @throws ApiError */
export function parseSessionQuery(query: URLSearchParams): SessionQuery {
  expectParameters(query, ['filter', 'server', 'sort', 'after', 'limit']);
  const sort = query.get('sort') ?? 'rate';
  if (!Object.hasOwn(ORDERS, sort)) {
    throw badRequest('sort is invalid', `use one of ${Object.keys(ORDERS).join(', ')}`);
  }
  return {
    filter: (query.get('filter') ?? '').trim().toLowerCase(),
    server: query.get('server') || null,
    sort: sort as ApiSessionSort,
    offset: countIn(query, 'after', { min: 0, max: 1e9 }) ?? 0,
    limit: countIn(query, 'limit', { min: 1, max: 1000 }) ?? 100,
  };
}

/** The sessions of all members at one moment. Each order is computed once. */
export class SessionList {
  readonly sessions: readonly ApiSession[];
  readonly #sorted = new Map<ApiSessionSort, readonly ApiSession[]>();

  constructor(sessions: readonly ApiSession[]) {
    this.sessions = sessions;
  }

  page({
    filter,
    server,
    sort,
    offset,
    limit,
  }: SessionQuery): Pick<ApiSessions, 'sessions' | 'next' | 'matchCount'> {
    const order = ORDERS[sort];
    const sorted =
      this.#sorted.get(sort) ??
      this.sessions.toSorted((a, b) => order(a, b) || compareText(a.session, b.session));
    this.#sorted.set(sort, sorted);
    const has = (text: string | null): boolean => text?.toLowerCase().includes(filter) === true;
    const matching = sorted.filter(
      (it) =>
        (server === null || it.server === server) &&
        (filter === '' || has(it.session) || has(it.address) || it.users?.some(has)),
    );
    const end = offset + limit;
    return {
      sessions: matching.slice(offset, end),
      next: end < matching.length ? String(end) : null,
      matchCount: matching.length,
    };
  }
}

function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}
