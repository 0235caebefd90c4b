import { viewOf } from '../../lib/view-of.ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { ZOOKEEPER_PATH } from '../../protocol/path.ts';
import type { Database } from '../database.ts';
import { isLostContent } from '../disk/disk-full.ts';
import { readAt } from '../disk/read-file.ts';
import type { ZxidFile } from '../files/data-directories.ts';
import type { Chunks, ReadableFile } from '../ports.ts';
import { SnapshotError } from '../snapshot/snapshot-error.ts';
import { parseSnapshotFileName, SEAL_BYTES } from '../snapshot/snapshot-format.ts';
import { SnapshotReader } from '../snapshot/snapshot-reader.ts';
import { decompressed, fileChunks } from '../snapshot/snapshot-stream.ts';
import type { DataTree } from '../tree/data-tree.ts';
import { dataOf, PersistedOffset, pathOf, type SnapshotNode } from '../tree/node-record.ts';
import { longAt } from '../txn/long-view.ts';
import { DIGEST_VERSION } from '../txn/txn-codec.ts';
import type { StartPorts } from './starting-point.ts';

/** Sizes of the last two sections of a snapshot, with their seals. */
const DIGEST_BYTES = 20 + SEAL_BYTES;
const LAST_ZXID_BYTES = 8 + SEAL_BYTES;

/**
 * Returns whether a snapshot has other znodes than a database of the same zxid. Reads the whole
 * file only if its digest differs, or if neither a digest nor a log can decide. A damaged snapshot
 * proves nothing.
 *
 * @throws the disk's errors
 */
export async function hasOtherState(
  { path, name, zxid }: ZxidFile,
  database: Database,
  logs: readonly ZxidFile[],
  { disk, gzip }: StartPorts,
): Promise<boolean> {
  const compression = parseSnapshotFileName(name)?.compression ?? 'none';
  let file: ReadableFile | undefined;
  try {
    file = await disk.openForReading(path);
    const isEqual = compression === 'none' ? await hasDigestOf(database, file) : null;
    if (isEqual ?? logs.some((log) => compareInt64(log.zxid, zxid) <= 0)) return false;
    const chunks = decompressed(fileChunks(file), compression, { gzip, file: path });
    return !(await hasNodesOf(database.tree, chunks, path));
  } catch (error) {
    if (error instanceof SnapshotError || isLostContent(error)) return false;
    throw error;
  } finally {
    await file?.close();
  }
}

/** Returns null if one of the two has no digest for this zxid. */
async function hasDigestOf(
  { tree, lastTxnZxid }: Database,
  file: ReadableFile,
): Promise<boolean | null> {
  const tailBytes = DIGEST_BYTES + LAST_ZXID_BYTES;
  if (!tree.digestEnabled || file.bytes < tailBytes) return null;
  const view = viewOf(await readAt(file, file.bytes - tailBytes, tailBytes));
  const at = [0, LAST_ZXID_BYTES].find(
    (it) => equalInt64(longAt(view, it), lastTxnZxid) && view.getInt32(it + 8) === DIGEST_VERSION,
  );
  return at === undefined ? null : tree.hasDigest(longAt(view, at + 12));
}

async function hasNodesOf(tree: DataTree, chunks: Chunks, file: string): Promise<boolean> {
  let count = 0;
  let isSame = true;
  const node = (each: SnapshotNode): void => {
    const path = pathOf(each);
    // Servers change these without a transaction.
    if (path.startsWith(`${ZOOKEEPER_PATH}/`)) return;
    count++;
    isSame &&= hasNode(tree, path || '/', each);
  };
  const reader = new SnapshotReader({ node }, { file, allowUnknownAcls: true });
  for await (const chunk of chunks) reader.push(chunk);
  reader.end();
  const system = tree.find(ZOOKEEPER_PATH);
  // `nodeCount` has the root twice, as in Apache's server.
  return isSame && count === tree.nodeCount - 1 - (system < 0 ? 0 : tree.descendantCount(system));
}

function hasNode(tree: DataTree, path: string, other: SnapshotNode): boolean {
  const node = tree.find(path);
  if (node < 0) return false;
  const { stat, statAt } = other;
  const [data, otherData] = [tree.data(node), dataOf(other)];
  return (
    equalInt64(tree.mtime(node), longAt(stat, statAt + PersistedOffset.MTIME)) &&
    equalInt64(tree.pzxid(node), longAt(stat, statAt + PersistedOffset.PZXID)) &&
    tree.aversion(node) === stat.getInt32(statAt + PersistedOffset.AVERSION) &&
    (data === null || otherData === null ? data === otherData : data.equals(otherData))
  );
}
