import { lifetimeOf } from '../../../../history/files/replay.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { MAX_LIFETIME_PATHS, writeLifetime } from '../../../../protocol/lifetimes.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { ReadContext } from './read-context.ts';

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
