/** Turns the errors of a client and of the commands into those of the API. */

import { isZkError } from '../../../client/zk-error.ts';
import { LOCKED_OUT } from '../../../lib/text/acl-remedy.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { ApiErrorCode } from '../../../subtree/api/api-types.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';
import { explainSystemError } from '../../command/system-error.ts';
import { isLost } from '../../connect/client-tree.ts';

export const GIVE_CREDENTIALS: string =
  'start okapi console with --token-file, or --auth digest:super';
const GIVE_LOGIN = 'start okapi console with --auth, --keytab or --client-configuration';
const GIVE_PERMISSION = `${GIVE_LOGIN}; ${LOCKED_OUT}`;

/** The page of `okapi console` has no login, so these replace the remedies of a server. */
const REMEDIES: Partial<Record<ApiErrorCode, string>> = {
  NO_AUTH: GIVE_PERMISSION,
  LOGIN_REQUIRED: GIVE_LOGIN,
};

/**
 * Replaces other remedies likewise. Whether a login would help depends on the configuration of the
 * server, which tells that only in this text.
 */
export function commandRemedy(remedy: string): string {
  if (!/^log in\b/i.test(remedy)) return remedy;
  if (remedy.includes(LOCKED_OUT)) return GIVE_PERMISSION;
  return /token|super/.test(remedy) ? GIVE_CREDENTIALS : GIVE_LOGIN;
}

/** Settles as `work` does, but rejects with ApiError unless the error is a bug. */
export async function explained<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw toApiError(error);
  }
}

/** Yields the lines of `lines`, and fails as {@link explained} does. */
export async function* explainedLines<T>(lines: AsyncIterable<T>): AsyncGenerator<T> {
  try {
    yield* lines;
  } catch (error) {
    throw toApiError(error);
  }
}

function toApiError(error: unknown): unknown {
  if (error instanceof ApiError) {
    const { code, remedy } = error.problem;
    if (remedy === null) return error;
    return ApiError.of({ ...error.problem, remedy: REMEDIES[code] ?? commandRemedy(remedy) });
  }
  if (error instanceof CommandError || error instanceof InvocationError) {
    return new ApiError('UNAVAILABLE', error.message);
  }
  if (!isZkError(error)) {
    const message = error instanceof Error ? explainSystemError(error) : null;
    return message === null ? error : new ApiError('UNAVAILABLE', message);
  }
  if (error.code === ErrorCode.NOAUTH)
    return new ApiError('NO_AUTH', error.message, GIVE_PERMISSION);
  // Not 401, which would tell the page that its ticket has ended.
  const denials: readonly number[] = [ErrorCode.AUTHFAILED, ErrorCode.SESSIONCLOSEDREQUIRESASLAUTH];
  if (denials.includes(error.code)) return new ApiError('NO_AUTH', error.message, GIVE_LOGIN);
  if (error.code === ErrorCode.BADARGUMENTS) return new ApiError('BAD_REQUEST', error.message);
  const remedy = isLost(error) ? 'try again; okapi console reconnects' : null;
  return new ApiError('UNAVAILABLE', error.message, remedy);
}
