import type { Blame } from '../blame/blame.ts';
import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';

/** Path of the report about one znode: `/blame?path=/x`. */
export const BLAME_PATH = '/blame';
/** Path of the busiest clients and znodes: `/top?limit=20`. */
export const TOP_PATH = '/top';

const DEFAULT_LIMIT = 20;
const MAX_LIMIT = 200;

/** Returns the reply to a request for one of the two reports, which are JSON. */
export function blameReply({ path, query }: HttpRequest, blame: Blame): HttpReply {
  if (path === TOP_PATH) {
    const limit = Number(query.get('limit') ?? DEFAULT_LIMIT);
    if (!Number.isInteger(limit) || limit < 1 || limit > MAX_LIMIT) {
      return textReply(400, `limit must be a whole number from 1 to ${MAX_LIMIT}\n`);
    }
    return jsonReply(blame.top(limit));
  }
  const znode = query.get('path');
  if (znode === null || !znode.startsWith('/')) {
    return textReply(400, 'the path of the znode is missing, as in /blame?path=/app\n');
  }
  let end = znode.length;
  while (end > 1 && znode[end - 1] === '/') end -= 1;
  return jsonReply(blame.blame(znode.slice(0, end)));
}

function jsonReply(value: object): HttpReply {
  const headers = { 'content-type': 'application/json' };
  return { status: 200, headers, body: `${JSON.stringify(value, null, 2)}\n` };
}
