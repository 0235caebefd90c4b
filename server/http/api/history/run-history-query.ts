import type { Config } from '../../../../config/config-type.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { ApiError } from '../../../../znodes/api/api-error.ts';
import type { HistoryCall } from '../../../../znodes/api/api-query.ts';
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
  { caller: { ids, address, isAdmin }, signal }: Pick<ApiRequest, 'caller' | 'signal'>,
  { backend, runner }: { readonly backend: ApiBackend; readonly runner: HistoryRunner },
): AsyncGenerator<Uint8Array> {
  if (call.route === 'authors') await backend.authorsWritten();
  yield* runner.run({
    call,
    ids,
    address,
    isAdmin,
    // Authors need no quorum.
    upTo: call.route === 'authors' ? INT64_ZERO : await backend.committed(ids, call.query.path),
    presentRights: (paths, since) => backend.presentRights(ids, paths, since),
    signal,
  });
}
