/**
 * Entry of the console's routes in a server. In the bundle it is a file of its own, which is loaded
 * at the first request and has its own copy of each module: `instanceof` does not recognize the
 * server's objects here, except for ApiError.
 */

import { callerHistory } from '../../ops/backend/caller-history.ts';
import type { ConsoleParts } from '../../ops/backend/console-parts.ts';
import { ServerTree } from '../../ops/backend/server-tree.ts';
import type { HistoryRunner } from '../../ops/http/api/api-backend.ts';
import type { ApiHandlers, ApiRequest } from '../../ops/http/api/api-handler.ts';
import { EnsembleApi } from '../../ops/http/api/ensemble/ensemble-api.ts';
import { type HistoryOf, historyRoutes } from '../../ops/http/api/history/history-routes.ts';
import { treeRoutes } from '../../ops/http/api/tree/tree-routes.ts';
import { undoRoutes } from '../../ops/http/api/undo/undo-routes.ts';
import { ServerEnsemble, type ServerEnsembleParts } from './server-ensemble.ts';

export type ConsoleEntryParts = ConsoleParts & {
  readonly ensemble: EnsembleApi;
  readonly history: HistoryRunner;
};

/** Returns the routes about members, which work while the data is loaded, too. */
export function serverEnsembleApi(parts: ServerEnsembleParts): EnsembleApi {
  const source = new ServerEnsemble(parts);
  return new EnsembleApi(source, ({ caller }) => source.caller(caller));
}

/** Returns the handlers of the console. A server calls this once. */
export function serverConsoleRoutes(parts: ConsoleEntryParts): ApiHandlers {
  const { clients, clock } = parts;
  const treeOf = ({ caller }: ApiRequest): ServerTree => new ServerTree(parts, caller);
  const isStopping = (): boolean => clients.moves.isStopping || clients.state === 'stopped';
  const historyOf: HistoryOf = (request) => callerHistory(parts, request);
  return {
    ...parts.ensemble.handlers,
    ...treeRoutes({
      pointsOf: (request) => parts.ensemble.points(request),
      treeOf,
      historyOf,
      isStopping,
      clock,
    }),
    ...historyRoutes(historyOf, clock),
    ...undoRoutes({ historyOf, treeOf, clock }),
  };
}
