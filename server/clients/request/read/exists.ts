import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { NodeRead, ReadableNodes } from './node-read.ts';

/** Executes exists. If the node does not exist, the reply is an error, but the watch is set. */
export function exists(read: NodeRead<ReadableNodes>): ErrorCode {
  const node = read.readNode('ExistsRequest.path');
  const watch = read.reader.readBool();
  if (read.pathHasNul) return ErrorCode.BADARGUMENTS;
  if (node >= 0 && !read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  if (watch) read.watch('data');
  if (node < 0) return ErrorCode.NONODE;
  read.recordTraffic(node, 'stat');
  read.tree.writeStat(node, read.writer);
  return ErrorCode.OK;
}
