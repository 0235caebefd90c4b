import { basename } from 'node:path';
import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { Disk, Progress } from '../ports.ts';
import { DigestSum } from '../tree/digest.ts';
import { DIGEST_VERSION } from '../txn/txn-codec.ts';
import type { SnapshotCompression, SnapshotDigest } from './snapshot-format.ts';
import { withProgress } from './snapshot-loader.ts';
import { SnapshotReader, type SnapshotSink } from './snapshot-reader.ts';
import { decompressed, fileChunks, type GzipCodec } from './snapshot-stream.ts';

/**
 * Result of comparing the recorded digest with that of the nodes:
 *
 * - 'equal', 'different': both are of the same txn.
 * - 'later': the recorded digest is of a later txn, because the tree changed during the snapshot.
 *   The tree has this digest only after the logs are replayed.
 * - 'none': there is no recorded digest, or it has another version.
 */
export type ScanVerdict = 'equal' | 'different' | 'later' | 'none';

/** A snapshot file to read. */
export type SnapshotFileSource = {
  readonly kind: 'file';
  readonly path: string;
  /** Compression according to the content, not the name. */
  readonly compression: SnapshotCompression;
  /** Zxid in the file name; null if there is none. */
  readonly zxid: Int64 | null;
};

export type ScanPorts = {
  readonly disk: Pick<Disk, 'openForReading'>;
  readonly gzip: GzipCodec;
  readonly progress: Progress;
  /** Where the sink prints, if it does; the scan waits for it. */
  readonly out?: { drained(): Promise<void> };
};

/** Summary of a snapshot. */
export type SnapshotScan = {
  readonly zxid: Int64 | null;
  readonly nodeCount: number;
  readonly sessionCount: number;
  readonly aclCount: number;
  /** Size of the file; null if there is none. */
  readonly fileBytes: number | null;
  /** Size of the uncompressed content; null if there is no file. */
  readonly bytes: number | null;
  /** Digest in the snapshot; null if there is none. */
  readonly recorded: SnapshotDigest | null;
  /** Digest of the nodes. */
  readonly digest: Int64;
  readonly verdict: ScanVerdict;
  /** Sources of the state if it is not from a single file; see `originText`. */
  readonly origin: string | null;
};

/**
 * Reads a snapshot file, with one node at a time in memory, and computes the digest of its nodes.
 * Nodes can have ACL keys that are not in the table: Apache's server writes such files if a list is
 * new during the snapshot.
 *
 * @throws SnapshotError; the disk's errors; errors of the sink and of `out`
 */
export async function scanSnapshotFile(
  source: SnapshotFileSource,
  ports: ScanPorts,
  sink?: SnapshotSink,
): Promise<SnapshotScan> {
  const { path, compression, zxid } = source;
  const file = await ports.disk.openForReading(path);
  const sum = new DigestSum();
  const summing: SnapshotSink = {
    session: (id, timeoutMs) => sink?.session?.(id, timeoutMs),
    acl: (key, acl) => sink?.acl?.(key, acl),
    node(node, offset) {
      sum.addPersisted(node);
      sink?.node(node, offset);
    },
  };
  const reader = new SnapshotReader(summing, { file: path, allowUnknownAcls: true });
  ports.progress.begin(`reading ${basename(path)}`, file.bytes);
  try {
    const read = withProgress(fileChunks(file), ports.progress);
    for await (const chunk of decompressed(read, compression, { gzip: ports.gzip, file: path })) {
      reader.push(chunk);
      await ports.out?.drained();
    }
    const { nodeCount, sessionCount, aclCount, bytes, digest: recorded } = reader.end();
    const digest = sum.value;
    const verdict = verdictOf(recorded, digest, zxid);
    const sizes = { nodeCount, sessionCount, aclCount, fileBytes: file.bytes, bytes };
    return { zxid, ...sizes, recorded, digest, verdict, origin: null };
  } finally {
    ports.progress.end();
    await file.close();
  }
}

/** @param zxid of the snapshot; null if it is unknown */
export function verdictOf(
  recorded: SnapshotDigest | null,
  digest: Int64,
  zxid: Int64 | null,
): ScanVerdict {
  if (recorded === null || recorded.version !== DIGEST_VERSION) return 'none';
  // Apache's server has no digest before its first txn, and writes 0.
  if (equalInt64(recorded.zxid, INT64_ZERO)) return 'none';
  if (equalInt64(recorded.value, digest)) return 'equal';
  if (zxid === null) return 'later';
  const order = compareInt64(recorded.zxid, zxid);
  // The name of a new leader's snapshot has zxid 0 of its epoch, for which there is no digest yet.
  if (order < 0) return 'none';
  return order > 0 ? 'later' : 'different';
}
