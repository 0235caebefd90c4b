/** The routes on the present tree, for a server and for `okapi console`. */
import type { TurnClock } from '../../../../../lib/clock.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { parseCall, parseQuery } from '../../../../../subtree/api/api-query.ts';
import type { ChildrenQuery, HistoryApi, NodeQuery } from '../../../../../subtree/api/api-types.ts';
import type { SearchQuery, TableQuery } from '../../../../../subtree/api/tree-types.ts';
import {
  historicalTable,
  MAX_TABLE_ROWS,
  presentTable,
} from '../../../../../subtree/browse/child-table.ts';
import { presentChildren, presentNode } from '../../../../../subtree/browse/read-present.ts';
import { search, sizes } from '../../../../../subtree/browse/search.ts';
import { SortedChildren } from '../../../../../subtree/browse/sorted-children.ts';
import { copySubtree, importFile } from '../../../../../subtree/transfer/copy-requests.ts';
import {
  downloadHistory,
  downloadName,
  downloadPresent,
  stateLines,
} from '../../../../../subtree/transfer/download.ts';
import type { TreePort } from '../../../../../subtree/tree/tree-port.ts';
import type { TreeRequest } from '../../../../../subtree/tree/tree-walk.ts';
import { applyEdits } from '../../../../../subtree/write/apply-edits.ts';
import { parseEdits } from '../../../../../subtree/write/edits.ts';
import type { ApiAnswer, ApiHandlers, ApiRequest } from '../api-handler.ts';
import { QuerySlots } from '../query-slots.ts';
import { EventRounds } from './event-rounds.ts';
import { MAX_WATCHED, treeEvents } from './tree-events.ts';

export type TreeRoutePorts = {
  /** Returns the tree as the caller of a request may read and change it. */
  readonly treeOf: (request: ApiRequest) => TreePort | Promise<TreePort>;
  /** Returns the history for `download` and `table` with `at`; absent if there is none. */
  readonly historyOf?: (request: ApiRequest) => HistoricalExport | Promise<HistoricalExport>;
  /** Returns whether the process stops, so that streams of events end. */
  readonly isStopping?: () => boolean;
  /** Returns the source of the lines for `events?ensemble=true`; absent if there is none. */
  readonly pointsOf?: (request: ApiRequest) => () => Promise<object>;
  readonly clock: TurnClock;
};

type HistoricalExport = { readonly api: Pick<HistoryApi, 'export'> };

const MAX_SIZES = 1000;

/** Returns the handlers. `node` and `children` are for requests without `at`. */
export function treeRoutes(ports: TreeRoutePorts): ApiHandlers {
  const { clock, historyOf, isStopping = () => false } = ports;
  const lists = new SortedChildren(clock);
  const rounds = new EventRounds(clock);
  const { budget } = rounds;
  // Short requests must not wait for long ones, and writes not for reads.
  const [pages, walks, writes] = [new QuerySlots(), new QuerySlots(), new QuerySlots()];
  const [tables, states] = [new QuerySlots(), new QuerySlots()];
  const openHistory = async (request: ApiRequest): Promise<HistoricalExport['api']> => {
    if (historyOf !== undefined) return (await historyOf(request)).api;
    throw new ApiError('NOT_SUPPORTED', 'there is no history', 'omit at');
  };
  const open = async (request: ApiRequest): Promise<TreeRequest> => ({
    tree: await ports.treeOf(request),
    clock,
    signal: request.signal,
  });
  const json = async (
    slots: QuerySlots,
    request: ApiRequest,
    work: (tree: TreeRequest) => Promise<object>,
  ): Promise<ApiAnswer> => ({
    kind: 'json',
    value: await slots.run(request, async () => work(await open(request))),
  });
  async function* walk<Line>(
    request: ApiRequest,
    work: (tree: TreeRequest) => AsyncIterable<Line>,
    slots = walks,
  ): AsyncGenerator<Line> {
    const release = await slots.take(request.caller.address, request.signal);
    try {
      yield* work(await open(request));
    } finally {
      release();
    }
  }
  return {
    'GET node': async (request) => {
      const { path } = parseCall('node', request.query).query as NodeQuery;
      const tree = await open(request);
      return { kind: 'json', value: await budget.count(() => presentNode(tree, path)) };
    },
    'GET children': (request) => {
      const query = parseCall('children', request.query).query as ChildrenQuery;
      return json(pages, request, (tree) =>
        budget.count(() => presentChildren(tree, lists, query)),
      );
    },
    'GET table': (request) => {
      const known = ['path', 'at', 'filter', 'sort', 'descending', 'limit'];
      const query = parseQuery('table', known, request.query, MAX_TABLE_ROWS) as TableQuery;
      const { at } = query;
      return json(tables, request, async (tree) =>
        at === undefined
          ? budget.count(() => presentTable(tree, lists, query))
          : historicalTable(tree, await openHistory(request), { ...query, at }),
      );
    },
    'GET search': (request) => {
      const known = ['path', 'name', 'text', 'any', 'limit'];
      const query = parseQuery('search', known, request.query) as SearchQuery;
      if (!query.name && !query.text && !query.any) {
        throw new ApiError(
          'BAD_REQUEST',
          'there is nothing to search for',
          'add name, text or any',
        );
      }
      return { kind: 'lines', lines: walk(request, (tree) => search(tree, query)) };
    },
    'GET sizes': (request) => {
      const query = parseQuery('sizes', ['path', 'limit'], request.query, MAX_SIZES) as NodeQuery;
      return { kind: 'lines', lines: walk(request, (tree) => sizes(tree, query)) };
    },
    'GET download': async (request) => {
      const query = parseQuery('download', ['path', 'at'], request.query) as NodeQuery;
      const { path } = query;
      const name = downloadName(path);
      if (query.at === undefined) {
        return { kind: 'file', name, lines: walk(request, (tree) => downloadPresent(tree, path)) };
      }
      return {
        kind: 'file',
        name,
        lines: downloadHistory((await openHistory(request)).export(query), path),
      };
    },
    'GET subtree': (request) => {
      const { path } = parseQuery('subtree', ['path'], request.query) as NodeQuery;
      return { kind: 'lines', lines: walk(request, (tree) => stateLines(tree, path), states) };
    },
    'GET events': async (request) => {
      const query = new URLSearchParams(request.query);
      const points = query.get('ensemble') === 'true' ? ports.pointsOf?.(request) : undefined;
      if (points !== undefined) query.delete('ensemble');
      const paths = parseWatched(query);
      const lines = treeEvents(await open(request), paths, { rounds, isStopping }, points);
      return { kind: 'events', lines };
    },
    'POST changes': (request) => {
      const edits = parseEdits(request.body);
      return json(writes, request, (tree) => applyEdits(tree, edits));
    },
    'POST copy': (request) => json(writes, request, (tree) => copySubtree(tree, request.body)),
    'POST import': (request) =>
      json(writes, request, (tree) => importFile(tree, request.body, request.file)),
  };
}

function parseWatched(query: URLSearchParams): string[] {
  if (query.size > MAX_WATCHED) {
    throw new ApiError('BAD_REQUEST', `there are over ${MAX_WATCHED} paths`, 'name fewer');
  }
  const one = (pair: [string, string]) =>
    parseQuery('events', ['path'], new URLSearchParams([pair])) as NodeQuery;
  return [...new Set([...query].map((pair) => one(pair).path))];
}
