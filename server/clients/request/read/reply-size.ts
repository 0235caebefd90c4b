import { readInt32 } from '../../../../lib/int32.ts';
import { MULTI_HEADER_BYTES, READ_TAIL_BYTES } from '../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { Request } from '../request.ts';

/** Assumed length of what a list of ClickHouse has for each child besides its name. */
const DETAIL_BYTES = 256;
/** Assumed length of a recursive list, at least. */
const RECURSIVE_BYTES = 256 << 10;
/** The same for a multiRead that waits for writes. */
const MULTI_READ_BYTES = 16 << 10;
/** Reads of a multiRead that are looked up. The others are assumed to be alike. */
const SAMPLED_READS = 1000;

type Read = Pick<Request, 'type' | 'buffer' | 'start' | 'end'>;

/**
 * Estimates the length of the reply to a request, without executing it; 0 if it is short.
 *
 * @param writtenBytes length of the longest write that it waits for, whose data it can return
 */
export function replyBytesOf(read: Read, tree: DataTree, writtenBytes: number): number {
  const { type, start } = read;
  if (type === OpCode.multiRead) {
    const minBytes = writtenBytes === 0 ? 0 : Math.max(writtenBytes, MULTI_READ_BYTES);
    return Math.max(minBytes, multiReadBytes(read, tree));
  }
  if (type === OpCode.exists || !READ_TAIL_BYTES.has(type)) return 0;
  return Math.max(writtenBytes, resultBytes(type, read, start, tree));
}

function multiReadBytes(read: Read, tree: DataTree): number {
  const { buffer, start, end } = read;
  let bytes = 0;
  let at = start;
  for (let count = 0; count < SAMPLED_READS; count++) {
    const pathAt = at + MULTI_HEADER_BYTES;
    const pathBytes = pathBytesAt(read, pathAt);
    const tailBytes = pathBytes < 0 ? undefined : READ_TAIL_BYTES.get(readInt32(buffer, at));
    if (tailBytes === undefined) return bytes;
    bytes += resultBytes(readInt32(buffer, at), read, pathAt, tree);
    at = pathAt + 4 + pathBytes + tailBytes;
  }
  return Math.ceil((bytes * (end - start)) / (at - start));
}

/** Returns the length of the data or names that a read of the path at `pathAt` returns. */
function resultBytes(type: number, read: Read, pathAt: number, tree: DataTree): number {
  const pathBytes = pathBytesAt(read, pathAt);
  const node = pathBytes < 0 ? -1 : tree.findBytes(read.buffer, pathAt + 4, pathBytes);
  if (node < 0 || type === OpCode.exists) return 0;
  if (type === OpCode.getData) return tree.dataLength(node);
  const namesBytes = tree.childrenBytes(node);
  if (type !== OpCode.listWithStatAndData && type !== OpCode.listRecursive) return namesBytes;
  const bytes = namesBytes + DETAIL_BYTES * tree.childCount(node);
  const isDeep = type === OpCode.listRecursive && tree.childCount(node) > 0;
  return isDeep ? Math.max(bytes, RECURSIVE_BYTES) : bytes;
}

/** Returns the length of the path at `at`; −1 if the request has none there. */
function pathBytesAt({ buffer, end }: Read, at: number): number {
  const bytes = at + 4 > end ? -1 : readInt32(buffer, at);
  return bytes < 0 || bytes > end - at - 4 ? -1 : bytes;
}
