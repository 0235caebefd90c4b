import { MAX_EXAMINED } from '../../../health/activity/read-owners.ts';
import { int64FromHex } from '../../../protocol/int64.ts';
import { validatePath } from '../../../protocol/path.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { Blame } from '../blame/blame.ts';
import { type HttpReply, type HttpRequest, jsonReply, textReply } from './http-message.ts';

const DEFAULT_LIMIT = 20;
const MAX_LIMIT = 200;

/**
 * Returns the busiest clients and znodes as JSON: `/top?limit=20`. `/top?view=counters` has the
 * counters for rates, `/top?view=sessions` all sessions of this server, and
 * `/top?view=session&id=0x1f00` what one session owns and watches.
 */
export function topReply({ query }: Pick<HttpRequest, 'query'>, blame: Blame): HttpReply {
  const view = query.get('view');
  // These replies can be long, and are for programs.
  if (view === 'counters') {
    const sinceMs = Number(query.get('since') ?? Infinity);
    if (Number.isNaN(sinceMs)) return textReply(400, 'since must be nowMs of an earlier reply\n');
    return jsonReply(blame.counters(sinceMs));
  }
  if (view === 'sessions') return jsonReply(blame.sessions());
  if (view === 'session') {
    const digits = /^0x([0-9a-f]{1,16})$/i.exec(query.get('id') ?? '')?.[1];
    const session = digits === undefined ? undefined : int64FromHex(digits);
    if (session === undefined) return textReply(400, 'id must be a session id, as in 0x1f00\n');
    return jsonReply(blame.sessionDetail(session));
  }
  if (view !== null) return textReply(400, 'view must be counters, sessions or session\n');
  const limit = Number(query.get('limit') ?? DEFAULT_LIMIT);
  if (!Number.isInteger(limit) || limit < 1 || limit > MAX_LIMIT) {
    return textReply(400, `limit must be a whole number from 1 to ${MAX_LIMIT}\n`);
  }
  return jsonReply(blame.top(limit), 2);
}

/**
 * Returns the report about one znode as JSON: `/blame?path=/x`. `&owners=1000` adds the holders and
 * waiters, also of the locks among that many descendants.
 */
export async function blameReply(
  { query }: Pick<HttpRequest, 'query'>,
  blame: Blame,
): Promise<HttpReply> {
  const znode = query.get('path');
  if (znode === null || !znode.startsWith('/')) {
    return textReply(400, 'the path of the znode is missing, as in /blame?path=/app\n');
  }
  let end = znode.length;
  while (end > 1 && znode[end - 1] === '/') end -= 1;
  const [path, below] = [znode.slice(0, end), query.get('owners')];
  if (below === null) return jsonReply(blame.blame(path), 2);
  if (!/^\d+$/.test(below) || Number(below) > MAX_EXAMINED) {
    return textReply(400, `owners must be a whole number from 0 to ${MAX_EXAMINED}\n`);
  }
  try {
    const owners = await blame.owners(path, Number(below));
    return jsonReply({ ...blame.blame(path), owners });
  } catch (error) {
    if (error instanceof ApiError) return textReply(503, `${error.message}\n`);
    throw error;
  }
}

/** Status of the reply if the session has no connection to this server. */
export const NOT_CONNECTED_STATUS = 409;

/** Returns the reply to `/explain?path=/x&session=0x…`: an `AccessReport` as JSON. */
export function explainReply({ query }: HttpRequest, blame: Blame): HttpReply {
  const path = query.get('path') ?? '';
  const session = int64FromHex(query.get('session')?.replace(/^0x/i, '') ?? '');
  if (validatePath(path) !== null || session === undefined) {
    return textReply(400, 'a path and a session are needed, as in ?path=/app&session=0x1f00\n');
  }
  const found = blame.accessOf(session, path);
  if ('place' in found) {
    const text = `session ${found.session} has no connection to this server: it is ${found.place}\n`;
    return textReply(NOT_CONNECTED_STATUS, text);
  }
  return jsonReply(found);
}
