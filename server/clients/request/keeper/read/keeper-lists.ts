import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { ListFilter } from '../../../../../protocol/keeper.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { STAT_BYTES } from '../../../../../storage/tree/memory/stat-layout.ts';
import type { ListRead } from './list-read.ts';

const LENGTH_BYTES = 4;

/** Which children a list returns, and what of each besides its name. */
type Wanted = { readonly filter: number; readonly withStat: boolean; readonly withData: boolean };

/**
 * Executes getChildren, getChildren2, filteredList and listWithStatAndData in steps. Each is the
 * one before it with more fields. The names of all children need READ on the parent; anything else
 * needs it on every child, too.
 */
export function* filteredList(read: ListRead): Generator<void, ErrorCode> {
  const { type } = read.part;
  const node = read.readNode('ListRequest.path');
  const { reader, tree, writer } = read;
  const watch = reader.readBool();
  const hasDetails = type === OpCode.listWithStatAndData;
  const filter = hasDetails || type === OpCode.filteredList ? reader.readByte() : ListFilter.ALL;
  const withStat = hasDetails && reader.readBool();
  const withData = hasDetails && reader.readBool();
  if (filter < ListFilter.ALL || filter > ListFilter.EPHEMERAL) return ErrorCode.BADARGUMENTS;
  if (node < 0) return ErrorCode.NONODE;
  if (!read.mayRead(node)) return ErrorCode.NOAUTH;

  if (read.type !== OpCode.multiRead && !hasDetails && filter === ListFilter.ALL) read.liftLimit();
  const children: number[] = [];
  const bytes = yield* select(read, node, { filter, withStat, withData }, children);
  if (bytes < 0) return bytes as ErrorCode;
  const skippedBytes = tree.pathLength(node) + 1;
  yield* read.writeVector(children, (child) => tree.writePath(child, skippedBytes, writer));
  if (type !== OpCode.getChildren) tree.writeStat(node, writer);
  if (hasDetails) {
    yield* read.writeVector(withStat ? children : [], (child) => tree.writeStat(child, writer));
    yield* read.writeVector(withData ? children : [], (child) => tree.writeData(child, writer));
  }
  if (watch) read.watch('children');
  read.recordBytes(bytes);
  return ErrorCode.OK;
}

/** Collects the children that pass the filter. Returns their bytes, or a negative error code. */
function* select(
  read: ListRead,
  parent: number,
  { filter, withStat, withData }: Wanted,
  children: number[],
): Generator<void, number> {
  const { tree } = read;
  const needsRead = filter !== ListFilter.ALL || withStat || withData;
  const skippedBytes = tree.pathLength(parent) + 1;
  let totalBytes = 0;
  for (let child = tree.firstChild(parent); child >= 0; child = tree.nextSibling(child)) {
    if (needsRead && !read.mayRead(child)) return ErrorCode.NOAUTH;
    // A child that is left out counts, too: the limit also bounds the work of a request.
    let bytes = LENGTH_BYTES;
    if (
      filter === ListFilter.ALL ||
      tree.isEphemeral(child) === (filter === ListFilter.EPHEMERAL)
    ) {
      children.push(child);
      bytes += tree.pathLength(child) - skippedBytes + (withStat ? STAT_BYTES : 0);
      if (withData) bytes += LENGTH_BYTES + tree.dataLength(child);
      totalBytes += bytes;
    }
    if (!read.spend(bytes)) return ErrorCode.BADARGUMENTS;
    if (read.isDue()) yield;
  }
  return totalBytes;
}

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
