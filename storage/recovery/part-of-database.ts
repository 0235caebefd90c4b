import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { Database } from '../database.ts';
import type { DataTreeOptions } from '../tree/data-tree.ts';
import { PersistedOffset, pathOf } from '../tree/node-record.ts';
import { longAt } from '../txn/long-view.ts';

/** Returns whether to keep a node. Its parent must be kept too. */
export type KeepNode = (path: string, ephemeralOwner: Int64) => boolean;

export type PartOptions = {
  readonly tree: DataTreeOptions;
  readonly keepNode: KeepNode;
  readonly keepSessions: boolean;
};

/**
 * Returns a new database with some of the nodes of another one. Each node keeps its data, ACL and
 * Stat, so a parent keeps its cversion and pzxid even if children are left out. The zxid stays the
 * same. The digest and the usage of quotas are computed from the nodes that are kept.
 */
export function partOfDatabase(database: Database, options: PartOptions): Database {
  const part = new Database(options.tree, 'none');
  const loader = part.tree.beginLoad();
  /** Maps ACL ids of the old tree to those of the new one. */
  const aclIds = new Map<number, number>();
  database.tree.forEachNode((image) => {
    const path = pathOf(image) || '/';
    const owner = longAt(image.stat, image.statAt + PersistedOffset.EPHEMERAL_OWNER);
    if (path !== '/' && !options.keepNode(path, owner)) return;
    const aclId = aclIds.get(image.aclKey) ?? loader.acl(image.acl);
    aclIds.set(image.aclKey, aclId);
    assert(loader.add(image, aclId) >= 0, `all nodes of a tree must be accepted: ${path}`);
  });
  assert(loader.finish() === null, 'no path may occur in a tree twice');
  if (options.keepSessions) {
    for (const [key, session] of database.sessions) part.sessions.set(key, session);
  }
  part.lastProcessedZxid = database.lastProcessedZxid;
  return part;
}
