/**
 * Entry of the console's routes in a server. In the bundle it is a file of its own, which is loaded
 * at the first request and has its own copy of each module: `instanceof` does not recognize the
 * server's objects here, except for ApiError.
 */

import type { Log } from '../../../lib/log.ts';
import type { PastRunner } from '../../http/api/api-backend.ts';
import type { ApiHandlers, ApiRequest } from '../../http/api/api-handler.ts';
import { EnsembleApi } from '../../http/api/ensemble/ensemble-api.ts';
import { type PastOf, pastRoutes } from '../../http/api/past/past-routes.ts';
import { treeRoutes } from '../../http/api/tree/tree-routes.ts';
import { undoRoutes } from '../../http/api/undo/undo-routes.ts';
import type { ConsoleParts } from '../../management/console-parts.ts';
import { ServerTree } from '../../management/server-tree.ts';
import { visitorPast } from '../../management/visitor-past.ts';
import { ServerEnsemble, type ServerEnsembleParts } from './server-ensemble.ts';

export type ConsoleEntryParts = ConsoleParts & {
  readonly ensemble: EnsembleApi;
  readonly past: PastRunner;
  /** Limits the number of its lines. */
  readonly log: Log;
};

/** Returns the routes about members, which work while the data is loaded, too. */
export function serverEnsembleApi(parts: ServerEnsembleParts): EnsembleApi {
  const source = new ServerEnsemble(parts);
  return new EnsembleApi(source, ({ visitor }) => source.visitor(visitor));
}

/** Returns the handlers of the console. A server calls this once. */
export function serverConsoleRoutes(parts: ConsoleEntryParts): ApiHandlers {
  const { clients, clock } = parts;
  const treeOf = ({ visitor }: ApiRequest): ServerTree => new ServerTree(parts, visitor);
  const isStopping = (): boolean => clients.moves.isStopping || clients.state === 'stopped';
  const pastOf: PastOf = (request) => visitorPast(parts, request);
  return {
    ...parts.ensemble.handlers,
    ...treeRoutes({
      pointsOf: (request) => parts.ensemble.points(request),
      treeOf,
      pastOf,
      isStopping,
      clock,
    }),
    ...pastRoutes(pastOf, clock),
    ...undoRoutes({ pastOf, treeOf, clock }),
  };
}
