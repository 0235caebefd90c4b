/** The reads that Apache ZooKeeper lacks. */

import { lifetimeOf } from '../../../../history/files/replay.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { MAX_LIFETIME_PATHS, writeLifetime } from '../../../../protocol/lifetimes.ts';
import { validatePath } from '../../../../protocol/path.ts';
import { Permission } from '../../../../protocol/permission.ts';
import { explainAccess as explain } from '../../auth/explain-access.ts';
import type { ReadContext } from './read-context.ts';

/** Longest path that is explained; the reply repeats it up to ten times. */
const MAX_PATH_LENGTH = 8192;

/**
 * Executes explainAccess, an operation of Okapi: the request is a path, the reply an `AccessReport`
 * as JSON. It needs no permission, and shows only those ACLs that getACL would show.
 */
export function explainAccess(read: ReadContext): ErrorCode {
  read.readNode('ExplainAccessRequest.path');
  const { access, tree, path, ids } = read;
  if (path.length > MAX_PATH_LENGTH || validatePath(path) !== null) return ErrorCode.BADARGUMENTS;
  read.writer.writeString(
    JSON.stringify(explain(access, tree, { path, ids, showsAllAcls: false })),
  );
  return ErrorCode.OK;
}

/**
 * Executes httpTicket, an operation of Okapi. The request is empty. The reply is a string: the
 * ticket of the connection, or null if the server answers no HTTP requests.
 */
export function httpTicket(read: ReadContext): ErrorCode {
  read.writer.writeString(read.tickets?.ticketOf(read.session.id, read.watcher) ?? null);
  return ErrorCode.OK;
}

/**
 * Executes getLifetimes, an operation of Okapi. Each znode needs the READ permission.
 *
 * @param answerNext `lifetimeOfNext`, applied to the tree that has the next path
 */
export function getLifetimes(read: ReadContext, answerNext: typeof lifetimeOfNext): ErrorCode {
  const count = read.reader.readInt();
  if (count < 0 || count > MAX_LIFETIME_PATHS) return ErrorCode.BADARGUMENTS;
  read.writer.writeCount(count);
  for (let i = 0; i < count; i++) {
    answerNext(read);
  }
  return ErrorCode.OK;
}

/** Reads the next path of the request, and writes the lifetime of its znode. */
export function lifetimeOfNext(read: ReadContext): ErrorCode {
  const node = read.readNode('GetLifetimesRequest.path');
  const isShown = node >= 0 && read.permits(node, Permission.READ);
  writeLifetime(read.writer, isShown ? lifetimeOf(read.tree.ephemeralOwner(node)) : null);
  return ErrorCode.OK;
}
