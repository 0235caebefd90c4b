import { ErrorCode } from '../../../protocol/error-code.ts';
import { ListFilter } from '../../../protocol/keeper.ts';
import { Permission } from '../../../protocol/permission.ts';
import { STAT_BYTES } from '../../../storage/tree/memory/stat-layout.ts';
import type { ReadContext } from './read-context.ts';

const LENGTH_BYTES = 4;

/** What a list returns of each child besides its name. */
type Details = { readonly withStat: boolean; readonly withData: boolean };

const NAMES_ONLY: Details = { withStat: false, withData: false };

/** Executes filteredList: getChildren2, for all children or for those of one kind. */
export function filteredList(read: ReadContext): ErrorCode {
  return list(read, false);
}

/** Executes listWithStatAndData: a filteredList, followed by Stats and data of the children. */
export function listWithStatAndData(read: ReadContext): ErrorCode {
  return list(read, true);
}

/** Names alone need READ on the parent. Anything else needs it on every child, too. */
function list(read: ReadContext, hasDetails: boolean): ErrorCode {
  const { reader, tree, writer } = read;
  const node = read.readNode('FilteredListRequest.path');
  const watch = reader.readBool();
  const filter = reader.readByte();
  const details = hasDetails
    ? { withStat: reader.readBool(), withData: reader.readBool() }
    : NAMES_ONLY;
  if (filter < ListFilter.ALL || filter > ListFilter.EPHEMERAL) return ErrorCode.BADARGUMENTS;
  if (node < 0) return ErrorCode.NONODE;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  const start = writer.offset;
  let children: readonly number[] = [];
  if (filter === ListFilter.ALL && !details.withStat && !details.withData) {
    // It costs what getChildren2 does, which has no limit outside of a multiRead.
    tree.writeChildren(node, writer);
  } else {
    const selected = select(read, node, filter, details);
    if (typeof selected === 'number') return selected;
    children = selected;
    writer.writeCount(children.length);
    const skippedBytes = tree.pathLength(node) + 1;
    for (const child of children) tree.writePath(child, skippedBytes, writer);
  }
  tree.writeStat(node, writer);
  if (hasDetails) writeDetails(read, children, details);
  if (watch) read.watch('children');
  read.recordBytes(writer.offset - start);
  return ErrorCode.OK;
}

/** Returns the children that pass the filter, and reserves the space for them in the reply. */
function select(
  read: ReadContext,
  parent: number,
  filter: number,
  { withStat, withData }: Details,
): readonly number[] | ErrorCode {
  const { tree, budget } = read;
  if (!budget.spend(tree.childCount(parent), 0)) return ErrorCode.BADARGUMENTS;
  const mayRead = read.readableNodes();
  const fixedBytes = LENGTH_BYTES - tree.pathLength(parent) - 1 + (withStat ? STAT_BYTES : 0);
  const children: number[] = [];
  let bytes = 0;
  for (let child = tree.firstChild(parent); child >= 0; child = tree.nextSibling(child)) {
    if (!mayRead(child)) return ErrorCode.NOAUTH;
    const isWanted =
      filter === ListFilter.ALL || tree.isEphemeral(child) === (filter === ListFilter.EPHEMERAL);
    if (!isWanted) continue;
    children.push(child);
    bytes += fixedBytes + tree.pathLength(child);
    if (withData) bytes += LENGTH_BYTES + tree.dataLength(child);
  }
  if (!budget.spend(0, bytes)) return ErrorCode.BADARGUMENTS;
  read.writer.reserve(bytes + STAT_BYTES + 3 * LENGTH_BYTES);
  return children;
}

function writeDetails(
  { tree, writer }: ReadContext,
  children: readonly number[],
  { withStat, withData }: Details,
): void {
  writer.writeCount(withStat ? children.length : 0);
  if (withStat) for (const child of children) tree.writeStat(child, writer);
  writer.writeCount(withData ? children.length : 0);
  if (withData) for (const child of children) tree.writeData(child, writer);
}
