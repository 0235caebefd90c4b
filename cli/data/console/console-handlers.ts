/** Joins the routes of the console with the ports of `okapi console`. */
import assert from 'node:assert/strict';
import { Chroot } from '../../../client/chroot.ts';
import type { History } from '../../../history/reader/history.ts';
import type { TurnClock } from '../../../lib/clock.ts';
import type {
  ApiAnswer,
  ApiHandler,
  ApiHandlers,
  ApiRequest,
} from '../../../server/ops/http/api/api-handler.ts';
import type {
  ApiBlame,
  ApiEnsemble,
  ApiEnsembleEvent,
  ApiHidden,
  ApiSeries,
} from '../../../server/ops/http/api/ensemble-types.ts';
import { historyRoutes } from '../../../server/ops/http/api/history/history-routes.ts';
import { treeRoutes } from '../../../server/ops/http/api/tree/tree-routes.ts';
import { undoRoutes } from '../../../server/ops/http/api/undo/undo-routes.ts';
import { type HistoryCall, parseCall, parseQuery } from '../../../subtree/api/api-query.ts';
import type { HistoryApi, NodeQuery } from '../../../subtree/api/api-types.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import { commandRemedy } from './api-failure.ts';
import type { ServerConsole } from './server-console.ts';

export type ConsoleHandlerPorts = {
  readonly treeOf: () => TreePort;
  readonly historyOf: () => Promise<History>;
  /** The routes about members and clients, as the command answers them by asking each member. */
  readonly ensemble: ApiHandlers;
  /** Answers those routes instead, if it can. */
  readonly serverConsole: Pick<ServerConsole, 'ask'>;
  /** Empty if there is none. */
  readonly chroot: string;
  readonly clock: TurnClock;
};

/** Length of the series in the first point of a stream. */
const FIRST_POINT_MS = 5000;

export function consoleHandlers(ports: ConsoleHandlerPorts): ApiHandlers {
  const { treeOf, historyOf, clock } = ports;
  const ensemble: ApiHandlers = Object.fromEntries(
    Object.entries(ports.ensemble).map(([key, own]) => [key, forwarding(key, own, ports)]),
  );
  const pointsOf = (request: ApiRequest) => points(ensemble, request);
  const tree = treeRoutes({ treeOf, historyOf, pointsOf, clock });
  const history =
    (route: HistoryCall['route']): ApiHandler =>
    async ({ query }) => {
      const call = parseCall(route, query);
      return answerOf(call, (await historyOf()).api);
    };
  const atAnyMoment =
    (route: 'node' | 'children' | 'export'): ApiHandler =>
    (request) =>
      ((request.query.has('at') ? undefined : tree[`GET ${route}`]) ?? history(route))(request);
  return {
    ...tree,
    'GET node': atAnyMoment('node'),
    'GET children': atAnyMoment('children'),
    'GET export': atAnyMoment('export'),
    'GET history': history('history'),
    'GET changes': history('changes'),
    'GET authors': history('authors'),
    ...historyRoutes(historyOf, clock),
    ...undoRoutes({ historyOf, treeOf, clock }),
    ...ensemble,
  };
}

async function answerOf({ route, query }: HistoryCall, api: HistoryApi): Promise<ApiAnswer> {
  switch (route) {
    case 'history':
      return { kind: 'json', value: await api.history(query) };
    case 'activity':
      return { kind: 'json', value: await api.activity(query) };
    case 'node':
      return { kind: 'json', value: await api.node(query) };
    case 'children':
      return { kind: 'json', value: await api.children(query) };
    case 'authors':
      return { kind: 'json', value: await api.authors(query) };
    case 'changes':
      return { kind: 'lines', lines: api.changes(query) };
    case 'export':
      return { kind: 'lines', lines: api.export(query) };
  }
}

/** Returns a handler that asks a server's console, and calls `own` if there is none. */
function forwarding(key: string, own: ApiHandler, ports: ConsoleHandlerPorts): ApiHandler {
  const chroot = new Chroot(ports.chroot);
  const hasPaths = key === 'GET blame';
  return async (request) => {
    const query = new URLSearchParams(request.query);
    if (hasPaths && ports.chroot !== '')
      query.set('path', chroot.toServer((parseQuery('blame', ['path'], query) as NodeQuery).path));
    const reply = await ports.serverConsole.ask(key, query, request.body);
    if (reply === null) return own(request);
    const { hidden } = reply as { readonly hidden?: ApiHidden | null };
    const value = {
      ...(hasPaths ? withoutChroot(reply as ApiBlame, chroot) : reply),
      ...(hidden && { hidden: { ...hidden, remedy: commandRemedy(hidden.remedy) } }),
    };
    return { kind: 'json', value };
  };
}

/** Returns a function that gives the next point of one stream of events. */
function points(handlers: ApiHandlers, request: ApiRequest): () => Promise<ApiEnsembleEvent> {
  const get = async <T>(name: string, query: Record<string, string>): Promise<T> => {
    const answer = await handlers[`GET ${name}`]!({
      ...request,
      query: new URLSearchParams(query),
    });
    assert(answer.kind === 'json', 'the routes about members reply with JSON');
    return answer.value as T;
  };
  let sinceMs: number | undefined;
  return async () => {
    const ensemble = await get<ApiEnsemble>('ensemble', {});
    sinceMs ??= ensemble.wallMs - FIRST_POINT_MS;
    const series = await get<ApiSeries>('series', { since: String(Math.floor(sinceMs)) });
    sinceMs = series.wallMs.at(-1) ?? sinceMs;
    return { kind: 'ensemble', ensemble, series };
  };
}

function withoutChroot(blame: ApiBlame, chroot: Chroot): ApiBlame {
  const owners = blame.owners.map((it) => ({ ...it, path: chroot.toClient(it.path) }));
  return { ...blame, path: chroot.toClient(blame.path), owners };
}
