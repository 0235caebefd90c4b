/** Reads of a present or past tree, with the values and errors that commands print. */

import { type NodeStat, toNodeStat } from '../../../client/node-stat.ts';
import { ZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import type { SliceClock } from '../../../subtree/tree/pace.ts';
import type {
  ReadParts,
  TreeEntry,
  TreeReader,
  Unread,
  Walked,
  WalkQuery,
} from '../../../subtree/tree/tree-port.ts';
import { type TreeRequest, walkIfPresent } from '../../../subtree/tree/tree-walk.ts';

export type TreeNode = {
  readonly path: string;
  readonly stat: NodeStat;
  /** Null if the data is null, or was not asked for. */
  readonly data: Buffer | null;
  /** Null if it was not asked for. Without ADMIN, the hash of a digest id is `x`. */
  readonly acl: readonly ACL[] | null;
  readonly lifetime: TreeEntry['lifetime'];
  readonly isOfKeeper?: TreeEntry['isOfKeeper'];
};

/** A step of a walk. `depth` is 0 for the first znode. */
export type WalkEntry =
  | (TreeNode & { readonly kind: 'node'; readonly depth: number })
  /** The ACL forbids reading the znode, so its descendants are unknown. */
  | { readonly kind: 'denied'; readonly path: string; readonly depth: number };

/** A command serves nobody else, so its work needs no slices. */
const NO_SLICES: SliceClock = { monotonicMs: () => 0, afterTurn: (run) => queueMicrotask(run) };

/** Returns what the functions of `subtree/` need to work for a command. */
export function requestOn<Tree extends TreeReader>(tree: Tree): TreeRequest<Tree> {
  return { tree, clock: NO_SLICES, signal: new AbortController().signal };
}

/** Reads one znode. @throws ZkError NONODE, NOAUTH */
export async function readNode(
  tree: TreeReader,
  path: string,
  parts: ReadParts,
): Promise<TreeNode> {
  const entry = (await tree.read([path], parts))[0]!;
  if (typeof entry !== 'string') return toEntry(path, 0, entry);
  const operation = parts === 'stat' ? 'exists' : parts === 'head' ? 'getACL' : 'getData';
  throw toZkError(entry, path, operation);
}

/** Returns the names of the children, sorted. @throws ZkError NONODE, NOAUTH */
export async function childNames(tree: TreeReader, path: string): Promise<string[]> {
  const list = await tree.children(path);
  if (typeof list === 'string') throw toZkError(list, path, 'getChildren');
  return list.names.toSorted();
}

/** Yields the znodes of `walkTree` one by one. @throws ZkError NONODE if the top is missing */
export function walkEntries(tree: TreeReader, query: WalkQuery): AsyncGenerator<WalkEntry> {
  return entriesOf(walkIfPresent(requestOn(tree), query), query.path);
}

/** Yields the znodes of a subtree one by one. @throws ZkError NONODE if there are none */
export async function* entriesOf(
  batches: AsyncIterable<readonly Walked[]>,
  top: string,
): AsyncGenerator<WalkEntry> {
  let isEmpty = true;
  for await (const batch of batches) {
    isEmpty = false;
    for (const { path, depth, entry } of batch) {
      yield entry === 'denied' ? { kind: entry, path, depth } : toEntry(path, depth, entry);
    }
  }
  if (isEmpty) throw toZkError('missing', top, 'read');
}

function toEntry(
  path: string,
  depth: number,
  { stat, data, acl, lifetime, isOfKeeper }: TreeEntry,
): WalkEntry & TreeNode {
  return {
    kind: 'node',
    path,
    depth,
    stat: toNodeStat(stat),
    data,
    acl: acl.length === 0 ? null : acl,
    lifetime,
    isOfKeeper,
  };
}

function toZkError(why: Unread, path: string, operation: string): ZkError {
  const code = why === 'missing' ? ErrorCode.NONODE : ErrorCode.NOAUTH;
  return new ZkError({ code, path, operation });
}
