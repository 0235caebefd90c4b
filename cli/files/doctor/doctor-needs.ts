import { nullIfMissing } from '../../../lib/error-code.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { IDLE_THREAD_BYTES, planThreads } from '../../../server/ops/startup/thread-plan.ts';
import { defaultLowWaterBytes, RESUME_FACTOR } from '../../../storage/disk/disk-space.ts';
import { fileSize } from '../../../storage/disk/read-file.ts';
import { checkpointDirectory } from '../../../storage/files/data-directories.ts';
import type { DiskSpace } from '../../../storage/ports.ts';
import { NODE_TAIL_BYTES } from '../../../storage/snapshot/snapshot-format.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf, type LoadedData } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Memory of Node.js and an idle server. */
const BASE_MEMORY_BYTES = 80 << 20;
/** Part of the machine's memory above which there is a warning. */
const TIGHT = 0.7;
/** LMDB copies a page for each change, and reuses the old page later. */
const CHECKPOINT_FACTOR = 1.5;
export const DEFAULT_SNAP_RETAIN_COUNT: number = 3;
/** Initial size of a log. */
const MIN_LOG_BYTES = 64 << 20;

/** Returns the approximate memory that a server needs for this database. */
export function examineMemory(
  { database }: LoadedData,
  { config }: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): number {
  const { arenaReservedBytes, recordBytes, indexBytes } = database.tree.memory;
  const threadCount = config === null ? 0 : planThreads(config, ports.machine.resources()).count;
  const needed =
    BASE_MEMORY_BYTES +
    threadCount * IDLE_THREAD_BYTES +
    arenaReservedBytes +
    recordBytes +
    indexBytes;
  const { memoryBytes } = ports.machine;
  if (needed > memoryBytes * TIGHT) {
    diagnosis.warn({
      topic: 'memory',
      what: `a server needs about ${toBytesText(needed)}, but this machine has ${toBytesText(memoryBytes)}`,
      remedy: 'use a machine or container with more memory, or delete unused znodes',
    });
  }
  return needed;
}

/**
 * Returns the approximate disk space that a server needs for this database, and the space in use.
 */
export async function examineDisk(
  { database, files }: LoadedData,
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<{ readonly diskBytes: number; readonly usedBytes: number }> {
  const { tree } = database;
  const snapshotBytes = tree.approximateDataSize + tree.nodeCount * (8 + NODE_TAIL_BYTES);
  const retainCount = source.config?.snapRetainCount ?? DEFAULT_SNAP_RETAIN_COUNT;
  const logBytes = Math.max(snapshotBytes, MIN_LOG_BYTES);
  const diskBytes = Math.round(
    snapshotBytes * CHECKPOINT_FACTOR + retainCount * (snapshotBytes + logBytes),
  );
  const checkpoint = `${checkpointDirectory(source.dataDir)}/data.mdb`;
  const paths = [checkpoint, ...[...files.logs, ...files.snapshots].map(({ path }) => path)];
  let usedBytes = 0;
  for (const path of paths) usedBytes += (await fileSize(ports.disk, path)) ?? 0;
  const moreBytes = diskBytes - usedBytes;
  const { snapDir, logDir } = dataDirectoriesOf(source);
  for (const dir of new Set([snapDir, logDir])) {
    const space = await spaceAt(dir, ports);
    if (space === null) continue;
    const { freeBytes, totalBytes } = space;
    const free = `${dir}: ${toBytesText(freeBytes)} free`;
    const lowWaterBytes = source.config?.diskLowWaterBytes ?? defaultLowWaterBytes(totalBytes);
    if (freeBytes < lowWaterBytes) {
      diagnosis.error({
        topic: 'disk',
        what: `${free}, below the low-water mark of ${toBytesText(lowWaterBytes)} (diskLowWaterInKb), so this server refuses new data`,
        remedy: 'free disk space',
      });
    } else if (freeBytes < lowWaterBytes * RESUME_FACTOR) {
      diagnosis.warn({
        topic: 'disk',
        what: `${free}; a server that was below its low-water mark rejects new data until ${toBytesText(lowWaterBytes * RESUME_FACTOR)} are free`,
        remedy: 'free disk space',
      });
    } else if (freeBytes < moreBytes) {
      diagnosis.warn({
        topic: 'disk',
        what: `${free}, but a running server needs about ${toBytesText(moreBytes)} more for the checkpoint, ${toPlural(retainCount, 'snapshot')} and logs`,
        remedy: 'free disk space, or lower autopurge.snapRetainCount',
      });
    }
  }
  return { diskBytes, usedBytes };
}

/** Returns the space of a disk; null if the directory does not exist yet. */
export async function spaceAt(path: string, { disk }: DiskPorts): Promise<DiskSpace | null> {
  return disk.space(path).catch(nullIfMissing);
}
