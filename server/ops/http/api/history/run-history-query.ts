import type { Config } from '../../../../../config/config-type.ts';
import { AS_ADMINISTRATOR, NAMED_ONLY } from '../../../../../history/reader/omissions.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { type HistoryCall, NOW } from '../../../../../subtree/api/api-query.ts';
import type { ApiBackend, HistoryRunner } from '../api-backend.ts';
import type { ApiRequest } from '../api-handler.ts';

/** @throws ApiError DISABLED if a server does not serve its history */
export function checkHasHistory({ http }: Pick<Config, 'http'>): void {
  if (http?.hasHistory !== false) return;
  const remedy = 'read its files with --from, or remove that line from zoo.cfg';
  throw new ApiError('DISABLED', 'the server has http.history=false', remedy);
}

/** Yields the reply of a server's own files to a call, with the rights of a caller. */
export async function* runHistoryQuery(
  call: HistoryCall,
  { caller, signal }: Pick<ApiRequest, 'caller' | 'signal'>,
  { backend, runner }: { readonly backend: ApiBackend; readonly runner: HistoryRunner },
): AsyncGenerator<Uint8Array> {
  const { ids, address, isAdmin, historyAccess } = caller;
  if (historyAccess === 'none' && isAboutPast(call)) {
    throw new ApiError(
      'NOT_ADMINISTRATOR',
      `cannot read the history: ${NAMED_ONLY}`,
      AS_ADMINISTRATOR,
    );
  }
  if (call.route === 'authors') await backend.authorsWritten();
  yield* runner.run({
    call,
    ids,
    address,
    isAdmin,
    isNamedOnly: historyAccess !== 'acls',
    // Authors need no quorum.
    upTo: call.route === 'authors' ? INT64_ZERO : await backend.committed(caller, call.query.path),
    presentRights: (paths, since) => backend.presentRights(caller, paths, since),
    signal,
  });
}

function isAboutPast(call: HistoryCall): boolean {
  if (call.route !== 'node' && call.route !== 'children' && call.route !== 'export') return true;
  return (call.query.at ?? NOW) !== NOW;
}
