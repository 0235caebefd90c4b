/** The route `table`. It compares all children in slices, and keeps only the first rows. */

import { countWhile } from '../../lib/count-while.ts';
import { isGzip, openGzipHead } from '../../lib/gzip-value.ts';
import { readableName } from '../../lib/text/readable-name.ts';
import { TextMap } from '../../lib/text-map.ts';
import { fromApiData, toApiStat } from '../api/api-json.ts';
import type { ApiStat, HistoryApi } from '../api/api-types.ts';
import type { ApiTable, ApiTableRow, TableQuery } from '../api/tree-types.ts';
import { Pace } from '../tree/pace.ts';
import { foldCase, nameContains } from '../tree/sort-names.ts';
import { prefixOf, readAll, readOne, type TreeRequest, unreadError } from '../tree/tree-walk.ts';
import type { SortedChildren } from './sorted-children.ts';

export const MAX_TABLE_ROWS = 1000;
/** Time after which the table has the first of those children that were compared. */
export const TABLE_LIMIT_MS = 15_000;
const DEFAULT_ROWS = 50;
const STEP_NAMES = 256;
/** ZooKeeper reads a value only as a whole. */
const MAX_PREVIEWED_BYTES = 64 << 10;
const PREVIEW_BYTES = 400;
/** Longer names are ordered by their code units from here on. */
const KEY_CHARACTERS = 1024;
const FIELDS = { size: 'dataLength', time: 'mtimeMs', children: 'numChildren' } as const;

export async function presentTable(
  request: TreeRequest,
  lists: SortedChildren,
  query: TableQuery,
): Promise<ApiTable> {
  const { tree, clock, signal } = request;
  const { path, filter = '', sort = 'name' } = query;
  await tree.sync();
  const { stat } = await readOne(tree, path, 'stat');
  const list = await lists.of(tree, { path, stat, filter });
  if (typeof list === 'string') throw unreadError(path, list);
  const pace = new Pace(clock, signal);
  const endMs = clock.monotonicMs() + TABLE_LIMIT_MS;
  const first = new FirstRows(query);
  const read = async (names: readonly string[], parts: 'stat' | 'data'): Promise<ApiTableRow[]> => {
    const paths = names.map((name) => prefixOf(path) + name);
    const rows: ApiTableRow[] = [];
    for (const [at, entry] of (await readAll(request, paths, parts)).entries()) {
      const name = names[at]!;
      if (entry === 'denied') rows.push(bareRow(name));
      if (typeof entry === 'string') continue;
      if (entry.data !== null) await pace.step();
      rows.push({ name, stat: toApiStat(entry.stat), preview: previewOf(entry.data) });
    }
    return rows;
  };
  let at = 0;
  for (; at < list.names.length && clock.monotonicMs() <= endMs; at += STEP_NAMES) {
    const names = list.names.slice(at, at + STEP_NAMES);
    for (const row of sort === 'name' ? names.map(bareRow) : await read(names, 'stat'))
      first.add(row);
    await pace.step();
  }
  const rows =
    sort === 'name'
      ? await read(
          first.rows.map(({ name }) => name),
          'stat',
        )
      : first.rows;
  const previewed = rows.filter((it) => hasPreview(it.stat)).map(({ name }) => name);
  const previews = new TextMap<ApiTableRow['preview']>();
  while (previewed.length > 0) {
    for (const it of await read(previewed.splice(0, DEFAULT_ROWS), 'data'))
      previews.set(it.name, it.preview);
  }
  return {
    rows: rows.map((row) => ({ ...row, preview: previews.get(row.name) ?? null })),
    total: first.count,
    endedBy: at < list.names.length ? 'time' : 'end',
  };
}

export async function historicalTable(
  { clock, signal }: Pick<TreeRequest, 'clock' | 'signal'>,
  history: Pick<HistoryApi, 'export'>,
  query: TableQuery & { readonly at: string },
): Promise<ApiTable> {
  const { path, at } = query;
  const filter = foldCase(query.filter ?? '');
  const pace = new Pace(clock, signal);
  const first = new FirstRows(query);
  let endMs: number | undefined;
  for await (const line of history.export({ path, at, depth: 1 })) {
    // The time in which the logs are replayed does not count.
    endMs ??= clock.monotonicMs() + TABLE_LIMIT_MS;
    if (clock.monotonicMs() > endMs)
      return { rows: first.rows, total: first.count, endedBy: 'time' };
    await pace.step();
    if (line.kind === 'start' || line.path === path) continue;
    const name = line.path.slice(prefixOf(path).length);
    if (!nameContains(name, filter)) continue;
    if (line.kind === 'denied') first.add(bareRow(name));
    else {
      const preview = hasPreview(line.stat) ? previewOf(fromApiData(line.data)) : null;
      first.add({ name, stat: line.stat, preview });
    }
  }
  return { rows: first.rows, total: first.count, endedBy: 'end' };
}

type Ranked = { readonly row: ApiTableRow; readonly weight: number; readonly key: string };

/** The first of the rows that it is given. By a field of Stat, rows without one come last. */
class FirstRows {
  readonly #query: TableQuery;
  readonly #sign: number;
  readonly #ranked: Ranked[] = [];
  count = 0;

  constructor(query: TableQuery) {
    this.#query = query;
    this.#sign = query.descending === true ? -1 : 1;
  }

  get rows(): ApiTableRow[] {
    return this.#ranked.map(({ row }) => row);
  }

  add(row: ApiTableRow): void {
    const { sort = 'name', limit = DEFAULT_ROWS } = this.#query;
    const ranked = this.#ranked;
    const weight = sort === 'name' ? 0 : (row.stat?.[FIELDS[sort]] ?? this.#sign * Infinity);
    const added = { row, weight, key: keyOf(row.name) };
    const from = countWhile(ranked.length, (at) => this.#sign * compare(ranked[at]!, added) < 0);
    if (from < limit) ranked.splice(from, 0, added);
    if (ranked.length > limit) ranked.pop();
    this.count += 1;
  }
}

function compare(a: Ranked, b: Ranked): number {
  if (a.weight !== b.weight) return a.weight - b.weight;
  return (a.key === b.key ? a.row.name < b.row.name : a.key < b.key) ? -1 : 1;
}

/** Each number follows its length, so that `<` orders numbers of any size by their value. */
function keyOf(name: string): string {
  return foldCase(readableName(name).slice(0, KEY_CHARACTERS)).replace(
    /0*(\d+)/g,
    (_, digits: string) => `0${String.fromCharCode(digits.length)}${digits}`,
  );
}

function bareRow(name: string): ApiTableRow {
  return { name, stat: null, preview: null };
}

function hasPreview(stat: ApiStat | null): boolean {
  return stat !== null && stat.dataLength > 0 && stat.dataLength <= MAX_PREVIEWED_BYTES;
}

function previewOf(data: Buffer | null): ApiTableRow['preview'] {
  if (data === null) return null;
  const content = (isGzip(data) && openGzipHead(data)) || data;
  const head = content.toString('utf8', 0, PREVIEW_BYTES).replace(/\s+/g, ' ').trim();
  // The cut can be within a character.
  const text = content.length > PREVIEW_BYTES ? head.replace(/\ufffd?$/, '…') : head;
  const isBinary = (text.match(/[\p{Cc}\ufffd]/gu)?.length ?? 0) * 5 > text.length;
  return { text: isBinary ? null : text, isGzip: isGzip(data) };
}
