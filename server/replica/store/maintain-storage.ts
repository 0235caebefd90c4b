import type { Config } from '../../../config/config-type.ts';
import { NOTHING_STORED } from '../../../storage/checkpoint/checkpoint-writer.ts';
import type { DataDirectories } from '../../../storage/files/data-directories.ts';
import type { RetentionRule } from '../../../storage/retention/retention.ts';
import {
  StorageMaintenance,
  type StorageMaintenanceEvents,
} from '../../../storage/storage-maintenance.ts';
import { hasLostAcls } from '../../../storage/tree/lost-acls.ts';
import { bufferLimit } from '../../clients/memory/buffer-limit.ts';
import type { ReplicaPorts, ReplicaStart } from './replica-ports.ts';

const HOUR_MS = 3_600_000;
/** Largest backlogs for the disk while a checkpoint or a snapshot file is written. */
const MAX_CHECKPOINT_BACKLOG_BYTES = 256 << 20;
const MAX_SNAPSHOT_BACKLOG_BYTES = 64 << 20;

/** Returns the rule by which a server with this configuration purges. */
export function retentionOf(config: Config): RetentionRule {
  const { snapRetainCount, retainBytes, historyHours } = config;
  const limits = { maxBytes: config.historyBytes, lowWaterBytes: config.diskLowWaterBytes };
  const history = historyHours === null ? null : { retainMs: historyHours * HOUR_MS, ...limits };
  return { snapRetainCount, retainBytes, history };
}

/**
 * Returns the object that writes checkpoints and snapshots of a database and purges old files, as
 * the configuration says.
 */
export function maintainStorage(
  { database, checkpoint, replayedTxnCount }: ReplicaStart,
  config: Config,
  directories: DataDirectories,
  ports: ReplicaPorts,
  events: Pick<
    StorageMaintenanceEvents,
    'isUncertain' | 'spareBytes' | 'onCut' | 'logged' | 'onPurged'
  >,
): StorageMaintenance {
  const { checkpoints: store, disk, gzip, clock, log, random, metrics, memory } = ports;
  const { snapCount, snapSizeLimitBytes, digestEnabled, purgeIntervalHours } = config;
  return new StorageMaintenance(
    {
      directories,
      checkpoints: {
        snapCount,
        snapSizeLimitBytes,
        digestEnabled,
        maxBacklogBytes: bufferLimit(memory, MAX_CHECKPOINT_BACKLOG_BYTES),
      },
      snapshots: {
        compression: config.snapshotCompression,
        namesLastZxid: config.serializeLastProcessedZxid,
        // Apache's server cannot replay the delete of a znode whose ACL its snapshot lacks.
        isNeeded: checkpoint?.needsSnapshot === true || hasLostAcls(database.tree),
        maxWaitingBytes: bufferLimit(memory, MAX_SNAPSHOT_BACKLOG_BYTES),
      },
      retention: retentionOf(config),
      // Apache's server writes no checkpoints.
      isFirstStart: store !== null && checkpoint === null,
      // Shorter intervals would queue purges faster than they end.
      purgeIntervalMs:
        purgeIntervalHours === null
          ? null
          : Math.max(1000, Math.round(purgeIntervalHours * HOUR_MS)),
    },
    {
      database,
      store,
      disk,
      gzip,
      clock,
      log,
      random,
      events: {
        ...events,
        onCheckpoint: ({ ms, zxid }) => {
          metrics.checkpoint_time_ms.add(Math.round(ms));
          metrics.checkpoint = { zxid, atMs: clock.monotonicMs() };
        },
        onSnapshot: ({ ms }) => metrics.snapshottime.add(Math.round(ms)),
        onCheckpointFailed: () => metrics.checkpoint_error_count.add(1),
        onSnapshotFailed: () => metrics.snapshot_error_count.add(1),
        onPurged: (purged) => {
          metrics.purged_file_count.add(purged.fileCount);
          events.onPurged(purged);
        },
      },
    },
    {
      stored: checkpoint?.stored ?? NOTHING_STORED,
      zxid: checkpoint?.zxid ?? null,
      txnCount: replayedTxnCount,
    },
  );
}
