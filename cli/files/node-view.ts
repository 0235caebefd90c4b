import type { Int64 } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { int64Key, int64ToNumber } from '../../protocol/int64.ts';
import { OPEN_ACL_UNSAFE } from '../../protocol/permission.ts';
import type { Lifetime } from '../../storage/history-types.ts';
import type { DataTree } from '../../storage/tree/data-tree.ts';
import {
  dataOf,
  OPEN_ACL_KEY,
  pathOf,
  type SnapshotNode,
  statOf,
} from '../../storage/tree/node-record.ts';
import { EphemeralType, ephemeralType, ttlOfOwner } from '../../storage/txn/ephemeral-type.ts';
import type { WallClock } from '../output/output.ts';
import {
  aclText,
  dataJson,
  dataText,
  hexText,
  isOpenAcl,
  pathText,
  sizeText,
} from '../output/value-text.ts';

const PERSISTENT: Lifetime = { kind: 'persistent' };
const CONTAINER: Lifetime = { kind: 'container' };
const RULES = { extendedTypesEnabled: true, emulate353TtlNodes: false } as const;

/** The sessions and ACL lists of a snapshot, which precede the nodes that refer to them. */
export class SnapshotTables {
  /** By int64Key of the id. */
  readonly sessions: Map<string, { readonly id: Int64; readonly timeoutMs: number }> = new Map();
  readonly #acls: Map<number, readonly ACL[]> = new Map([[OPEN_ACL_KEY, OPEN_ACL_UNSAFE]]);

  session(id: Int64, timeoutMs: number): void {
    this.sessions.set(int64Key(id), { id, timeoutMs });
  }

  acl(key: number, acl: readonly ACL[]): void {
    this.#acls.set(key, acl);
  }

  /**
   * Returns the ACL of a node; null if the list is not in the snapshot. The logs after it then
   * contain it.
   */
  aclOf(node: SnapshotNode): readonly ACL[] | null {
    return this.#acls.get(node.aclKey) ?? null;
  }

  /**
   * Returns the kind of a node from its owner. Whether an owner can encode a TTL is a setting of
   * the server (`extendedTypesEnabled`), which no file contains; the id of an existing session is
   * always a session.
   */
  kindOf(owner: Int64): Lifetime {
    const { hi, lo } = owner;
    if (hi === 0 && lo === 0) return PERSISTENT;
    if (this.sessions.has(int64Key(owner))) return { kind: 'ephemeral', session: owner };
    switch (ephemeralType(hi, lo, RULES)) {
      case EphemeralType.CONTAINER:
        return CONTAINER;
      case EphemeralType.TTL:
        return { kind: 'ttl', ttlMs: ttlOfOwner(owner) };
      default:
        return { kind: 'ephemeral', session: owner };
    }
  }
}

/** Returns the path in the tree; that of the root is `/`. */
export function treePathOf(node: SnapshotNode): string {
  return node.pathBytes === 0 ? '/' : pathOf(node);
}

/** Calls `visit` with each znode of a tree, and its slot. */
export function visitNodes(
  tree: DataTree,
  visit: (node: SnapshotNode, slot: number) => void,
): void {
  tree.forEachNode((it) => visit(it, tree.findBytes(it.bytes, it.pathAt, it.pathBytes)));
}

export type NodeViewOptions = {
  readonly tables: SnapshotTables;
  readonly time: WallClock;
  readonly withData: boolean;
};

/** Returns a znode as one line. */
export function nodeText(node: SnapshotNode, { tables, time, withData }: NodeViewOptions): string {
  const stat = statOf(node);
  const kind = tables.kindOf(stat.ephemeralOwner);
  const acl = tables.aclOf(node);
  const data = dataOf(node);
  const parts = [
    pathText(treePathOf(node)),
    sizeText(data === null ? null : data.length),
    ...kindParts(kind, tables),
    `version ${stat.version}`,
    `cversion ${stat.cversion}`,
    `aversion ${stat.aversion}`,
    `czxid ${hexText(stat.czxid)}`,
    `mzxid ${hexText(stat.mzxid)}`,
    `pzxid ${hexText(stat.pzxid)}`,
    `ctime ${time.format(int64ToNumber(stat.ctime))}`,
    `mtime ${time.format(int64ToNumber(stat.mtime))}`,
  ];
  if (acl === null) parts.push(`acl not in the snapshot (key ${node.aclKey})`);
  else if (!isOpenAcl(acl)) parts.push(`acl ${aclText(acl)}`);
  if (withData) parts.push(`data ${dataText(data)}`);
  return parts.join('  ');
}

function kindParts(kind: Lifetime, { sessions }: SnapshotTables): string[] {
  switch (kind.kind) {
    case 'persistent':
      return [];
    case 'container':
      return ['container'];
    case 'ttl':
      return [`ttl ${kind.ttlMs} ms`];
    case 'ephemeral': {
      const gone = sessions.has(int64Key(kind.session)) ? '' : ', which does not exist';
      return [`ephemeral of ${hexText(kind.session)}${gone}`];
    }
  }
}

/** Returns a znode as JSON; the fields of the Stat have ZooKeeper's names. */
export function nodeJson(
  node: SnapshotNode,
  { tables, time, withData }: NodeViewOptions,
): Record<string, unknown> {
  const stat = statOf(node);
  const kind = tables.kindOf(stat.ephemeralOwner);
  const acl = tables.aclOf(node);
  const data = dataOf(node);
  return {
    path: treePathOf(node),
    kind: kind.kind,
    ...(kind.kind === 'ttl' ? { ttlMs: kind.ttlMs } : {}),
    dataBytes: data === null ? null : data.length,
    ...(withData ? dataJson(data) : {}),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    czxid: hexText(stat.czxid),
    mzxid: hexText(stat.mzxid),
    pzxid: hexText(stat.pzxid),
    ctime: time.format(int64ToNumber(stat.ctime)),
    mtime: time.format(int64ToNumber(stat.mtime)),
    ephemeralOwner: hexText(stat.ephemeralOwner),
    acl: acl === null ? null : aclText(acl),
  };
}
