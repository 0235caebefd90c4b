/** Parses the bodies of `undo/plan` and `undo`. */

import { isSystemPath, validatePath } from '../../../../protocol/path.ts';
import { ApiError } from '../../../../znodes/api/api-error.ts';
import { fromHex, toHex } from '../../../../znodes/api/api-json.ts';
import { parseMoment } from '../../../../znodes/api/api-query.ts';
import type { UndoRequest, UndoTarget } from '../../../../znodes/api/undo-types.ts';
import { REASONS } from '../../../../znodes/undo/plan-words.ts';

const TYPES = {
  path: 'string',
  recursive: 'boolean',
  row: 'string',
  to: 'string',
  deletedBy: 'string',
  until: 'string',
  overwrite: 'boolean',
} as const;
const FORMS = 'send {"path", "row"} with the lastZxid of a row, or {"path", "to"} with a moment';

/** @throws ApiError BAD_REQUEST */
export function parseTarget(body: unknown): UndoTarget {
  const { path, recursive, row, to, overwrite, deletedBy, until } = fieldsOf(body, TYPES) as {
    [Name in keyof typeof TYPES]?: Name extends 'recursive' | 'overwrite' ? boolean : string;
  };
  const why = path === undefined ? 'it is missing' : validatePath(path);
  if (path === undefined || why !== null) {
    throw new ApiError('BAD_REQUEST', `the path is invalid: ${why}`, 'write it as in /app/config');
  }
  if (isSystemPath(path)) {
    throw new ApiError('BAD_REQUEST', `cannot undo ${path}: ${REASONS.system}`);
  }
  if (
    (deletedBy !== undefined && to === undefined) ||
    (until !== undefined && deletedBy === undefined)
  ) {
    throw new ApiError('BAD_REQUEST', '"until" needs "deletedBy", which needs "to"', FORMS);
  }
  if (row !== undefined && to === undefined) {
    const zxid = fromHex(row);
    if (zxid.hi < 0 || (zxid.hi === 0x7fff_ffff && zxid.lo === -1)) {
      throw new ApiError('BAD_REQUEST', `${row} is no zxid of a row`, FORMS);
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
export function parseUndoRequest(body: unknown): UndoRequest {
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

function fieldsOf(body: unknown, types: Readonly<Record<string, string>>): Record<string, unknown> {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) {
    throw new ApiError('BAD_REQUEST', 'the body is no object', FORMS);
  }
  for (const [name, value] of Object.entries(body)) {
    if (Object.hasOwn(types, name) && typeof value === types[name]) continue;
    const problem = `the field ${JSON.stringify(name.slice(0, 50))} is unknown, or has a wrong type`;
    throw new ApiError('BAD_REQUEST', problem, `the fields are ${Object.keys(types).join(', ')}`);
  }
  return body as Record<string, unknown>;
}
