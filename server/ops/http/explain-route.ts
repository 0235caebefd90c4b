import type { EnforceAuthConfig } from '../../../config/config-type.ts';
import { int64FromHex } from '../../../protocol/int64.ts';
import { validatePath } from '../../../protocol/path.ts';
import type { Blame } from '../blame/blame.ts';
import { type HttpReply, type HttpRequest, jsonReply, textReply } from './http-message.ts';

/** Status of the reply if the session has no connection to this server. */
export const NOT_CONNECTED_STATUS = 409;

/** Returns the reply to `/explain?path=/x&session=0x…`: an `AccessReport` as JSON. */
export function explainReply(
  { query }: HttpRequest,
  blame: Blame,
  enforceAuth: EnforceAuthConfig,
): HttpReply {
  const path = query.get('path') ?? '';
  const session = int64FromHex(query.get('session')?.replace(/^0x/i, '') ?? '');
  if (validatePath(path) !== null || session === undefined) {
    return textReply(400, 'a path and a session are needed, as in ?path=/app&session=0x1f00\n');
  }
  const found = blame.accessOf(session, path, enforceAuth);
  if ('place' in found) {
    const text = `session ${found.session} has no connection to this server: it is ${found.place}\n`;
    return textReply(NOT_CONNECTED_STATUS, text);
  }
  return jsonReply(found);
}
