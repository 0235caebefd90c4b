import { ErrorCode } from '../../../../../protocol/error-code.ts';
import type { ListRead } from './list-read.ts';

const LENGTH_BYTES = 4;

/**
 * Executes listRecursive: the whole paths of the descendants, level by level, up to the limit of
 * the request. A node without READ is left out, with its subtree.
 */
export function* listRecursive(read: ListRead): Generator<void, ErrorCode> {
  const top = read.readNode('ListRecursiveRequest.path');
  const { tree, writer } = read;
  const limit = read.reader.readInt() >>> 0;
  if (top < 0) return ErrorCode.NONODE;
  if (!read.mayRead(top)) return ErrorCode.NOAUTH;
  const nodes: number[] = [];
  let totalBytes = 0;
  for (let at = -1; at < nodes.length && nodes.length < limit; at++) {
    let child = tree.firstChild(at < 0 ? top : nodes[at]!);
    for (; child >= 0 && nodes.length < limit; child = tree.nextSibling(child)) {
      let bytes = LENGTH_BYTES;
      if (read.mayRead(child)) {
        nodes.push(child);
        bytes += tree.pathLength(child);
        totalBytes += bytes;
      }
      if (!read.spend(bytes)) return ErrorCode.BADARGUMENTS;
      if (read.isDue()) yield;
    }
    if (read.isDue()) yield;
  }
  yield* read.writeVector(nodes, (node) => tree.writePath(node, 0, writer));
  read.recordBytes(totalBytes);
  return ErrorCode.OK;
}
