import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { Database } from '../database.ts';
import type { DataTreeOptions } from '../tree/data-tree.ts';
import type { NodeImage } from '../tree/node-image.ts';
import { PersistedOffset, pathOf, type SnapshotNode } from '../tree/node-record.ts';
import type { TreeLoader } from '../tree/tree-loader.ts';
import { longAt } from '../txn/long-view.ts';

/** Returns whether to keep a node. Its parent must be kept too. */
export type KeepNode = (path: string, ephemeralOwner: Int64) => boolean;

export type PartOptions = {
  readonly tree: DataTreeOptions;
  readonly keepNode: KeepNode;
  readonly keepSessions: boolean;
};

/** Number of nodes per step. */
const STEP_NODES = 4096;

/**
 * Returns a new database with some of the nodes of another one. Each node keeps its data, ACL and
 * Stat, so a parent keeps its cversion and pzxid even if children are left out. The zxid stays the
 * same. The digest and the usage of quotas are computed from the nodes that are kept.
 */
export function partOfDatabase(database: Database, options: PartOptions): Database {
  const part = new Database(options.tree, 'none');
  const loader = part.tree.beginLoad();
  const sink = new PartSink(loader, options.keepNode);
  const cut = database.beginFullCut(sink);
  while (!cut.tree.step(STEP_NODES));
  cut.tree.keep();
  assert(sink.refusal === null, `all nodes of a tree must be accepted: ${sink.refusal}`);
  assert(loader.finish() === null, 'no path may occur in a tree twice');
  if (options.keepSessions) {
    for (const [key, session] of database.sessions) part.sessions.set(key, session);
  }
  part.lastProcessedZxid = database.lastProcessedZxid;
  return part;
}

class PartSink {
  refusal: string | null = null;
  readonly #loader: TreeLoader;
  readonly #keepNode: KeepNode;
  /** Maps ACL ids of the old tree to those of the new one. */
  readonly #aclIds: Map<number, number> = new Map();

  constructor(loader: TreeLoader, keepNode: KeepNode) {
    this.#loader = loader;
    this.#keepNode = keepNode;
  }

  node(image: NodeImage): void {
    const path = pathOf(image) || '/';
    if (path !== '/' && !this.#keepNode(path, ownerOf(image))) return;
    let aclId = this.#aclIds.get(image.aclKey);
    if (aclId === undefined) {
      aclId = this.#loader.acl(image.acl);
      this.#aclIds.set(image.aclKey, aclId);
    }
    if (this.#loader.add(image, aclId) < 0) this.refusal ??= path;
  }

  removed(): void {
    // Never called, because a cut of the whole tree has no removed nodes.
  }
}

function ownerOf({ stat, statAt }: SnapshotNode): Int64 {
  return longAt(stat, statAt + PersistedOffset.EPHEMERAL_OWNER);
}
