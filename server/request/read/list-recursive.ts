import { ErrorCode } from '../../../protocol/error-code.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { ReadContext } from './read-context.ts';

const LENGTH_BYTES = 4;

/**
 * Executes listRecursive: the whole paths of the descendants, level by level, up to the limit of
 * the request. A node without READ is left out, with its subtree.
 */
export function listRecursive(read: ReadContext): ErrorCode {
  const { tree, writer, budget } = read;
  const top = read.readNode('ListRecursiveRequest.path');
  const limit = read.reader.readInt() >>> 0;
  if (top < 0) return ErrorCode.NONODE;
  if (!read.permits(top, Permission.READ)) return ErrorCode.NOAUTH;
  const mayRead = read.readableNodes();
  const nodes: number[] = [];
  let bytes = 0;
  for (let at = -1; at < nodes.length && nodes.length < limit; at++) {
    let child = tree.firstChild(at < 0 ? top : nodes[at]!);
    for (; child >= 0 && nodes.length < limit; child = tree.nextSibling(child)) {
      const pathBytes = mayRead(child) ? LENGTH_BYTES + tree.pathLength(child) : 0;
      if (!budget.spend(1, pathBytes)) return ErrorCode.BADARGUMENTS;
      if (pathBytes > 0) nodes.push(child);
      bytes += pathBytes;
    }
  }
  writer.reserve(LENGTH_BYTES + bytes);
  writer.writeCount(nodes.length);
  for (const node of nodes) tree.writePath(node, 0, writer);
  read.recordBytes(bytes);
  return ErrorCode.OK;
}
