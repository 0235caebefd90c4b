import { int64ToNumber } from '../../../../protocol/int64.ts';
import { ApiError } from '../../../../znodes/api/api-error.ts';
import { toHex } from '../../../../znodes/api/api-json.ts';
import type { TreePort, Unread } from '../../../../znodes/tree/tree-port.ts';
import type { LockReader } from '../../../ensemble/activity/read-owners.ts';

/** Returns a reader of locks on a visitor's tree, which is opened at the first read. */
export function treeLockReader(open: () => TreePort | Promise<TreePort>): LockReader {
  let opened: TreePort | Promise<TreePort> | null = null;
  const tree = async (): Promise<TreePort> => {
    opened ??= open();
    return opened;
  };
  return {
    ownership: async (path) => {
      const [entry] = await (await tree()).read([path], 'stat');
      const stat = permitted(entry!)?.stat;
      if (stat === undefined) return null;
      const { ephemeralOwner: owner, ctime, mtime, mzxid, numChildren } = stat;
      return {
        session: owner.hi === 0 && owner.lo === 0 ? null : toHex(owner),
        ctimeMs: int64ToNumber(ctime),
        mtimeMs: int64ToNumber(mtime),
        mzxid: toHex(mzxid),
        childCount: numChildren,
      };
    },
    childNames: async (path) => permitted(await (await tree()).children(path))?.names ?? [],
    isDenial: (error) => error instanceof ApiError && error.problem.code === 'NO_AUTH',
  };
}

function permitted<T extends object>(read: T | Unread): T | null {
  if (read === 'denied') throw new ApiError('NO_AUTH', 'the ACL does not permit reading');
  return read === 'missing' ? null : read;
}
