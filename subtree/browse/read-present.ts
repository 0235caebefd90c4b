/** The routes `node` and `children` without `at`. */
import { toApiStat, toHex } from '../api/api-json.ts';
import { DEFAULT_CHILDREN } from '../api/api-query.ts';
import type { ApiPoint } from '../api/api-types.ts';
import type {
  ApiChild,
  ApiTreeChildren,
  ApiTreeNode,
  TreeChildrenQuery,
} from '../api/tree-types.ts';
import { positionOf } from '../tree/sort-names.ts';
import type { TreePort } from '../tree/tree-port.ts';
import { prefixOf, readAll, readOne, type TreeRequest, unreadError } from '../tree/tree-walk.ts';
import type { SortedChildren } from './sorted-children.ts';

/** Characters of names at which a page ends. */
const PAGE_CHARACTERS = 4 << 20;

export async function presentNode({ tree }: TreeRequest, path: string): Promise<ApiTreeNode> {
  await tree.sync();
  const node = await tree.node(path);
  if (typeof node === 'string') throw unreadError(path, node);
  return { at: presentPoint(tree), reach: null, node };
}

export async function presentChildren(
  request: TreeRequest,
  lists: SortedChildren,
  query: TreeChildrenQuery,
): Promise<ApiTreeChildren> {
  const { tree } = request;
  const { path, filter = '', limit = DEFAULT_CHILDREN } = query;
  await tree.sync();
  const { stat } = await readOne(tree, path, 'stat');
  const list = await lists.of(tree, { path, stat, filter });
  if (typeof list === 'string') throw unreadError(path, list);
  const total = list.names.length;
  const offset = startOf(list.names, query);
  const prefix = prefixOf(path);
  let characters = 0;
  const names = list.names.slice(offset, offset + limit).filter((name) => {
    const hasRoom = characters < PAGE_CHARACTERS;
    characters += prefix.length + name.length;
    return hasRoom;
  });
  const entries = await readAll(
    request,
    names.map((name) => prefix + name),
    'stat',
  );
  const children = entries.map((entry, at): ApiChild => {
    const name = names[at]!;
    if (entry === 'missing') return { name, stat: null, isGone: true };
    return { name, stat: entry === 'denied' ? null : toApiStat(entry.stat) };
  });
  const isLast = offset + names.length >= total;
  return {
    children,
    next: isLast ? null : names.at(-1)!,
    endedBy: isLast ? 'end' : names.length < limit ? 'size' : 'limit',
    at: presentPoint(tree),
    reach: null,
    offset,
    total,
    childCount: list.childCount,
  };
}

function presentPoint(tree: TreePort): ApiPoint {
  return { zxid: toHex(tree.lastZxid()), wallMs: null };
}

function startOf(names: readonly string[], { after, from, offset = 0 }: TreeChildrenQuery): number {
  if (from !== undefined) return positionOf(names, from);
  if (after === undefined) return Math.min(offset, names.length);
  const at = positionOf(names, after);
  return names[at] === after ? at + 1 : at;
}
