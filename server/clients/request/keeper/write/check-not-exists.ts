import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { WriteRequest } from '../../../../../protocol/write-request.ts';
import {
  checkSession,
  findNode,
  type PrepareContext,
  type Prepared,
  permits,
  versionMatches,
  type WriteOrigin,
} from '../../write/prepare-context.ts';
import { writeNoChange } from './no-change.ts';

/** Prepares checkNotExists within a multi. A node with another version passes, too. */
export function prepareCheckNotExists(
  context: PrepareContext,
  request: WriteRequest,
  origin: WriteOrigin,
): Prepared {
  const sessionError = checkSession(origin);
  if (sessionError !== ErrorCode.OK) return sessionError;
  const node = findNode(context, request);
  if (node === ErrorCode.NONODE) return writeNoChange(context, request);
  if (typeof node === 'number') return node;
  if (!permits(context, node, Permission.READ, origin)) return ErrorCode.NOAUTH;
  if (versionMatches(request.version, node.version)) return ErrorCode.NODEEXISTS;
  return writeNoChange(context, request);
}
