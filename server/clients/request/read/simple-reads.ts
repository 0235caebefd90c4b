/** The reads of one znode. Socket threads execute those that need only a NodeRead, too. */
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { NodeRead, ReadableNodes } from './node-read.ts';
import type { ReadContext } from './read-context.ts';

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

export function getChildren(read: NodeRead): ErrorCode {
  return listChildren(read, false);
}

/** Executes getChildren2: the node's Stat follows the list. */
export function getChildren2(read: NodeRead): ErrorCode {
  return listChildren(read, true);
}

function listChildren(read: NodeRead, withStat: boolean): ErrorCode {
  const node = read.readNode('GetChildrenRequest.path');
  const watch = read.reader.readBool();
  if (node < 0) return ErrorCode.NONODE;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  if (watch) read.watch('children');
  read.recordTraffic(node, 'children');
  if (read.sharesBody(node, withStat ? 'children and stat' : 'children')) return ErrorCode.OK;
  read.tree.writeChildren(node, read.writer);
  if (withStat) read.tree.writeStat(node, read.writer);
  return ErrorCode.OK;
}

/** Executes getAllChildrenNumber, which counts the nodes below a path at any depth. */
export function getAllChildrenNumber(read: ReadContext): ErrorCode {
  const node = read.readNode('GetAllChildrenNumberRequest.path');
  if (node < 0) return ErrorCode.NONODE;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  // Apache's server has the root under two names, "" and "/", and counts "/" as a node below "".
  const alias = read.pathIsEmpty ? 1 : 0;
  read.writer.writeInt(read.tree.descendantCount(node) + alias);
  return ErrorCode.OK;
}
