import { readInt32 } from '../../../lib/int32.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { Request } from '../request.ts';

/** Assumed lengths of a child's name, and of the reply to a multiRead. */
const CHILD_BYTES = 32;
const MULTI_READ_BYTES = 16 << 10;

/**
 * Estimates the length of the reply to a read that waits for writes; 0 if it is short.
 *
 * @param writtenBytes length of the longest of these writes, whose data the read can return
 */
export function replyBytesOf(read: Request, tree: DataTree, writtenBytes: number): number {
  const { type, buffer, start, end } = read;
  if (type === OpCode.multiRead) return MULTI_READ_BYTES;
  const isList = type === OpCode.getChildren || type === OpCode.getChildren2;
  if ((!isList && type !== OpCode.getData) || end - start < 4) return 0;
  const pathBytes = readInt32(buffer, start);
  if (pathBytes < 0 || pathBytes > end - start - 4) return 0;
  const node = tree.findBytes(buffer, start + 4, pathBytes);
  if (node < 0) return writtenBytes;
  return Math.max(
    writtenBytes,
    isList ? CHILD_BYTES * tree.childCount(node) : tree.dataLength(node),
  );
}
