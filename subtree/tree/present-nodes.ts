/** Reads what a tree has at the places that are about to be written. */

import type { TextMap } from '../../lib/text-map.ts';
import type { Stat } from '../../protocol/generated/data.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import { parentPath, ROOT_PATH } from '../../protocol/path.ts';
import { ApiError } from '../api/api-error.ts';
import { Pace } from './pace.ts';
import type { TreeEntry, TreePort, Unread } from './tree-port.ts';
import { prefixOf, type TreeRequest } from './tree-walk.ts';

export type PresentNode = Omit<TreeEntry, 'data'> & {
  /** 'unknown' if the user has the permission ADMIN, but not READ. */
  readonly data: Buffer | null | 'unknown';
};

/** Znodes that a port is asked for at a time. */
const MAX_PATHS = 256;

/** Reads znodes that come parents first. Those below a missing one need no request. */
export class PresentNodes {
  readonly #tree: TreePort;
  readonly #pace: Pace;
  /** The prefix of the paths below the last missing znode. */
  #missing: string | null = null;

  constructor({ tree, clock, signal }: TreeRequest) {
    this.#tree = tree;
    this.#pace = new Pace(clock, signal);
  }

  /** Yields each item with the znode at its path, as many at a time as suit the port. */
  async *beside<Item extends { readonly path: string }>(
    items: readonly Item[],
  ): AsyncGenerator<(readonly [Item, PresentNode | Unread])[]> {
    for (let at = 0; at < items.length;) {
      await this.#pace.step();
      const pairs: (readonly [Item, PresentNode | Unread])[] = [];
      while (at < items.length && this.#isMissing(items[at]!.path))
        pairs.push([items[at++]!, 'missing']);
      const paths = items.slice(at, at + MAX_PATHS).map(({ path }) => path);
      for (const node of paths.length === 0 ? [] : await readPresent(this.#tree, paths)) {
        const item = items[at++]!;
        if (node === 'missing' && !this.#isMissing(item.path)) this.#missing = prefixOf(item.path);
        pairs.push([item, node]);
      }
      yield pairs;
    }
  }

  #isMissing(path: string): boolean {
    return this.#missing !== null && path.startsWith(this.#missing);
  }
}

/** Reads the first of some znodes, at least one. */
export async function readPresent(
  tree: TreePort,
  paths: readonly string[],
): Promise<(PresentNode | Unread)[]> {
  const withoutData = async (path: string): Promise<PresentNode | Unread> => {
    const head = (await tree.read([path], 'head'))[0]!;
    return typeof head === 'string' ? head : { ...head, data: 'unknown' };
  };
  const entries = await tree.read(paths, 'all');
  return Promise.all(
    entries.map((it, at) => (it === 'denied' ? withoutData(paths[at]!) : withCertainSequence(it))),
  );
}

/** Of the sequence on ClickHouse Keeper, it is only certain that each child has taken a number. */
function withCertainSequence(entry: TreeEntry | 'missing'): TreeEntry | 'missing' {
  if (entry === 'missing' || entry.isOfKeeper !== true) return entry;
  return { ...entry, stat: { ...entry.stat, cversion: entry.stat.numChildren } };
}

/** Returns whether a znode exists, also if it may not be read. */
export async function isPresent(tree: TreePort, path: string): Promise<boolean> {
  return (await tree.read([path], 'stat'))[0] !== 'missing';
}

/** Returns whether a znode ends with a session. */
export function hasOwner({ ephemeralOwner }: Pick<Stat, 'ephemeralOwner'>): boolean {
  return ephemeralOwner.hi !== 0 || ephemeralOwner.lo !== 0;
}

/** Returns whether two znodes are known to end in different ways. */
export function isOtherKind(a: NodeLifetime | undefined, b: NodeLifetime | undefined): boolean {
  return a !== undefined && b !== undefined && (a.kind !== b.kind || a.ttlMs !== b.ttlMs);
}

/**
 * Returns the ancestors of a path that do not exist, parents first.
 *
 * @param exists what earlier operations will have created or deleted
 */
export async function missingParents(
  tree: TreePort,
  path: string,
  exists?: TextMap<boolean>,
): Promise<string[]> {
  const missing: string[] = [];
  let characters = 0;
  for (let parent = parentPath(path); parent !== ROOT_PATH; parent = parentPath(parent)) {
    if (exists?.get(parent) ?? (await isPresent(tree, parent))) break;
    missing.push(parent);
    characters += parent.length;
    if (characters <= tree.maxRequestBytes) continue;
    throw new ApiError(
      'TOO_LARGE',
      'the missing parents exceed jute.maxbuffer',
      'create them in parts',
    );
  }
  return missing.reverse();
}
