/** Parses the bodies of `undo/plan` and `undo`. */

import { REASONS } from '../../../../../history/undo/plan-words.ts';
import { isObject } from '../../../../../lib/json-shape.ts';
import { isSystemPath, validatePath } from '../../../../../protocol/path.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { fromHex, toHex } from '../../../../../subtree/api/api-json.ts';
import { checkedPath, parseMoment } from '../../../../../subtree/api/api-query.ts';
import type { UndoRequest, UndoTarget } from '../../../../../subtree/api/undo-types.ts';

const TYPES = {
  path: 'string',
  recursive: 'boolean',
  row: 'string',
  to: 'string',
  deletedBy: 'string',
  until: 'string',
  overwrite: 'boolean',
  missingSince: 'string',
  except: 'object',
  fill: 'boolean',
} as const;
const FORMS =
  'send {"path", "row"} with the lastZxid of a row, or {"path", "missingSince"} or {"path", "to"} with a point in time';
const MAX_EXCEPTIONS = 100;

type Fields = {
  readonly [Name in keyof typeof TYPES]?: {
    string: string;
    boolean: boolean;
    object: unknown;
  }[(typeof TYPES)[Name]];
};

/** @throws ApiError BAD_REQUEST */
export function parseTarget(body: unknown): UndoTarget {
  const fields = fieldsOf(body, TYPES) as Fields;
  const { recursive, row, to, overwrite, deletedBy, until } = fields;
  const path = checkedPath(fields.path ?? '');
  if (isSystemPath(path)) {
    throw new ApiError('BAD_REQUEST', `cannot undo ${path}: ${REASONS.system}`);
  }
  if ('missingSince' in fields || 'except' in fields || 'fill' in fields)
    return parseMissing(path, fields);
  if (
    (deletedBy !== undefined && to === undefined) ||
    (until !== undefined && deletedBy === undefined)
  ) {
    throw new ApiError('BAD_REQUEST', '"until" needs "deletedBy", which needs "to"', FORMS);
  }
  if (row !== undefined && to === undefined) {
    const zxid = fromHex(row);
    if (zxid.hi < 0 || (zxid.hi === 0x7fff_ffff && zxid.lo === -1)) {
      throw new ApiError('BAD_REQUEST', `${row} is not the zxid of a row`, FORMS);
    }
    // The root is never deleted, so its own rows lack the delete of its children.
    return {
      path,
      recursive: recursive === true || path === '/',
      row: toHex(zxid),
      ...(overwrite && { overwrite }),
    };
  }
  if (to === undefined || row !== undefined || recursive === false) {
    throw new ApiError('BAD_REQUEST', 'the body names neither one row nor one subtree', FORMS);
  }
  parseMoment(to);
  if (deletedBy === undefined) return { path, to };
  const end = until !== undefined && { until: toHex(fromHex(until)) };
  return {
    path,
    to,
    deletedBy: toHex(fromHex(deletedBy)),
    ...end,
    ...(overwrite && { overwrite }),
  };
}

/** @throws ApiError BAD_REQUEST */
export function parseUndoRequest(
  body: unknown,
): UndoRequest & { partial: boolean; counters: boolean } {
  const types = { ...TYPES, fingerprint: 'string', partial: 'boolean', counters: 'boolean' };
  const { fingerprint, partial, counters, ...target } = fieldsOf(body, types);
  if (typeof fingerprint !== 'string') {
    throw new ApiError('BAD_REQUEST', 'the fingerprint is missing', 'take it from undo/plan');
  }
  return {
    ...parseTarget(target),
    fingerprint,
    partial: partial === true,
    counters: counters !== false,
  };
}

function parseMissing(path: string, fields: Fields): UndoTarget {
  const { missingSince, until, except = [], fill, overwrite } = fields;
  const other = fields.row ?? fields.to ?? fields.deletedBy;
  if (missingSince === undefined || other !== undefined || fields.recursive === false) {
    const problem = '"except" and "fill" need "missingSince", which excludes the other forms';
    throw new ApiError('BAD_REQUEST', problem, FORMS);
  }
  parseMoment(missingSince);
  const isValid = (it: unknown): it is string =>
    typeof it === 'string' && (!it.startsWith('/') || validatePath(it) === null);
  if (!Array.isArray(except) || except.length > MAX_EXCEPTIONS || !except.every(isValid)) {
    const remedy = `send a list of up to ${MAX_EXCEPTIONS} sessions and paths`;
    throw new ApiError('BAD_REQUEST', '"except" is invalid', remedy);
  }
  const exceptions = except.map((it) => (it.startsWith('/') ? it : toHex(fromHex(it))));
  return {
    ...{ path, missingSince },
    ...(until !== undefined && { until: toHex(fromHex(until)) }),
    ...(exceptions.length > 0 && { except: exceptions }),
    ...(fill && { fill }),
    ...(overwrite && { overwrite }),
  };
}

function fieldsOf(body: unknown, types: Readonly<Record<string, string>>): Record<string, unknown> {
  if (!isObject(body)) {
    throw new ApiError('BAD_REQUEST', 'the body is not an object', FORMS);
  }
  for (const [name, value] of Object.entries(body)) {
    if (Object.hasOwn(types, name) && typeof value === types[name]) continue;
    const problem = `the field ${JSON.stringify(name.slice(0, 50))} is unknown, or has a wrong type`;
    throw new ApiError('BAD_REQUEST', problem, `the fields are ${Object.keys(types).join(', ')}`);
  }
  return body;
}
