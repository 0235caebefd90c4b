import { BackupError } from '../../../backup/backup-error.ts';
import {
  beginServedHistory,
  tokenWarningOf,
  writeNewEpochs,
} from '../../../backup/restore/new-history.ts';
import type { Config } from '../../../config/config-type.ts';
import type { KeyName } from '../../../config/keys/keys.ts';
import { newEpochId } from '../../../election/membership/lineage.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import type { Disk } from '../../../storage/ports.ts';
import { loadReceivedSnapshot } from '../../../storage/snapshot/received-snapshot.ts';
import { fileChunks } from '../../../storage/snapshot/snapshot-stream.ts';
import type { ClientService } from '../../clients/connection/client-service.ts';
import type { MemoryGuard } from '../../clients/memory/memory-guard.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { QuorumPeerPorts } from '../../quorum-peer.ts';
import type { ReplicaStore } from '../../replica/store/replica-store.ts';
import type {
  DatabaseTransfers,
  SnapshotDownload,
  TransferRefusal,
} from '../admin/command-host.ts';

/** A standalone server, whose data can be replaced while it runs. */
export type RestorableServer = {
  /** The accepted epoch at its start. */
  readonly acceptedEpoch: number;
  readonly isStopped: () => boolean;
  readonly clients: Pick<ClientService, 'mode' | 'disconnectClients'>;
  /** Serves clients from the new database. */
  readonly serve: () => void;
  readonly onFatal: (error: Error) => void;
};

export type ServerTransfersParts = Pick<
  QuorumPeerPorts,
  'disk' | 'gzip' | 'clock' | 'log' | 'random'
> & {
  readonly config: Config;
  readonly replica: Pick<
    ReplicaStore,
    'database' | 'takeSnapshot' | 'emptyDatabase' | 'lastZxid' | 'replaceByOperator'
  >;
  /** Null for a member of an ensemble. */
  readonly standalone: RestorableServer | null;
  /** Null if memory is not monitored. */
  readonly guard: Pick<MemoryGuard, 'limitOfSecondTree'> | null;
  readonly metrics: ServerMetrics;
};

/**
 * Apache's server reads the interval between snapshots as microseconds, so that backup scripts may
 * take one each second with the default.
 */
const SNAPSHOT_INTERVAL_FACTOR = 1 / 1000;

type RestoreOptions = Parameters<DatabaseTransfers['restore']>[1];

/** A received snapshot needs more memory than is available. */
class MemoryLimitError extends Error {}

/** Sends and receives all data of a server, for the commands `snapshot` and `restore`. */
export class ServerTransfers implements DatabaseTransfers {
  readonly #parts: ServerTransfersParts;
  readonly #snapshots: RateLimiter;
  readonly #restores: RateLimiter;

  constructor(parts: ServerTransfersParts) {
    this.#parts = parts;
    const intervalMs = parts.config.http?.rateLimitMs ?? 0;
    const nowMs = parts.clock.monotonicMs();
    this.#snapshots = new RateLimiter(intervalMs * SNAPSHOT_INTERVAL_FACTOR, nowMs);
    this.#restores = new RateLimiter(intervalMs, nowMs);
  }

  async takeSnapshot(): Promise<SnapshotDownload | TransferRefusal> {
    const { config, clock, metrics, replica, disk } = this.#parts;
    const refusal = this.#refusal('admin.snapshot.enabled', config.http?.snapshotEnabled);
    if (refusal !== null) return refusal;
    if (!this.#snapshots.allows(clock.monotonicMs())) {
      metrics.snapshot_rate_limited_count.add(1);
      return TOO_OFTEN;
    }
    try {
      const { zxid, bytes, path } = await replica.takeSnapshot();
      return { zxid, bytes, read: () => fileBytes(path, disk) };
    } catch (error) {
      return { status: 500, reason: `cannot write a snapshot: ${(error as Error).message}` };
    }
  }

  async restore(
    file: AsyncIterable<Uint8Array>,
    options: RestoreOptions,
  ): Promise<{ readonly zxid: Zxid } | TransferRefusal> {
    const { config, clock, metrics, replica, gzip, log, standalone } = this.#parts;
    const refusal = this.#refusal('admin.restore.enabled', config.http?.restoreEnabled);
    if (refusal !== null) return refusal;
    if (standalone === null) return MEMBER;
    const startMs = clock.monotonicMs();
    if (!this.#restores.allows(startMs)) {
      metrics.restore_rate_limited_count.add(1);
      return TOO_OFTEN;
    }
    const database = replica.emptyDatabase();
    let zxid: Zxid;
    try {
      zxid = await loadReceivedSnapshot(database, file, { gzip }, () => this.#checkMemory());
    } catch (error) {
      metrics.restore_error_count.add(1);
      const reason = (error as Error).message;
      log.warn({ reason }, 'cannot restore a snapshot; nothing has changed');
      const status = error instanceof MemoryLimitError ? 507 : 500;
      return { status, reason: `nothing has changed: ${reason}` };
    }
    const obstacle = await this.#install(database, standalone, options);
    if (obstacle !== null) return { status: 503, reason: `nothing has changed: ${obstacle}` };
    const ms = Math.round(clock.monotonicMs() - startMs);
    metrics.restore_time.add(ms);
    log.warn(
      { nodes: database.tree.nodeCount, ms },
      'the data was replaced by a snapshot: all sessions have expired; data versions issued after it can repeat',
    );
    return { zxid };
  }

  /** Begins a new history with the database. Returns why nothing was replaced; else null. */
  async #install(
    database: Database,
    server: RestorableServer,
    options: RestoreOptions,
  ): Promise<string | null> {
    if (server.isStopped()) return 'the server is stopping';
    if (server.clients.mode === null) return 'another snapshot is being restored';
    const { config, replica, clock, disk, log, random } = this.#parts;
    const highestEpoch = Math.max(replica.lastZxid.hi, server.acceptedEpoch);
    let epoch: number;
    try {
      epoch = beginServedHistory(database, {
        ...options,
        highestEpoch,
        replaced: replica.database,
        nowMs: clock.wallMs(),
      });
    } catch (error) {
      if (error instanceof BackupError) return error.message;
      throw error;
    }
    const warning = tokenWarningOf(epoch);
    if (warning !== null) log.warn({ epoch }, warning);
    server.clients.disconnectClients();
    try {
      await replica.replaceByOperator(database);
      const { snapDir } = dataDirectories(config);
      await writeNewEpochs(snapDir, { epoch, id: newEpochId(random()) }, disk);
    } catch (error) {
      server.onFatal(error as Error);
      throw error;
    }
    if (!server.isStopped()) server.serve();
    return null;
  }

  async #checkMemory(): Promise<void> {
    const limit = (await this.#parts.guard?.limitOfSecondTree()) ?? null;
    if (limit === null) return;
    const mib = Math.round(limit.limitBytes / 2 ** 20);
    throw new MemoryLimitError(
      `the snapshot does not fit into memory beside the current data (${limit.limitedBy}: ${mib} MiB); give the server more memory, or start it with an empty data directory and send the snapshot again`,
    );
  }

  #refusal(key: KeyName, isEnabled = false): TransferRefusal | null {
    if (!isEnabled) return { status: 503, reason: `${key} is false` };
    if (this.#parts.config.serializeLastProcessedZxid) return null;
    return { status: 500, reason: 'zookeeper.serializeLastProcessedZxid.enabled is false' };
  }
}

const TOO_OFTEN: TransferRefusal = {
  status: 429,
  reason: 'too soon after the last request; wait, or lower admin.rateLimiterIntervalInMS',
};

/**
 * deviates: Apache's server replaces the data of this member alone, in memory, until the same
 * snapshot is sent to all others. In the meantime the members have different data.
 */
const MEMBER: TransferRefusal = {
  status: 501,
  reason:
    'a running member of an ensemble cannot be restored; stop all members, and give each the directory that `okapi restore` writes',
};

async function* fileBytes(path: string, disk: Disk): AsyncGenerator<Uint8Array> {
  const file = await disk.openForReading(path);
  try {
    // The memory of a chunk is used again, and the connection keeps chunks until they are sent.
    for await (const chunk of fileChunks(file)) yield Buffer.from(chunk);
  } finally {
    await file.close();
  }
}

/** Permits one operation in each interval, as Apache's RateLimiter. */
class RateLimiter {
  readonly #intervalMs: number;
  #startMs: number;
  #isFree = true;

  constructor(intervalMs: number, nowMs: number) {
    this.#intervalMs = intervalMs;
    this.#startMs = nowMs;
  }

  /** Returns whether an operation may begin now, and counts it. */
  allows(nowMs: number): boolean {
    if (nowMs > this.#startMs + this.#intervalMs) {
      this.#startMs = nowMs;
      this.#isFree = true;
    }
    const isFree = this.#isFree;
    this.#isFree = false;
    return isFree;
  }
}
