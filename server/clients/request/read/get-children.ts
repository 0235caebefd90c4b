import { ErrorCode } from '../../../../protocol/error-code.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { NodeRead } from './node-read.ts';
import type { ReadContext } from './read-context.ts';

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
