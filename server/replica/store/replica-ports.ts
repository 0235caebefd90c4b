import type { Log } from '../../../lib/log.ts';
import type { Database } from '../../../storage/database.ts';
import type { CheckpointStore, Disk } from '../../../storage/ports.ts';
import type { RecoveredCheckpoint } from '../../../storage/recovery/recovery.ts';
import type { GzipCodec } from '../../../storage/snapshot/snapshot-stream.ts';
import type { MemorySource } from '../../clients/memory/memory-levels.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { ServerStats } from '../../metrics/server-stats.ts';
import type { Clock } from '../../ports.ts';

/** Result of recovery. */
export type ReplicaStart = {
  readonly database: Database;
  /** Checkpoint with which recovery started, and number of transactions after it. */
  readonly checkpoint: RecoveredCheckpoint | null;
  readonly replayedTxnCount: number;
  /** Why the files cannot be loaded, if `database` is a placeholder until a leader sends one. */
  readonly unreadable?: string | undefined;
  /** Whether the server has lost data, which its folders of replaced files may still have. */
  readonly isDamaged?: boolean;
};

export type ReplicaPorts = {
  readonly clock: Clock;
  readonly disk: Disk;
  /** Store for checkpoints, opened by recovery; null if no checkpoints are written. */
  readonly checkpoints: CheckpointStore | null;
  readonly gzip: GzipCodec;
  readonly log: Log;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** Default: there is as much as is wanted. */
  readonly memory?: Pick<MemorySource, 'totalBytes' | 'garbage' | 'collectGarbage'> | null;
  readonly stats: ServerStats;
  readonly metrics: ServerMetrics;
  /** Called when the log cannot be written or truncated, so that the server cannot continue. */
  readonly onFatal: (error: Error) => void;
};
