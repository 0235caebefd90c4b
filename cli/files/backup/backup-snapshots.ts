import { basename } from 'node:path';
import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { removeIfThere } from '../../../storage/disk/disk-promises.ts';
import { firstBytes, writeNewFile } from '../../../storage/disk/new-file.ts';
import { temporaryPath } from '../../../storage/disk/replace-file.ts';
import type { ZxidFile } from '../../../storage/files/data-directories.ts';
import type { Chunks, Disk, ReadableFile } from '../../../storage/ports.ts';
import {
  isDamage,
  loadCandidate,
  startCandidates,
} from '../../../storage/recovery/starting-point.ts';
import { SnapshotError } from '../../../storage/snapshot/snapshot-error.ts';
import { writeSnapshotFile } from '../../../storage/snapshot/snapshot-file.ts';
import {
  looksLikeSnapshot,
  parseSnapshotFileName,
} from '../../../storage/snapshot/snapshot-format.ts';
import type { SnapshotSink } from '../../../storage/snapshot/snapshot-reader.ts';
import { scanSnapshotFile } from '../../../storage/snapshot/snapshot-scan.ts';
import { crc32Bytes } from '../../../storage/tree/crc32.ts';
import { PersistedOffset, type SnapshotNode } from '../../../storage/tree/node-record.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { treeOptionsOf } from '../load-data.ts';
import type { ShipContext } from './backup-logs.ts';
import type { BackupFile } from './backup-manifest.ts';

/** Result of copying a snapshot. */
export type SnapshotCopy =
  /** The copy is durable under a temporary name, and was read again. */
  | { readonly kind: 'staged'; readonly file: BackupFile }
  /** The server never finished the snapshot, or is still writing it. */
  | { readonly kind: 'incomplete' }
  | { readonly kind: 'damaged'; readonly problem: string };

/**
 * Copies a snapshot of the server to the folder, under a temporary name. @throws the disk's errors
 */
export async function stageSnapshot(
  { path, name, zxid }: ZxidFile,
  { folder, source, ports }: ShipContext,
): Promise<SnapshotCopy> {
  const temporary = temporaryPath(folder.pathOf({ name }));
  const file = await ports.disk.openForReading(path);
  ports.progress.begin(`copying ${name}`, file.bytes);
  try {
    if (!(await looksLikeSnapshot(file, compressionOf(name)))) return { kind: 'incomplete' };
    await removeIfThere(ports.disk, temporary);
    const counter = new ByteCounter((bytes) => ports.progress.advance(bytes));
    const chunks = kept(counter.counted(firstBytes(file, file.bytes)), () => source.keepHolding());
    await writeNewFile(temporary, chunks, ports.disk);
    await source.keepHolding();
    return await check(temporary, { path, name, zxid }, counter, ports);
  } finally {
    ports.progress.end();
    await file.close();
  }
}

async function check(
  temporary: string,
  { path, name, zxid }: ZxidFile,
  copied: ByteCounter,
  ports: DiskPorts,
): Promise<SnapshotCopy> {
  try {
    const file = await describe(temporary, { name, zxid }, ports);
    if (file.crc32 !== copied.crc32 || file.bytes !== copied.bytes) {
      throw new CommandError(
        `${temporary} differs from what was written: the disk is unreliable; back up to another disk`,
      );
    }
    return { kind: 'staged', file: { ...file, source: path } };
  } catch (error) {
    await removeIfThere(ports.disk, temporary).catch(() => {});
    if (!(error instanceof SnapshotError)) throw error;
    const place = error.offset === null ? path : `${path} at offset ${error.offset}`;
    return { kind: 'damaged', problem: `${place}: ${error.problem}; ${error.remedy}` };
  }
}

/** Gives a staged snapshot its name. */
export async function publishSnapshot(
  { name }: BackupFile,
  { folder, ports }: ShipContext,
): Promise<void> {
  await ports.disk.rename(temporaryPath(folder.pathOf({ name })), folder.pathOf({ name }));
}

/**
 * Makes a snapshot file from the server's checkpoint, with its final name; null if there is no
 * checkpoint after `above`, or it is damaged.
 */
export async function snapshotOfCheckpoint(
  above: Int64 | null,
  { folder, source, ports }: ShipContext,
): Promise<BackupFile | null> {
  const checkpoints = await source.checkpoint();
  if (checkpoints === null) return null;
  try {
    const { candidates } = await startCandidates({ logs: [], snapshots: [] }, checkpoints);
    const start = candidates.find(({ kind }) => kind === 'checkpoint');
    if (start === undefined || compareInt64(start.zxid, above ?? INT64_ZERO) <= 0) return null;
    const tree = treeOptionsOf(source.data, ports);
    const loadPorts = { ...ports, checkpoints };
    const { database } = await loadCandidate(start, { tree, logsFollow: true }, loadPorts);
    const namesLastZxid = tree.digestEnabled;
    const options = { dir: folder.version, compression: 'none', namesLastZxid } as const;
    const { path, zxid } = await writeSnapshotFile(database, options, ports);
    const file = await describe(path, { name: basename(path), zxid }, ports);
    return { ...file, source: checkpoints.path };
  } catch (error) {
    if (!isDamage(error)) throw error;
    ports.out.error(error.message);
    return null;
  } finally {
    await checkpoints.close();
  }
}

/**
 * Reads a whole snapshot, including its checksums.
 *
 * @param path where the file is now; `name` is its final name
 * @throws SnapshotError; the disk's errors
 */
export async function describe(
  path: string,
  { name, zxid }: { readonly name: string; readonly zxid: Int64 },
  ports: DiskPorts,
): Promise<BackupFile> {
  const { crc32, bytes } = await checksumOf(path, null, ports.disk);
  const newest = new NewestZxid(zxid);
  const source = { kind: 'file', path, compression: compressionOf(name), zxid } as const;
  const { recorded, verdict } = await scanSnapshotFile(source, ports, newest);
  if (verdict === 'different') {
    throw new SnapshotError({
      code: 'BAD_CHECKSUM',
      file: path,
      offset: null,
      problem: 'its digest does not match its znodes',
    });
  }
  if (recorded !== null) newest.see(recorded.zxid);
  return {
    name,
    kind: 'snapshot',
    bytes,
    crc32,
    firstZxid: zxid,
    lastZxid: newest.zxid,
    lastEntry: null,
    source: path,
    copiedMs: ports.time.nowMs(),
  };
}

/** Returns the CRC-32 of a file, or of its first `bytes` bytes. */
export async function checksumOf(
  path: string,
  bytes: number | null,
  disk: Disk,
): Promise<{ readonly crc32: number; readonly bytes: number }> {
  const file: ReadableFile = await disk.openForReading(path);
  try {
    const counter = new ByteCounter(() => {});
    for await (const _ of counter.counted(firstBytes(file, bytes ?? file.bytes)));
    return { crc32: counter.crc32, bytes: counter.bytes };
  } finally {
    await file.close();
  }
}

function compressionOf(name: string): 'none' | 'gz' | 'snappy' {
  return parseSnapshotFileName(name)?.compression ?? 'none';
}

class ByteCounter {
  bytes = 0;
  crc32 = 0;
  readonly #onBytes: (bytes: number) => void;

  constructor(onBytes: (bytes: number) => void) {
    this.#onBytes = onBytes;
  }

  async *counted(chunks: Chunks): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      this.crc32 = crc32Bytes(this.crc32, chunk, 0, chunk.length);
      this.bytes += chunk.length;
      yield chunk;
      this.#onBytes(this.bytes);
    }
  }
}

async function* kept(chunks: Chunks, keep: () => Promise<void>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    yield chunk;
    await keep();
  }
}

/** Finds the newest txn that changed a znode. */
class NewestZxid implements SnapshotSink {
  zxid: Int64;

  constructor(zxid: Int64) {
    this.zxid = zxid;
  }

  see(zxid: Int64): void {
    if (compareInt64(zxid, this.zxid) > 0) this.zxid = zxid;
  }

  session(): void {}

  acl(): void {}

  node({ stat, statAt }: SnapshotNode): void {
    // czxid, mzxid, pzxid.
    for (const at of [statAt, statAt + 8, statAt + PersistedOffset.PZXID]) {
      const hi = stat.getInt32(at);
      if (hi < this.zxid.hi) continue;
      this.see({ hi, lo: stat.getInt32(at + 4) });
    }
  }
}
