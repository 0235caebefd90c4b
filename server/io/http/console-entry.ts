/**
 * Entry of the console's routes in a server. In the bundle it is a file of its own, which is loaded
 * at the first request and has its own copy of each module: `instanceof` does not recognize the
 * server's objects here, except for ApiError.
 */

import type { Log } from '../../../lib/log.ts';
import type { HistoryRunner } from '../../http/api/api-backend.ts';
import type { ApiHandlers, ApiRequest } from '../../http/api/api-handler.ts';
import { EnsembleApi } from '../../http/api/ensemble/ensemble-api.ts';
import { type HistoryOf, historyRoutes } from '../../http/api/history/history-routes.ts';
import { treeRoutes } from '../../http/api/tree/tree-routes.ts';
import { undoRoutes } from '../../http/api/undo/undo-routes.ts';
import { callerHistory } from '../../management/caller-history.ts';
import type { ConsoleParts } from '../../management/console-parts.ts';
import { ServerTree } from '../../management/server-tree.ts';
import { ServerEnsemble, type ServerEnsembleParts } from './server-ensemble.ts';

export type ConsoleEntryParts = ConsoleParts & {
  readonly ensemble: EnsembleApi;
  readonly history: HistoryRunner;
  /** Limits the number of its lines. */
  readonly log: Log;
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
