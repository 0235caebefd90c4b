/**
 * The snapshot as Apache ZooKeeper writes it (`FileSnap`, `SnapStream`, `SerializeUtils`,
 * `DataTree.serialize`):
 *
 *     snapshot = header body seal [digest seal] [lastZxid seal]
 *     header   = magic:int ("ZKSN")  version:int (2)  dbid:long (−1)
 *     body     = count:int  {session:long timeout:int}*
 *                count:int  {aclKey:long acl:vector<ACL>}*  node*  end
 *     node     = path:ustring  data:buffer  aclKey:long  StatPersisted (60 bytes)
 *     end      = path:ustring ("/")
 *     seal     = adler32:long  mark:ustring ("/")
 *     digest   = zxid:long  version:int  digest:long
 *                (before version 2, digest:ustring in hexadecimal)
 *     lastZxid = zxid:long
 *
 * The root is the first node and has an empty path. A parent comes before its children. The
 * checksum covers all bytes before it, including earlier seals. The settings of the server that
 * wrote the file determine which of the last two sections exist. A learner receives only the body,
 * over the network.
 *
 * A file can be compressed, which the suffix of its name shows: `.gz`, or `.snappy` (see
 * snappy-stream.ts).
 */
import type { Int64 } from 'jute-ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import type { ReadableFile } from '../ports.ts';
import { STAT_PERSISTED_BYTES } from '../tree/node-record.ts';
import { SNAPPY_MAGIC } from './snappy-stream.ts';

/** "ZKSN". */
export const SNAPSHOT_MAGIC = 0x5a4b534e;
export const SNAPSHOT_VERSION = 2;
export const SNAPSHOT_HEADER_BYTES = 16;
/** The string "/", which ends the nodes and every seal. */
export const SNAPSHOT_MARK: Buffer = Buffer.of(0, 0, 0, 1, 0x2f);
export const SEAL_BYTES = 13;
/** Size of the part of a node after its data: the key of its ACL, and its Stat. */
export const NODE_TAIL_BYTES: number = 8 + STAT_PERSISTED_BYTES;

/** A session that existed at the time of the snapshot. */
export type SnapshotSession = { readonly id: Int64; readonly timeoutMs: number };

/**
 * An ACL list and the key by which nodes refer to it. The key is a safe integer; Apache's server
 * counts up from 1.
 */
export type SnapshotAcl = { readonly key: number; readonly acl: readonly ACL[] };

/** The tree digest after a transaction. A zxid of 0 means that there was no digest. */
export type SnapshotDigest = {
  readonly zxid: Int64;
  /** See DIGEST_VERSION. */
  readonly version: number;
  readonly value: Int64;
};

/** The sections after the nodes; null if a section does not exist. */
export type SnapshotTrailer = {
  readonly digest: SnapshotDigest | null;
  readonly lastProcessedZxid: Int64 | null;
};

/** 'file': a snapshot file with header and seals. 'body': the part that a learner receives. */
export type SnapshotForm = 'file' | 'body';

/** `snapshot.compression.method`. */
export type SnapshotCompression = 'none' | 'gz' | 'snappy';

export type SnapshotFileName = {
  /**
   * zxid of the last transaction that is completely in the snapshot. If the tree changed while the
   * snapshot was taken, it may contain parts of later ones.
   */
  readonly zxid: Int64;
  readonly compression: SnapshotCompression;
};

/** Returns `snapshot.<zxid>`, with `.gz` or `.snappy` if compressed. */
export function snapshotFileName({ zxid, compression }: SnapshotFileName): string {
  const name = `snapshot.${int64ToHex(zxid)}`;
  return compression === 'none' ? name : `${name}.${compression}`;
}

/**
 * Returns the zxid and compression in the name of a snapshot file; null if the name does not have
 * exactly this format.
 *
 * deviates: Apache's server also accepts `snapshot.5.bak` as a snapshot of zxid 5.
 */
export function parseSnapshotFileName(name: string): SnapshotFileName | null {
  const match = /^snapshot\.([0-9a-fA-F]{1,16})(?:\.(gz|snappy))?$/.exec(name);
  const zxid = int64FromHex(match?.[1] ?? '');
  if (zxid === undefined) return null;
  const compression = match?.[2] === 'gz' ? 'gz' : match?.[2] === 'snappy' ? 'snappy' : 'none';
  return { zxid, compression };
}

const GZIP_MAGIC: Buffer = Buffer.of(0x1f, 0x8b);

/** Returns the compression of a snapshot by its first eight bytes. */
export function compressionOfBytes(first: Buffer): SnapshotCompression {
  if (first.subarray(0, GZIP_MAGIC.length).equals(GZIP_MAGIC)) return 'gz';
  return first.subarray(0, SNAPPY_MAGIC.length).equals(SNAPPY_MAGIC) ? 'snappy' : 'none';
}

/**
 * Returns whether a file appears to be a complete snapshot. Reads only a few bytes: an uncompressed
 * file must end with the mark of a seal, a compressed one must begin with its magic
 * (SnapStream.isValidSnapshot). This quickly distinguishes snapshots from the leftovers of a crash,
 * but does not detect all damage.
 */
export async function looksLikeSnapshot(
  file: ReadableFile,
  compression: SnapshotCompression,
): Promise<boolean> {
  if (compression !== 'none')
    return holds(file, compression === 'gz' ? GZIP_MAGIC : SNAPPY_MAGIC, 0);
  return file.bytes >= 10 && holds(file, SNAPSHOT_MARK, file.bytes - SNAPSHOT_MARK.length);
}

async function holds(file: ReadableFile, expected: Buffer, position: number): Promise<boolean> {
  const found = Buffer.alloc(expected.length);
  const bytes = await file.read(found, 0, found.length, position);
  return bytes === found.length && found.equals(expected);
}
