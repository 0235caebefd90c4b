import { ErrorCode } from '../../../../protocol/error-code.ts';
import { validatePath } from '../../../../protocol/path.ts';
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
