import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { NodeRead, ReadableNodes } from './node-read.ts';

/**
 * Executes getData. The path is not validated: there is no node at an invalid path. No watch is set
 * if the node does not exist.
 */
export function getData(read: NodeRead<ReadableNodes>): ErrorCode {
  const node = read.readNode('GetDataRequest.path');
  const watch = read.reader.readBool();
  if (node < 0) return ErrorCode.NONODE;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  if (watch) read.watch('data');
  read.recordTraffic(node, 'data');
  if (!read.sharesBody(node, 'data and stat')) read.tree.writeDataAndStat(node, read.writer);
  return ErrorCode.OK;
}
