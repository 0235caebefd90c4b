/** Parses the query of a request for the history, and writes it. */

import { readMoment } from '../../lib/text/moment.ts';
import { isoUtcTime } from '../../lib/utc-time.ts';
import { validatePath } from '../../protocol/path.ts';
import type { Moment, RowCursor } from '../../storage/history-types.ts';
import { ApiError } from './api-error.ts';
import { fromHex, toHex } from './api-json.ts';
import type { ApiMoment, ApiOp, ApiTxn, HistoryApi } from './api-types.ts';

/** A call of one method of `HistoryApi`. */
export type HistoryCall = {
  [R in keyof HistoryApi]: { readonly route: R; readonly query: Parameters<HistoryApi[R]>[0] };
}[keyof HistoryApi];

export const API_PREFIX = '/api/v1/';
/** Header for the ticket of a ZooKeeper connection. */
export const TICKET_HEADER = 'okapi-ticket';
/** With any value, shows that the sender of a request has chosen more than its URL. */
export const REQUEST_HEADER = 'okapi-request';
export const KINDS: readonly ApiOp[] = ['delete', 'acl', 'create', 'set'];
export const MAX_ROWS = 1000;
export const DEFAULT_CHILDREN = 1000;
export const MAX_CHILDREN = 10_000;
/** The time of a search can grow with the product of this length and that of the data. */
const MAX_SEARCH_LENGTH = 256;
const MAX_QUOTED = 100;
/** As many as fit into the head of a request. */
export const MAX_AUTHORS = 200;

/** A misspelt parameter is an error: without `at`, the reply would be the present. */
const PARAMETERS: Readonly<Record<HistoryCall['route'], readonly string[]>> = {
  history: [
    'path',
    'recursive',
    'since',
    'before',
    'limit',
    'until',
    'session',
    'ephemerals',
    'kinds',
    'fold',
    'asOf',
  ],
  activity: ['path', 'recursive', 'since', 'until', 'session', 'ephemerals', 'kinds'],
  changes: ['path', 'recursive', 'session', 'firstZxid', 'lastZxid'],
  node: ['path', 'at'],
  children: ['path', 'at', 'filter', 'after', 'offset', 'from', 'limit'],
  export: ['path', 'at', 'depth'],
  authors: ['of'],
};

/** Returns path and query of the request for a call. */
export function targetOf({ route, query }: HistoryCall): string {
  const fields =
    route === 'authors' ? { of: query.map(({ session, zxid }) => `${session}@${zxid}`) } : query;
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const parameters = new URLSearchParams(
    Object.fromEntries(given.map(([name, value]) => [name, String(value)])),
  );
  return `${API_PREFIX}${route}?${parameters}`;
}

/** Returns the call that a request asks for. @throws ApiError BAD_REQUEST */
export function parseCall(route: HistoryCall['route'], parameters: URLSearchParams): HistoryCall {
  const maxLimit = route === 'history' ? MAX_ROWS : MAX_CHILDREN;
  const query = parseQuery(route, PARAMETERS[route], parameters, maxLimit);
  if (['after', 'offset', 'from'].filter((name) => name in query).length > 1) {
    throw new ApiError('BAD_REQUEST', 'after, offset and from exclude each other', 'give one');
  }
  return { route, query: route === 'authors' ? query['of'] : query } as HistoryCall;
}

/**
 * Returns the parameters of a route by their names.
 *
 * @param known the first is required
 * @throws ApiError BAD_REQUEST
 */
export function parseQuery(
  route: string,
  known: readonly string[],
  parameters: URLSearchParams,
  maxLimit: number = MAX_CHILDREN,
): Record<string, unknown> {
  const query: Record<string, unknown> = {};
  for (const [name, text] of parameters) {
    if (!known.includes(name) || name in query) {
      const problem = `the parameter ${JSON.stringify(name)} is unknown or repeated`;
      throw new ApiError('BAD_REQUEST', problem, `${route} has ${known.join(', ')}`);
    }
    query[name] = parseParameter(name, text);
  }
  if (!(known[0]! in query)) {
    const example = route === 'authors' ? 'of=0xSESSION@0xZXID' : 'path=/app';
    throw new ApiError('BAD_REQUEST', `the parameter ${known[0]} is missing`, `add ${example}`);
  }
  const limit = query['limit'] as number | undefined;
  if (limit === 0 || (limit ?? 0) > maxLimit) {
    throw new ApiError('BAD_REQUEST', `limit=${limit} is out of range`, `use 1 to ${maxLimit}`);
  }
  return query;
}

/**
 * Returns `path`. A person may have typed it, so the error quotes it instead of naming its field.
 *
 * @param suffix what the server will append
 * @throws ApiError BAD_REQUEST
 */
export function checkedPath(path: string, suffix: string = ''): string {
  const why = validatePath(path + suffix);
  if (why === null) return path;
  const shown = JSON.stringify(path.length > MAX_QUOTED ? `${path.slice(0, MAX_QUOTED)}…` : path);
  throw new ApiError('BAD_REQUEST', `cannot use ${shown}: ${why}`, 'write it as in /app/config');
}

/** As the value of `at`, the last committed transaction, whatever the clocks say. */
export const NOW = 'now';

/** @throws ApiError BAD_REQUEST */
export function parseMoment(text: ApiMoment): Moment {
  const moment = readMoment(withPlus(text));
  if (moment.kind === 'zxid') return { kind: 'zxid', zxid: fromHex(moment.zxid) };
  if (moment.kind === 'time') return { kind: 'time', wallMs: moment.ms };
  throw new ApiError(
    'BAD_REQUEST',
    `${JSON.stringify(text)} is not a point in time: ${moment.why}`,
    moment.remedy,
  );
}

/**
 * Returns a moment as a zxid or in ISO 8601, so that `1h` means the same in all that a request
 * does. A text that is no moment stays, for {@link parseMoment} to refuse.
 */
export function fixedMoment(text: string, nowMs: number): ApiMoment {
  const moment = readMoment(withPlus(text), { nowMs });
  if (moment.kind === 'refused') return text;
  return moment.kind === 'zxid' ? moment.zxid : isoUtcTime(moment.ms);
}

/** Returns the `next` of a page of history: `0xBEFORE[,0xSESSION@0xZXID…][,0xACTION…]`. */
export function cursorText({ before, yielded, actions }: RowCursor): string {
  const runs = yielded.map(({ session, firstZxid }) => `${toHex(session)}@${toHex(firstZxid)}`);
  return [toHex(before), ...runs, ...actions.map(toHex)].join(',');
}

/** @throws ApiError BAD_REQUEST */
export function parseCursor(text: string): RowCursor {
  const [before = '', ...rows] = text.split(',');
  const yielded = rows
    .filter((it) => it.includes('@'))
    .map(parseTxn)
    .map(({ session, zxid }) => ({ session: fromHex(session), firstZxid: fromHex(zxid) }));
  const actions = rows.filter((it) => !it.includes('@')).map(fromHex);
  return { before: fromHex(before), yielded, actions };
}

/** Returns the kinds of a list such as `delete,acl` or `deletes,ACLs`; null if one is unknown. */
export function parseKinds(text: string): ApiOp[] | null {
  const words = text.toLowerCase().split(',');
  const kinds = words.flatMap((word) => KINDS.filter((it) => word === it || word === `${it}s`));
  return kinds.length === words.length ? kinds : null;
}

function parseParameter(name: string, text: string): unknown {
  const invalid = (why: string, remedy: string): ApiError =>
    new ApiError('BAD_REQUEST', `the parameter ${name} is invalid: ${why}`, remedy);
  switch (name) {
    case 'path':
      return checkedPath(text);
    case 'sort':
      if (['name', 'size', 'time', 'children'].includes(text)) return text;
      throw invalid('it is not a column', 'write name, size, time or children');
    case 'kinds': {
      const kinds = parseKinds(text);
      if (kinds === null) throw invalid('it has an unknown kind', `write some of ${KINDS}`);
      return kinds;
    }
    case 'descending':
    case 'fold':
    case 'recursive':
    case 'ephemerals':
      if (['', 'true', '1'].includes(text)) return true;
      if (['false', '0'].includes(text)) return false;
      throw invalid('it is not a boolean', 'write true or false');
    case 'limit':
    case 'depth':
    case 'offset':
      if (!/^\d{1,9}$/.test(text)) throw invalid('it is not a whole number', 'write digits');
      return Number(text);
    case 'of': {
      const txns = text.split(',').map(parseTxn);
      if (txns.length <= MAX_AUTHORS) return txns;
      throw invalid('it has too many transactions', `ask for ${MAX_AUTHORS} at a time`);
    }
    case 'at':
      if (text !== NOW) parseMoment(text);
      return text;
    case 'since':
    case 'until':
      parseMoment(text);
      return text;
    case 'before':
      parseCursor(text);
      return text;
    case 'filter':
    case 'name':
    case 'text':
    case 'any':
      if (text.length <= MAX_SEARCH_LENGTH) return text;
      throw new ApiError(
        'BAD_REQUEST',
        'the search text is too long',
        `write ${MAX_SEARCH_LENGTH} characters at most`,
      );
    case 'from':
    case 'after':
      if (!text.includes('/')) return text;
      throw invalid('it has a slash', 'write the name of a child');
    default:
      fromHex(text);
      return text;
  }
}

function parseTxn(text: string): ApiTxn {
  const [, session = '', zxid = ''] = /^([^@]*)@(.*)$/s.exec(text) ?? [];
  return { session: toHex(fromHex(session)), zxid: toHex(fromHex(zxid)) };
}

/** In a query, the unescaped plus sign of an offset arrives as a blank. */
function withPlus(text: string): string {
  return text.replace(/(?<=\d-\d\d[T ]\d\d:[\d:.,]{2,15}) (?=\d\d:\d\d$)/, '+');
}
