/** The znodes that a copy or an export takes from a tree. */

import { escapeUnprintable } from '../../lib/client-text.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import type { Stat } from '../../protocol/generated/data.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { KEEPER_PATH } from '../../protocol/keeper.ts';
import { isSystemPath, ROOT_PATH } from '../../protocol/path.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { countersToKeep } from '../tree/counters.ts';
import { openSubtree, type Subtree, walkedNote, withTop } from '../tree/open-subtree.ts';
import { hasOwner } from '../tree/present-nodes.ts';
import type { TreeEntry } from '../tree/tree-port.ts';
import { type TreeRequest, unreadError, walkIfPresent } from '../tree/tree-walk.ts';
import type { SourceNode } from './export-reader.ts';

/** ClickHouse Keeper has one of these, and a few more at most. */
const KEEPER_MARKS = ['/keeper/api_version', '/keeper/feature_flags'];
const MAX_KEEPER_ZNODES = 20;

/** Returns what a copy keeps of a znode. */
export function toSourceNode(
  path: string,
  entry: Omit<TreeEntry, 'stat'> & { readonly stat: Omit<Stat, 'ctime' | 'mtime'> },
): SourceNode {
  const { data, acl, stat, lifetime } = entry;
  return {
    path,
    data,
    acl,
    isEphemeral: hasOwner(stat),
    lifetime,
    counters: countersToKeep(entry),
  };
}

/**
 * Returns whether a znode is the `/keeper` of the server itself, which no transaction has created.
 * Only ClickHouse Keeper lists it in `/`. There its Stat has no children, so a walk visits none.
 */
export function isKeepersOwn(path: string, { czxid }: Pick<Stat, 'czxid'>): boolean {
  return path === KEEPER_PATH && equalInt64(czxid, INT64_ZERO);
}

export const KEEPER_LEFT_OUT: string = '/keeper belongs to ClickHouse Keeper, and is left out';

/** The source of a copy. All its passes read the same state, if the tree can give one. */
export class CopySource {
  readonly request: TreeRequest;
  readonly path: string;
  readonly #options: { readonly isRecursive: boolean; readonly chroot: string };
  #subtree: Subtree | null = null;
  #hasKinds = true;
  #hasKeeper = false;

  constructor(
    request: TreeRequest,
    path: string,
    options: { readonly isRecursive: boolean; readonly chroot: string },
  ) {
    this.request = request;
    this.path = path;
    this.#options = options;
  }

  /** Resolves with sentences about what a copy of the znodes that were read can lack. */
  async notes(
    pathText: (path: string) => string,
    { isMove }: { readonly isMove: boolean },
  ): Promise<string[]> {
    const whyWalked = this.#subtree?.whyWalked ?? null;
    // A move compares its source again.
    const changed = isMove ? null : await this.#findChange();
    return [
      this.#hasKeeper && KEEPER_LEFT_OUT,
      !this.#hasKinds && UNKNOWN_KINDS,
      whyWalked !== null && walkedNote(whyWalked),
      changed !== null &&
        `clients wrote to the source during the copy, for example at ${pathText(changed)}, so the copy may lack their latest changes and sequence numbers; stop them before a copy that is to replace the source`,
    ].filter((it) => it !== false);
  }

  /** Yields the znodes; of `/`, not the server's own. @throws ApiError NO_NODE, NO_AUTH */
  async *read(onNode?: (path: string, stat: Stat) => Promise<void>): AsyncGenerator<SourceNode> {
    this.#subtree ??= await this.#open();
    for await (const batch of withTop(this.#subtree.batches(), this.path)) {
      for (const { path, entry } of batch) {
        if (this.#isOfServer(path)) continue;
        if (entry === 'denied') throw unreadError(escapeUnprintable(path), entry);
        const { stat, lifetime } = entry;
        if (this.path === ROOT_PATH && isKeepersOwn(path, stat)) {
          this.#hasKeeper = true;
          continue;
        }
        this.#hasKinds &&= lifetime !== undefined;
        if (onNode !== undefined) await onNode(path, stat);
        yield toSourceNode(path, entry);
      }
    }
  }

  async close(): Promise<void> {
    await this.#subtree?.close();
  }

  async #open(): Promise<Subtree> {
    const { request, path } = this;
    if (this.#options.isRecursive) return openSubtree(request, path);
    // Each read of one znode is of one state.
    await request.tree.sync();
    const batches = () => walkIfPresent(request, { path, parts: 'all', depth: 0 });
    return { zxid: request.tree.lastZxid(), batches, close: async () => {}, whyWalked: null };
  }

  /** Resolves with a znode that was written after the first pass began; null if there is none. */
  async #findChange(): Promise<string | null> {
    const { request, path: top } = this;
    if (this.#subtree === null || !this.#options.isRecursive) return null;
    const startZxid = this.#subtree.zxid;
    const isLater = (zxid: Zxid): boolean => compareInt64(zxid, startZxid) > 0;
    await request.tree.sync();
    if (!isLater(request.tree.lastZxid())) return null;
    for await (const batch of walkIfPresent(request, { path: top, parts: 'stat' })) {
      for (const { path, entry } of batch) {
        if (entry === 'denied' || this.#isOfServer(path)) continue;
        if (isLater(entry.stat.mzxid) || isLater(entry.stat.pzxid)) return path;
      }
    }
    return null;
  }

  #isOfServer(path: string): boolean {
    return this.path === ROOT_PATH && isSystemPath(this.#options.chroot + path);
  }
}

export const UNKNOWN_KINDS: string =
  'the source server does not show which znodes are containers or have a TTL, so all count as persistent; okapi export --from DATADIR reads that from its files';

/**
 * Yields the znodes of a whole tree without stored copies of those in which ClickHouse Keeper
 * describes itself. They would make ClickHouse send requests that the destination may lack.
 */
export async function* withoutKeeper(
  nodes: AsyncIterable<SourceNode> | Iterable<SourceNode>,
  onLeftOut: (path: string) => void,
): AsyncGenerator<SourceNode> {
  const held: SourceNode[] = [];
  let count = 0;
  const release = (): SourceNode[] => {
    const some = held.splice(0);
    if (count > MAX_KEEPER_ZNODES || !some.some(({ path }) => KEEPER_MARKS.includes(path)))
      return some;
    for (const { path } of some) onLeftOut(path);
    return [];
  };
  for await (const node of nodes) {
    if (isBelow(node.path, KEEPER_PATH) && ++count <= MAX_KEEPER_ZNODES) held.push(node);
    else {
      if (held.length > 0) yield* release();
      yield node;
    }
  }
  yield* release();
}
