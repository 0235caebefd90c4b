import { ErrorCode } from '../../../protocol/error-code.ts';
import { MAX_LIFETIME_PATHS, writeLifetime } from '../../../protocol/lifetimes.ts';
import { Permission } from '../../../protocol/permission.ts';
import { lifetimeOf } from '../../../storage/timeline/replay.ts';
import { withKeeperTree } from './keeper-reads.ts';
import type { ReadContext } from './read-context.ts';

/** Executes getLifetimes, an operation of Okapi. Each znode needs the READ permission. */
export function getLifetimes(read: ReadContext): ErrorCode {
  const count = read.reader.readInt();
  if (count < 0 || count > MAX_LIFETIME_PATHS) return ErrorCode.BADARGUMENTS;
  read.writer.writeCount(count);
  for (let i = 0; i < count; i++) {
    lifetimeOfNext(read);
  }
  return ErrorCode.OK;
}

const lifetimeOfNext = withKeeperTree((read) => {
  const node = read.readNode('GetLifetimesRequest.path');
  const isShown = node >= 0 && read.permits(node, Permission.READ);
  writeLifetime(read.writer, isShown ? lifetimeOf(read.tree.ephemeralOwner(node)) : null);
  return ErrorCode.OK;
});
