import type { History, OtherMembers } from '../../../history/reader/history.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { HistoryRunner } from '../http/api/api-backend.ts';
import type { ApiRequest } from '../http/api/api-handler.ts';
import type { EnsembleApi } from '../http/api/ensemble/ensemble-api.ts';
import { authorSources } from '../http/api/history/other-members.ts';
import { checkHasHistory, runHistoryQuery } from '../http/api/history/run-history-query.ts';
import { runnerApi } from '../http/api/history/runner-api.ts';
import type { ConsoleParts } from './console-parts.ts';
import { ServerHistory } from './server-history.ts';

/** Returns the history of a server as the caller of a request may read it. */
export function callerHistory(
  parts: ConsoleParts & { readonly history: HistoryRunner; readonly ensemble: EnsembleApi },
  request: ApiRequest,
): History {
  checkHasHistory(parts.config);
  const ports = { backend: new ServerHistory(parts), runner: parts.history };
  const api = runnerApi((call) => {
    if (call.route === 'authors' && !request.caller.isAdmin) {
      const remedy = 'log in as an administrator';
      throw new ApiError('NOT_ADMINISTRATOR', 'authors need an administrator', remedy);
    }
    return runHistoryQuery(call, request, ports);
  });
  let others: Promise<OtherMembers> | undefined;
  const findOthers = (): Promise<OtherMembers> => {
    // Only for an administrator does the server look for them.
    if (!request.caller.isAdmin && parts.config.ensemble !== null) {
      return Promise.resolve({ sources: [], unreachable: ['the other members'] });
    }
    others ??= parts.ensemble.others(request).then(authorSources);
    return others;
  };
  return { name: 'this server', api, isFiles: false, others: findOthers };
}
