import { type Int64, JuteReader, JuteWriter } from 'jute-ts';
import { copyWords } from '../../lib/copy-bytes.ts';
import { viewOf } from '../../lib/view-of.ts';
import { type ACL, readACL, sizeACL, writeACL } from '../../protocol/generated/data.ts';
import { INT64_ZERO, int64FromNumber, int64ToNumber } from '../../protocol/int64.ts';
import { CheckpointTable } from '../ports.ts';
import type { NodeImage } from '../tree/node-image.ts';
import { copyContent, STAT_PERSISTED_BYTES } from '../tree/node-record.ts';
import type { CheckpointNode } from '../tree/tree-loader.ts';
import { CRC_BYTES, isRecordIntact, sealRecord } from './record-checksum.ts';

/**
 * Records of a checkpoint, big-endian:
 *
 *     record  = crc:int body           crc: CRC-32 of table:int, key:long and body
 *     meta    = version:int zxid:long lastNodeId:long nodeCount:long sessionCount:int flags:int digest:long
 *               [time:long]            with HAS_TIME
 *     acl     = vector<ACL>            by the id that nodes refer to
 *     session = timeoutMs:int
 *     node    = contentCrc:int digest:int acl:int pathBytes:int path data:buffer StatPersisted
 *
 * contentCrc and digest are those of the tree's digest: 0 if the node does not count, or
 * without HAS_DIGEST.
 */
export const CHECKPOINT_VERSION = 1;

/** Bytes of a node's record before its path. */
const NODE_HEAD_BYTES = CRC_BYTES + 16;
/** `flags`: the checkpoint contains digests. */
const HAS_DIGEST = 1;
/** `flags`: the meta record ends with the time of the last transaction. */
const HAS_TIME = 2;
/** Table and key of the meta record in its CRC; it has none of its own. */
const META_TABLE = 0;

/** Meta record of a checkpoint. */
export type CheckpointMeta = {
  /** zxid of the last transaction in the checkpoint. */
  readonly zxid: Int64;
  readonly lastNodeId: number;
  readonly nodeCount: number;
  readonly sessionCount: number;
  /** Tree digest; null if digests were disabled. */
  readonly digest: Int64 | null;
  /** Time of the last transaction, if known. It identifies the history where no digest does. */
  readonly time?: Int64;
};

/** A record that differs from what was written. */
export class DamagedRecordError extends Error {
  override readonly name: string = 'DamagedRecordError';
}

/** A record in a format that this version does not know. */
export class UnknownVersionError extends Error {
  override readonly name: string = 'UnknownVersionError';
}

export function encodeMeta(meta: CheckpointMeta): Buffer {
  const { time } = meta;
  const record = Buffer.alloc(CRC_BYTES + (time === undefined ? 44 : 52));
  const writer = new JuteWriter().reset(record, CRC_BYTES);
  writer.writeInt(CHECKPOINT_VERSION);
  writer.writeLong(meta.zxid);
  writer.writeLong(int64FromNumber(meta.lastNodeId));
  writer.writeLong(int64FromNumber(meta.nodeCount));
  writer.writeInt(meta.sessionCount);
  writer.writeInt((meta.digest === null ? 0 : HAS_DIGEST) | (time === undefined ? 0 : HAS_TIME));
  writer.writeLong(meta.digest ?? INT64_ZERO);
  if (time !== undefined) writer.writeLong(time);
  sealRecord(META_TABLE, 0, 0, viewOf(record), record.length);
  return record;
}

/** @throws DamagedRecordError, UnknownVersionError */
export function decodeMeta(record: Buffer): CheckpointMeta {
  checkRecord(META_TABLE, 0, 0, record, 0, record.length);
  const version = record.readInt32BE(CRC_BYTES);
  if (version !== CHECKPOINT_VERSION) {
    throw new UnknownVersionError(`it has format version ${version}, not ${CHECKPOINT_VERSION}`);
  }
  const reader = new JuteReader().reset(record, CRC_BYTES + 4);
  const zxid = reader.readLong();
  const lastNodeId = int64ToNumber(reader.readLong());
  const nodeCount = int64ToNumber(reader.readLong());
  const sessionCount = reader.readInt();
  const flags = reader.readInt();
  const hasDigest = (flags & HAS_DIGEST) !== 0;
  const digest = reader.readLong();
  const meta = { zxid, lastNodeId, nodeCount, sessionCount, digest: hasDigest ? digest : null };
  return (flags & HAS_TIME) === 0 ? meta : { ...meta, time: reader.readLong() };
}

export function encodeAcl(id: number, acl: readonly ACL[]): Buffer {
  const record = Buffer.alloc(acl.reduce((bytes, entry) => bytes + sizeACL(entry), CRC_BYTES + 4));
  const writer = new JuteWriter().reset(record, CRC_BYTES);
  writer.writeCount(acl.length);
  for (const entry of acl) writeACL(writer, entry);
  sealRecord(CheckpointTable.ACLS, 0, id, viewOf(record), record.length);
  return record;
}

/** @throws DamagedRecordError */
export function decodeAcl(id: number, record: Buffer): readonly ACL[] {
  checkRecord(CheckpointTable.ACLS, 0, id, record, 0, record.length);
  const reader = new JuteReader().reset(record, CRC_BYTES);
  const count = reader.readCount(4);
  return Array.from({ length: count }, () => readACL(reader));
}

export function encodeSession(id: Int64, timeoutMs: number): Buffer {
  const record = Buffer.alloc(CRC_BYTES + 4);
  record.writeInt32BE(timeoutMs, CRC_BYTES);
  sealRecord(CheckpointTable.SESSIONS, id.hi, id.lo, viewOf(record), record.length);
  return record;
}

/** Returns the timeout in ms. @throws DamagedRecordError */
export function decodeSession(id: Int64, record: Buffer): number {
  checkRecord(CheckpointTable.SESSIONS, id.hi, id.lo, record, 0, record.length);
  if (record.length !== CRC_BYTES + 4)
    throw new DamagedRecordError('a session record has the wrong size');
  return record.readInt32BE(CRC_BYTES);
}

/** Encodes the records of nodes, one after the other in the same buffer. */
export class NodeRecordWriter {
  /** Buffer that starts with the record; valid until the next `encode`. */
  buffer: Buffer = Buffer.allocUnsafe(KEPT_BYTES);
  #view: DataView = viewOf(this.buffer);

  /** Encodes a node and returns the size of its record. */
  encode(image: NodeImage): number {
    const { pathBytes, nodeId } = image;
    const dataBytes = Math.max(image.dataBytes, 0);
    const bytes = NODE_HEAD_BYTES + pathBytes + 4 + dataBytes + STAT_PERSISTED_BYTES;
    // An unusually large node must not keep the buffer large.
    if (bytes > this.buffer.length || (this.buffer.length > KEPT_BYTES && bytes <= KEPT_BYTES)) {
      this.buffer = Buffer.allocUnsafe(Math.max(bytes, KEPT_BYTES));
      this.#view = viewOf(this.buffer);
    }
    const view = this.#view;
    view.setInt32(CRC_BYTES, image.contentCrc);
    view.setInt32(CRC_BYTES + 4, image.digest);
    view.setInt32(CRC_BYTES + 8, image.aclKey);
    view.setInt32(CRC_BYTES + 12, pathBytes);
    const statAt = copyContent(image, this.buffer, view, NODE_HEAD_BYTES);
    copyWords(image.stat, image.statAt, view, statAt, STAT_PERSISTED_BYTES);
    sealRecord(CheckpointTable.NODES, Math.floor(nodeId / 0x1_0000_0000), nodeId | 0, view, bytes);
    return bytes;
  }
}

/** Room for a node with the largest data that servers usually accept. */
const KEPT_BYTES = 1 << 21;

/** Decodes a node's record in place: one object serves for all records. */
export class NodeRecord implements CheckpointNode {
  nodeId: number = 0;
  contentCrc: number = 0;
  digest: number = 0;
  aclKey: number = 0;
  bytes: Buffer = NO_BYTES;
  view: DataView = NO_VIEW;
  pathAt: number = 0;
  pathBytes: number = 0;
  dataAt: number = 0;
  dataBytes: number = 0;
  stat: DataView = NO_VIEW;
  statAt: number = 0;

  /**
   * Decodes bytes [start, end).
   *
   * @param isIntact whether the record is known to match its checksum
   * @throws DamagedRecordError
   */
  show(hi: number, lo: number, bytes: Buffer, start: number, end: number, isIntact: boolean): void {
    if (!isIntact) checkRecord(CheckpointTable.NODES, hi, lo, bytes, start, end);
    if (bytes !== this.bytes) {
      this.bytes = bytes;
      this.view = viewOf(bytes);
      this.stat = this.view;
    }
    const { view } = this;
    this.nodeId = nodeIdOf(hi, lo);
    this.contentCrc = view.getInt32(start + 4);
    this.digest = view.getInt32(start + 8);
    this.aclKey = view.getInt32(start + 12);
    this.pathBytes = view.getInt32(start + 16);
    this.pathAt = start + NODE_HEAD_BYTES;
    this.dataAt = this.pathAt + this.pathBytes + 4;
    this.dataBytes = view.getInt32(this.dataAt - 4);
    this.statAt = this.dataAt + Math.max(this.dataBytes, 0);
    if (this.statAt + STAT_PERSISTED_BYTES !== end) {
      throw new DamagedRecordError(
        `the lengths in node ${this.nodeId} do not match the size of its record`,
      );
    }
  }
}

const NO_BYTES: Buffer = Buffer.alloc(0);
const NO_VIEW: DataView = new DataView(new ArrayBuffer(0));

/** Returns a node id from its two halves. */
export function nodeIdOf(hi: number, lo: number): number {
  return hi * 0x1_0000_0000 + (lo >>> 0);
}

function checkRecord(
  table: number,
  hi: number,
  lo: number,
  bytes: Buffer,
  start: number,
  end: number,
): void {
  if (isRecordIntact(table, hi, lo, viewOf(bytes), start, end)) return;
  const name =
    table === META_TABLE ? 'the metadata record' : `${TABLE_NAMES[table]} ${key(hi, lo)}`;
  throw new DamagedRecordError(`${name} does not match its checksum`);
}

const TABLE_NAMES: Readonly<Record<number, string>> = {
  [CheckpointTable.ACLS]: 'ACL',
  [CheckpointTable.SESSIONS]: 'session',
  [CheckpointTable.NODES]: 'node',
};

function key(hi: number, lo: number): string {
  return `0x${nodeIdOf(hi >>> 0, lo).toString(16)}`;
}
