import { copyFromShared, copyWords, WORD_COPY_BYTES } from '../../lib/copy-bytes.ts';
import type { StatPersisted } from '../../protocol/generated/data.ts';
import { longAt, setLong } from '../txn/long-view.ts';

/**
 * A persisted znode, described by the offsets of its parts. A cut of the tree emits it (NodeImage),
 * and snapshots are read and written with it. One object is reused for many nodes: its fields and
 * bytes are valid only until the function that receives it returns.
 */
export type SnapshotNode = {
  /** Contains path and data. */
  bytes: Buffer;
  /** The same bytes as `bytes`. */
  view: DataView;
  pathAt: number;
  /**
   * Size of the path in UTF-8. The root's path has 0 bytes; every other path starts with a slash.
   */
  pathBytes: number;
  /** Follows the path and the size of the data as an int: path bytes, data:buffer. */
  dataAt: number;
  /** Size of the data; −1 if it is null. */
  dataBytes: number;
  /**
   * Refers to an ACL list in the table that came before the nodes; OPEN_ACL_KEY is always valid. A
   * safe integer.
   */
  aclKey: number;
  /** Contains an encoded StatPersisted from `statAt` on (see PersistedOffset). */
  stat: DataView;
  statAt: number;
};

/**
 * Offsets of the fields in an encoded StatPersisted. The fields before these have the same offsets
 * as in a Stat.
 *
 *   StatPersisted = czxid:long mzxid:long ctime:long mtime:long version:int cversion:int
 *                   aversion:int ephemeralOwner:long pzxid:long
 *
 * cversion counts only creates, and ephemeralOwner is raw (see ephemeral-type.ts).
 */
export const PersistedOffset = {
  MZXID: 8,
  MTIME: 24,
  CVERSION: 36,
  AVERSION: 40,
  EPHEMERAL_OWNER: 44,
  PZXID: 52,
} as const;

/** Size of an encoded StatPersisted. */
export const STAT_PERSISTED_BYTES = 60;

/** ACL key for `world:anyone` with all permissions, which is not in the table. */
export const OPEN_ACL_KEY = -1;

/** Copies path bytes and data:buffer to `at` of a buffer and its view. Returns their end. */
export function copyContent(node: SnapshotNode, to: Buffer, view: DataView, at: number): number {
  const { pathAt } = node;
  const bytes = node.dataAt + Math.max(node.dataBytes, 0) - pathAt;
  if (bytes <= WORD_COPY_BYTES) copyWords(node.view, pathAt, view, at, bytes);
  else copyFromShared(node.bytes.subarray(pathAt, pathAt + bytes), to, at);
  return at + bytes;
}

/** Returns the path as a string; '' for the root. For messages and code that need not be fast. */
export function pathOf(node: SnapshotNode): string {
  return node.bytes.toString('utf8', node.pathAt, node.pathAt + node.pathBytes);
}

/** Returns a view of the data; null if it is null. */
export function dataOf(node: SnapshotNode): Buffer | null {
  if (node.dataBytes < 0) return null;
  return node.bytes.subarray(node.dataAt, node.dataAt + node.dataBytes);
}

export function statOf({ stat, statAt }: Pick<SnapshotNode, 'stat' | 'statAt'>): StatPersisted {
  return {
    czxid: longAt(stat, statAt),
    mzxid: longAt(stat, statAt + 8),
    ctime: longAt(stat, statAt + 16),
    mtime: longAt(stat, statAt + 24),
    version: stat.getInt32(statAt + 32),
    cversion: stat.getInt32(statAt + PersistedOffset.CVERSION),
    aversion: stat.getInt32(statAt + PersistedOffset.AVERSION),
    ephemeralOwner: longAt(stat, statAt + PersistedOffset.EPHEMERAL_OWNER),
    pzxid: longAt(stat, statAt + PersistedOffset.PZXID),
  };
}

/** Returns a node with the given parts. For code that need not be fast. */
export function snapshotNode(parts: {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly aclKey: number;
  readonly stat: StatPersisted;
}): SnapshotNode {
  const path = Buffer.from(parts.path === '/' ? '' : parts.path, 'utf8');
  const { stat } = parts;
  const view = new DataView(new ArrayBuffer(STAT_PERSISTED_BYTES));
  setLong(view, 0, stat.czxid);
  setLong(view, 8, stat.mzxid);
  setLong(view, 16, stat.ctime);
  setLong(view, 24, stat.mtime);
  view.setInt32(32, stat.version);
  view.setInt32(PersistedOffset.CVERSION, stat.cversion);
  view.setInt32(PersistedOffset.AVERSION, stat.aversion);
  setLong(view, PersistedOffset.EPHEMERAL_OWNER, stat.ephemeralOwner);
  setLong(view, PersistedOffset.PZXID, stat.pzxid);
  const dataBytes = parts.data === null ? -1 : parts.data.length;
  const size = Buffer.alloc(4);
  size.writeInt32BE(dataBytes);
  const bytes = Buffer.concat([path, size, parts.data ?? Buffer.alloc(0)]);
  return {
    bytes,
    view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
    pathAt: 0,
    pathBytes: path.length,
    dataAt: path.length + size.length,
    dataBytes,
    aclKey: parts.aclKey,
    stat: view,
    statAt: 0,
  };
}
