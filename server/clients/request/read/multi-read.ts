import { isAscii } from 'node:buffer';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { writeErrorResponse } from '../../../../protocol/generated/proto.ts';
import {
  type MultiReadOp,
  readMultiRequest,
  writeMultiEnd,
  writeMultiResultHeader,
} from '../../../../protocol/multi-codec.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { ReadContext } from './read-context.ts';

/**
 * Limit of a whole reply, whatever `multiRead.maxResponseBytes` is.
 *
 * deviates: Apache's server can have no limit, although one request can ask for 60 GB.
 */
const MAX_REPLY_BYTES = 512 << 20;

/**
 * Executes multiRead: several getData and getChildren, each with its own result or error. None of
 * them sets a watch.
 *
 * An operation that is malformed, or exceeds `multiRead.maxResponseBytes`, ends the multiRead. The
 * reply contains the results before it, and the error in the header. Above `multiRead.maxOps`, the
 * reply has no body (FinalRequestProcessor).
 */
export function multiRead(read: ReadContext): ErrorCode {
  const multi = readMultiRequest(read.reader);
  if (multi.ops.length > (read.config.multiRead.maxOps ?? Infinity)) return ErrorCode.BADARGUMENTS;
  const error = multi.kind === 'write' ? ErrorCode.MARSHALLINGERROR : answerAll(read, multi.ops);
  writeMultiEnd(read.writer);
  return error;
}

function answerAll(read: ReadContext, ops: readonly MultiReadOp[]): ErrorCode {
  const { writer } = read;
  const maxOffset = writer.offset + MAX_REPLY_BYTES;
  let bytesLeft = read.config.multiRead.maxResponseBytes ?? Infinity;
  for (const { type, request } of ops) {
    if (request.path === null) return ErrorCode.MARSHALLINGERROR;
    const start = writer.offset;
    bytesLeft -= answer(read, type, request.path);
    if (bytesLeft < 0 || writer.offset > maxOffset) {
      writer.offset = start;
      return ErrorCode.BADARGUMENTS;
    }
  }
  return ErrorCode.OK;
}

/** Writes one result, and returns how much it counts for `multiRead.maxResponseBytes`. */
function answer(read: ReadContext, type: MultiReadOp['type'], path: string): number {
  const { tree, writer } = read;
  const node = tree.find(path);
  const error = readError(read, node);
  if (error !== ErrorCode.OK) {
    writeError(read, error);
    return 0;
  }
  writeMultiResultHeader(writer, type, 0);
  if (type === OpCode.getData) {
    const dataBytes = tree.dataLength(node);
    read.traffic.readPath(path, dataBytes);
    tree.writeDataAndStat(node, writer);
    return dataBytes;
  }
  read.traffic.readPath(path, tree.childNamesBytes(node));
  // The number of names does not count.
  const namesAt = writer.offset + 4;
  tree.writeChildren(node, writer);
  return sizeOfNames(writer.buffer.subarray(namesAt, writer.offset));
}

/**
 * Returns the size of encoded names as Apache's server counts it: four for each name, and one for
 * each character. No valid name has a character beyond U+FFFF, which Java would count twice.
 */
function sizeOfNames(names: Buffer): number {
  let size = names.length;
  if (isAscii(names)) return size;
  for (let at = 0; at < names.length;) {
    const end = at + 4 + names.readInt32BE(at);
    for (at += 4; at < end; at++) if ((names[at]! & 0xc0) === 0x80) size -= 1;
  }
  return size;
}

function writeError({ writer }: ReadContext, err: ErrorCode): void {
  writeMultiResultHeader(writer, OpCode.error, err);
  writeErrorResponse(writer, { err });
}

function readError(read: ReadContext, node: number): ErrorCode {
  if (node < 0) return ErrorCode.NONODE;
  return read.permits(node, Permission.READ) ? ErrorCode.OK : ErrorCode.NOAUTH;
}
