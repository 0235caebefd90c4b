/** The routes `search` and `sizes`, which walk a subtree for a limited time. */

import { isGzip, openGzip } from '../../lib/gzip-value.ts';
import { toApiStat } from '../api/api-json.ts';
import type * as Api from '../api/tree-types.ts';

import { Pace } from '../tree/pace.ts';

import { hasOwner } from '../tree/present-nodes.ts';
import { foldCase, nameContains } from '../tree/sort-names.ts';
import type { ReadParts, Walked } from '../tree/tree-port.ts';
import { prefixOf, type TreeRequest, walkTree } from '../tree/tree-walk.ts';

/** Time after which a walk ends with what it has found. */
export const WALK_LIMIT_MS = 60_000;
const PROGRESS_MS = 250;
const DEFAULT_MATCHES = 200;
const DEFAULT_SIZES = 20;
/** Characters of an excerpt before and after the match. */
const CONTEXT = 60;
/** A value is opened and searched in one step, for which clients wait. */
export const MAX_SEARCHED_BYTES: number = 4 << 20;

export async function* search(
  request: TreeRequest,
  query: Api.SearchQuery,
): AsyncGenerator<Api.ApiSearchLine> {
  const { path, limit = DEFAULT_MATCHES } = query;
  const [name, text, any] = [query.name, query.text, query.any].map((it) => it && foldCase(it));
  const timedWalk = new TimedWalk(request);
  const pace = new Pace(request.clock, request.signal);
  let [count, unopened] = [0, 0];
  for await (const step of timedWalk.walk(path, text || any ? 'data' : 'stat')) {
    if ('kind' in step) {
      yield step;
      continue;
    }
    for (const { path, entry } of step) {
      if (name && !hasName(path, name)) continue;
      let bytes = entry === 'denied' ? null : entry.data;
      if (bytes !== null && isGzip(bytes)) {
        await pace.step();
        bytes = openGzip(bytes, MAX_SEARCHED_BYTES);
        if (bytes === null) unopened += 1;
      }
      const data = bytes?.toString() ?? '';
      const wanted = text || any;
      const excerpt = wanted ? excerptOf(data, wanted) : null;
      if (text && excerpt === null) continue;
      if (any && !hasName(path, any) && (text ? excerptOf(data, any) : excerpt) === null) continue;
      if (count++ === limit) {
        yield { kind: 'done', ...timedWalk.counts, unopened, endedBy: 'limit' };
        return;
      }
      yield {
        kind: 'match',
        path,
        stat: entry === 'denied' ? null : toApiStat(entry.stat),
        excerpt,
      };
    }
  }
  yield { kind: 'done', ...timedWalk.counts, unopened, endedBy: timedWalk.endedBy };
}

export async function* sizes(
  request: TreeRequest,
  { path: top, limit = DEFAULT_SIZES }: { readonly path: string; readonly limit?: number },
): AsyncGenerator<Api.ApiSizesLine> {
  const byBytes = new Largest<Api.ApiSize>(limit);
  const byCount = new Largest<Api.ApiSize>(limit);
  const largest = new Largest<Api.ApiSizes['largest'][number]>(limit);
  const widest = new Largest<Api.ApiSizes['widest'][number]>(limit);
  const total = { path: top, count: 0, bytes: 0 };
  let ephemeral = 0;
  const nameAt = prefixOf(top).length;
  let child = { ...total };
  const endChild = (): void => {
    if (child.path === top) return;
    byBytes.add(child.bytes, child);
    byCount.add(child.count, child);
  };
  const timedWalk = new TimedWalk(request);
  for await (const step of timedWalk.walk(top, 'stat')) {
    if ('kind' in step) {
      yield step;
      continue;
    }
    for (const { path, entry } of step) {
      if (entry === 'denied') continue;
      if (path !== top && !path.includes('/', nameAt)) {
        endChild();
        child = { path, count: 0, bytes: 0 };
      }
      const { dataLength: bytes, numChildren: children } = entry.stat;
      for (const size of [total, child]) {
        size.count += 1;
        size.bytes += bytes;
      }
      if (hasOwner(entry.stat)) ephemeral += 1;
      if (bytes > 0) largest.add(bytes, { path, bytes });
      if (children > 0) widest.add(children, { path, children });
    }
  }
  endChild();
  yield {
    kind: 'sizes',
    ...timedWalk.counts,
    endedBy: timedWalk.endedBy,
    total,
    ephemeral,
    byBytes: byBytes.items,
    byCount: byCount.items,
    largest: largest.items,
    widest: widest.items,
  };
}

/** A walk that counts, reports its progress, and ends in time. */
class TimedWalk {
  readonly #request: TreeRequest;
  readonly counts = { visited: 0, denied: 0 };
  endedBy: Api.ApiWalkEnd = 'end';

  constructor(request: TreeRequest) {
    this.#request = request;
  }

  async *walk(path: string, parts: ReadParts): AsyncGenerator<readonly Walked[] | Api.ApiProgress> {
    const { tree, clock } = this.#request;
    await tree.sync();
    const startMs = clock.monotonicMs();
    let reportedMs = startMs;
    for await (const batch of walkTree(this.#request, { path, parts })) {
      const nowMs = clock.monotonicMs();
      if (nowMs - startMs > WALK_LIMIT_MS) {
        this.endedBy = 'time';
        return;
      }
      this.counts.visited += batch.length;
      for (const { entry } of batch) if (entry === 'denied') this.counts.denied += 1;
      yield batch;
      if (nowMs - reportedMs < PROGRESS_MS) continue;
      reportedMs = nowMs;
      yield { kind: 'progress', ...this.counts };
    }
  }
}

/** The items with the highest weights; among equal ones, the first. */
class Largest<Item> {
  readonly #limit: number;
  readonly #weights: number[] = [];
  readonly items: Item[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  add(weight: number, item: Item): void {
    const weights = this.#weights;
    let at = weights.length;
    while (at > 0 && weights[at - 1]! < weight) at--;
    if (at >= this.#limit) return;
    weights.splice(at, 0, weight);
    this.items.splice(at, 0, item);
    weights.length = this.items.length = Math.min(weights.length, this.#limit);
  }
}

function hasName(path: string, text: string): boolean {
  return nameContains(text.includes('/') ? path : path.slice(path.lastIndexOf('/') + 1), text);
}

function excerptOf(data: string, text: string): Api.ApiMatch['excerpt'] {
  const start = foldCase(data).indexOf(text);
  if (start < 0) return null;
  const end = start + text.length;
  let line = 1;
  for (let at = 0; at < start; at++) if (data.charCodeAt(at) === 0x0a) line++;
  const before = data.slice(Math.max(0, start - CONTEXT), start);
  return {
    line,
    // A cut must not leave half of a surrogate pair.
    before: before.slice(before.lastIndexOf('\n') + 1).replace(/^[\udc00-\udfff]/, ''),
    match: data.slice(start, end),
    after: data.slice(end, end + CONTEXT).replace(/[\r\n].*|[\ud800-\udbff]$/s, ''),
  };
}
