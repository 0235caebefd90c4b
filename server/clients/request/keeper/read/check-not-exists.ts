import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import type { ReadContext } from '../../read/read-context.ts';

/** Executes checkNotExists outside of a multi. A node with another version passes, too. */
export function checkNotExists(read: ReadContext): ErrorCode {
  const node = read.readNode('CheckNotExistsRequest.path');
  const version = read.reader.readInt();
  if (node < 0) return ErrorCode.OK;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  read.recordTraffic(node, 'stat');
  const matches = version === -1 || version === read.tree.version(node);
  return matches ? ErrorCode.NODEEXISTS : ErrorCode.OK;
}
