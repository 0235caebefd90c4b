import { ApiError } from '../../znodes/api/api-error.ts';
import type { OtherMembers, Past } from '../../znodes/past/past.ts';
import type { PastRunner } from '../http/api/api-backend.ts';
import type { ApiRequest } from '../http/api/api-handler.ts';
import type { EnsembleApi } from '../http/api/ensemble/ensemble-api.ts';
import { authorSources } from '../http/api/past/other-members.ts';
import { checkHasHistory, runPast } from '../http/api/past/run-past.ts';
import { runnerApi } from '../http/api/past/runner-api.ts';
import type { ConsoleParts } from './console-parts.ts';
import { ServerPast } from './server-past.ts';

/** Returns the past of a server as the visitor of a request may read it. */
export function visitorPast(
  parts: ConsoleParts & { readonly past: PastRunner; readonly ensemble: EnsembleApi },
  request: ApiRequest,
): Past {
  checkHasHistory(parts.config);
  const ports = { backend: new ServerPast(parts), runner: parts.past };
  const api = runnerApi((call) => {
    if (call.route === 'authors' && !request.visitor.isAdmin) {
      const remedy = 'log in as an administrator';
      throw new ApiError('NOT_ADMINISTRATOR', 'authors need an administrator', remedy);
    }
    return runPast(call, request, ports);
  });
  let others: Promise<OtherMembers> | undefined;
  const findOthers = (): Promise<OtherMembers> => {
    // Only for an administrator does the server look for them.
    if (!request.visitor.isAdmin && parts.config.ensemble !== null) {
      return Promise.resolve({ sources: [], unreachable: ['the other members'] });
    }
    others ??= parts.ensemble.others(request).then(authorSources);
    return others;
  };
  return { name: 'this server', api, isFiles: false, others: findOthers };
}
