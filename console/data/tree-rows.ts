/**
 * The tree as a flat list of rows. Only a window of each parent's children is in memory, so the
 * cost of all functions here does not depend on the number of children.
 */

import { childPath } from '../../lib/text/znode-path.ts';
import type { ApiStat } from '../../subtree/api/api-types.ts';
import { lineageOf, nameOf } from './paths.ts';

export type Child = {
  readonly name: string;
  /** Null if the child may not be read. */
  readonly stat: ApiStat | null;
  /** Deleted since the listing, or since the moment that the tree shows. */
  readonly isGone?: boolean;
};

/** What is known of the children of an open parent. */
export type Listing = {
  /** Number of children that match the filter, and of all children. */
  readonly total: number;
  readonly childCount: number;
  /** By position among the matching children. */
  readonly children: ReadonlyMap<number, Child>;
};

export type Row = {
  readonly parent: string;
  readonly depth: number;
  /** Position among `total` siblings. */
  readonly position: number;
  readonly total: number;
  /** Undefined until the child is loaded. */
  readonly path: string | undefined;
  readonly child: Child | undefined;
  readonly isOpen: boolean;
};

/** An open parent. `size` is the number of rows below it; `open` is sorted by position. */
export type Branch = {
  readonly path: string;
  readonly listing: Listing;
  readonly size: number;
  readonly open: readonly { readonly position: number; readonly branch: Branch }[];
};

const NO_CHILDREN: Listing = { total: 0, childCount: 0, children: new Map() };

/** Lays out the rows below `path`. A parent is open if it has a listing. */
export function layOut(listings: ReadonlyMap<string, Listing>, path = '/'): Branch {
  const listing = listings.get(path) ?? NO_CHILDREN;
  const open = [...listing.children]
    .filter(([, { name }]) => listings.has(childPath(path, name)))
    .map(([position, { name }]) => ({ position, branch: layOut(listings, childPath(path, name)) }))
    .sort((a, b) => a.position - b.position);
  return {
    path,
    listing,
    open,
    size: open.reduce((sum, it) => sum + it.branch.size, listing.total),
  };
}

/** Returns the row with an index from 0, which is the root, to `root.size`. */
export function rowAt(root: Branch, index: number): Row {
  if (index > 0) return rowBelow(root, index - 1, 1);
  const child = { name: '/', stat: null };
  return { parent: '', depth: 0, position: 0, total: 1, path: '/', child, isOpen: true };
}

function rowBelow(parent: Branch, offset: number, depth: number): Row {
  let position = offset;
  for (const open of parent.open) {
    if (position <= open.position) break;
    const inner = position - open.position - 1;
    if (inner < open.branch.size) return rowBelow(open.branch, inner, depth + 1);
    position -= open.branch.size;
  }
  const child = parent.listing.children.get(position);
  return {
    parent: parent.path,
    depth,
    position,
    total: parent.listing.total,
    path: child && childPath(parent.path, child.name),
    child,
    isOpen: parent.open.some((it) => it.position === position),
  };
}

/** Returns the index of the row of `path`; undefined if the path has no loaded row. */
export function indexOf(root: Branch, path: string): number | undefined {
  let branch: Branch | undefined = root;
  let index = 0;
  for (const step of lineageOf(path).slice(1)) {
    const position: number | undefined = branch && positionOf(branch.listing, nameOf(step));
    if (branch === undefined || position === undefined) return undefined;
    index += position + 1;
    for (const open of branch.open) if (open.position < position) index += open.branch.size;
    branch = branch.open.find((it) => it.position === position)?.branch;
  }
  return index;
}

export function positionOf({ children }: Listing, name: string): number | undefined {
  for (const [position, child] of children) if (child.name === name) return position;
  return undefined;
}
