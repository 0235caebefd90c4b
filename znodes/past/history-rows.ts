/** Reads the rows of a history: page by page, from other members for gaps, whole deletes. */
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { parseTime } from '../api/api-query.ts';
import type {
  ApiGap,
  ApiHistory,
  ApiReach,
  ApiRow,
  ApiTxn,
  Hex,
  HistoryQuery,
} from '../api/api-types.ts';
import {
  addToHex,
  askAnyMember,
  compareHex,
  isApiError,
  type Past,
  type PastSource,
  unlessRefused,
} from './past.ts';

/** A row, with the source and the query that have its changes. */
export type FoundRow = ApiRow & {
  readonly source: PastSource;
  readonly scope: { readonly path: string; readonly recursive: boolean };
};

export type RowsQuery = Omit<HistoryQuery, 'limit'>;

export type History = {
  /** How far the source of the first rows reaches. */
  readonly reach: ApiReach;
  /** Newest first. A gap remains only if no member has its transactions. */
  readonly pages: AsyncGenerator<readonly (FoundRow | ApiGap)[]>;
};

/** The first page is one row, which is printed before older logs are read. */
const PAGE_ROWS = [1, 10, 100, 1000] as const;

/** Starts to read a history. @throws ApiError, or what the first source throws */
export async function openHistory(past: Past, { kinds, ...query }: RowsQuery): Promise<History> {
  const start = await findStart(past, { ...query, limit: PAGE_ROWS[0] });
  async function* pages(): History['pages'] {
    for await (const page of pagesOf(past, query, start, new Set([start.source]))) {
      yield page.filter((it) => it.kind === 'gap' || (kinds?.some((op) => it.counts[op]) ?? true));
    }
  }
  return { reach: start.page.reach, pages: pages() };
}

export type RowsPage = Pick<ApiHistory, 'next' | 'reach' | 'folded'> & {
  readonly rows: readonly (FoundRow | ApiGap)[];
};

/** Reads one page of a history. */
export async function readPage(
  past: Past,
  query: HistoryQuery & { readonly limit: number },
): Promise<RowsPage> {
  // A query for what is new has no reason to look for older logs.
  const { source, page } =
    query.since?.startsWith('0x') === true
      ? await askFirst(past, query)
      : await findStart(past, query);
  const only = { source, page: { ...page, next: null } };
  const rows: (FoundRow | ApiGap)[] = [];
  let count = 0;
  for await (const found of pagesOf(past, query, only, new Set([source]))) {
    for (const row of found) {
      rows.push(row);
      // Only the rows that fill a gap can exceed the limit.
      if (row.kind === 'gap' || ++count <= query.limit) continue;
      return { ...page, rows, next: `${row.lastZxid},${row.session}@${row.firstZxid}` };
    }
  }
  return { ...page, rows };
}

function askFirst(past: Past, query: HistoryQuery): Promise<Start> {
  return askAnyMember(past, async (source) => ({ source, page: await source.api.history(query) }));
}

async function findStart(past: Past, query: HistoryQuery): Promise<Start> {
  const start = await askFirst(past, query);
  const { rows, next, reach } = start.page;
  if (rows.length > 0 || next !== null || reach.from?.zxid === '0x0') return start;
  // A new member has no logs of the time before it joined.
  for (const source of (await past.others()).sources) {
    const page = await unlessRefused(source.api.history(query));
    if (page?.rows.some(({ kind }) => kind === 'row') === true) return { source, page };
  }
  return start;
}

type Start = { readonly source: PastSource; readonly page: ApiHistory };

async function* pagesOf(
  past: Past,
  query: RowsQuery,
  { source, page: first }: Start,
  asked: ReadonlySet<PastSource>,
): AsyncGenerator<readonly (FoundRow | ApiGap)[]> {
  const scope = { path: query.path, recursive: query.recursive === true };
  const deletes = new WholeDeletes(source, query.path);
  let lastZxid: Hex | null = null;
  for (let page = first, number = 1; ; number++) {
    let found: (FoundRow | ApiGap)[] = [];
    for (const row of page.rows) {
      if (row.kind === 'row') {
        lastZxid = row.firstZxid;
        found.push((await deletes.around(row, scope.recursive)) ?? { ...row, source, scope });
        continue;
      }
      yield found;
      found = [];
      yield* fillGap(past, query, { gap: row, lastZxid }, asked);
    }
    yield found;
    if (page.next === null) return;
    const limit = PAGE_ROWS[Math.min(number, PAGE_ROWS.length - 1)]!;
    page = await source.api.history({ ...query, before: page.next, limit });
  }
}

/**
 * Yields the rows of a gap from a member that has logs of that time, or else the gap.
 *
 * @param lastZxid the oldest transaction that has been yielded
 */
async function* fillGap(
  past: Past,
  query: RowsQuery,
  { gap, lastZxid }: { readonly gap: ApiGap; readonly lastZxid: Hex | null },
  asked: ReadonlySet<PastSource>,
): AsyncGenerator<readonly (FoundRow | ApiGap)[]> {
  const ends = [addToHex(gap.before.zxid, 1), lastZxid, query.before?.split(',')[0]];
  const before = ends.filter((it) => typeof it === 'string').sort(compareHex)[0]!;
  const since = isWithin(query.since, gap) ? query.since! : gap.after.zxid;
  const part = { ...query, since, before };
  for (const source of (await past.others()).sources.filter((it) => !asked.has(it))) {
    const page = await unlessRefused(source.api.history({ ...part, limit: PAGE_ROWS[0] }));
    const from = page?.reach.changesFrom ?? null;
    if (page === null || from === null) continue;
    if (compareHex(from.zxid, addToHex(gap.after.zxid, 1)) > 0) continue;
    if (compareHex(page.reach.to.zxid, gap.before.zxid) < 0) continue;
    return yield* pagesOf(past, part, { source, page }, new Set([...asked, source]));
  }
  yield [gap];
}

function isWithin(moment: string | undefined, { after }: ApiGap): boolean {
  if (moment === undefined) return false;
  if (moment.startsWith('0x')) return compareHex(moment, after.zxid) > 0;
  return after.wallMs === null || (parseTime(moment) ?? 0) > after.wallMs;
}

/** Finds the recursive delete to which the delete of a znode belongs. Rows come newest first. */
class WholeDeletes {
  readonly #source: PastSource;
  readonly #path: string;
  /** The deletes of each ancestor since `from`, oldest last: each log is read once for it. */
  readonly #ancestors = new Map<string, { from: Hex | null; deletes: ApiTxn[] }>();

  constructor(source: PastSource, path: string) {
    this.#source = source;
    this.#path = path;
  }

  /** Returns the row of the whole delete; null if `row` is no part of one, or is all of it. */
  async around(row: ApiRow, isRecursive: boolean): Promise<FoundRow | null> {
    const [last] = row.changes;
    if (last?.op !== 'delete' || last.path !== this.#path) return null;
    if (row.cause !== 'client' || row.isEphemeral) return null;
    const tops = [{ path: this.#path, zxid: row.lastZxid }];
    for (let path = parentPath(this.#path); path !== ROOT_PATH; path = parentPath(path)) {
      const next = await this.#nextDelete(path, row.lastZxid);
      if (next?.session !== row.session) break;
      tops.push({ path, zxid: next.zxid });
    }
    // After a pause, the delete of an ancestor is another row.
    for (const { path, zxid } of tops.slice(isRecursive ? 1 : 0).reverse()) {
      const scope = { path, recursive: true };
      const query = { ...scope, before: addToHex(zxid, 1), limit: 1 };
      const whole = (await unlessDenied(this.#source.api.history(query)))?.rows[0];
      if (whole?.kind !== 'row' || whole.session !== row.session) continue;
      if (compareHex(whole.firstZxid, row.firstZxid) > 0) continue;
      return { ...whole, source: this.#source, scope };
    }
    return null;
  }

  /** Returns the first delete of `path` at or after `zxid`. */
  async #nextDelete(path: string, zxid: Hex): Promise<ApiTxn | undefined> {
    const known = this.#ancestors.get(path) ?? { from: null, deletes: [] };
    this.#ancestors.set(path, known);
    const end = known.from === null ? {} : { lastZxid: addToHex(known.from, -1) };
    const read = async (): Promise<void> => {
      for await (const it of this.#source.api.changes({ path, firstZxid: zxid, ...end })) {
        if (it.kind !== 'change' || it.op !== 'delete') continue;
        known.deletes.push({ session: it.session, zxid: it.zxid });
      }
    };
    await unlessDenied(read());
    known.from = zxid;
    return known.deletes.at(-1);
  }
}

async function unlessDenied<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (isApiError(error, 'NO_AUTH')) return null;
    throw error;
  }
}
