import type { History, OtherMembers } from '../../../history/reader/history.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { type HistoryCall, targetOf } from '../../../subtree/api/api-query.ts';
import type { ApiAuthors } from '../../../subtree/api/api-types.ts';
import type { HistoryRunner } from '../http/api/api-backend.ts';
import type { ApiRequest } from '../http/api/api-handler.ts';
import type { EnsembleApi } from '../http/api/ensemble/ensemble-api.ts';
import type { AskedMembers, MemberReply } from '../http/api/ensemble/ensemble-port.ts';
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

/**
 * Returns sources that answer `authors` alone. Another member would judge the ACLs of old values by
 * the address of this server, and not by that of the caller.
 */
export function authorSources({ members, unreachable }: AskedMembers): OtherMembers {
  const sources = members.map(({ name, get }) => {
    const api = runnerApi(async function* (call: HistoryCall) {
      const reply = call.route === 'authors' ? await get(targetOf(call)) : null;
      const authors = reply === null ? null : authorsIn(reply);
      if (authors === null) throw new ApiError('UNAVAILABLE', `${name} cannot be queried`);
      yield Buffer.from(JSON.stringify({ authors }));
    });
    return { name, api };
  });
  return { sources, unreachable };
}

function authorsIn(reply: MemberReply): ApiAuthors['authors'] | null {
  if ('problem' in reply || reply.status !== 200) return null;
  try {
    const { authors } = JSON.parse(reply.text) as ApiAuthors;
    return authors.every((it) => it === null || Array.isArray(it.users)) ? authors : null;
  } catch {
    return null;
  }
}
