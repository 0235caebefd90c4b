import type { Config } from '../../../config/config-type.ts';
import type { Log } from '../../../lib/log.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import { isOutOfFiles, temporaryCause } from '../../../storage/disk/disk-full.ts';
import { DiskSpaceMonitor } from '../../../storage/disk/disk-space.ts';
import type { AbandonedTxns } from '../../../storage/log/txn-log.ts';
import type { Disk } from '../../../storage/ports.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';

export type DiskSpaceGuardOptions = {
  readonly config: Config;
  /** The `version-2` directory of the logs. */
  readonly logDir: string;
};

export type DiskSpaceGuardPorts = {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: ServerMetrics;
  /**
   * Removes files that are not needed; called repeatedly while there is too little free disk space.
   */
  readonly freeDiskSpace: () => void;
};

/**
 * Handles a disk that fills up, in two steps. Below the low-water mark, clients cannot add data
 * (`isLow`, which is checked when a write is prepared), and files that are not needed are removed.
 * If the disk becomes full nevertheless, because others write to it, the transaction log waits and
 * retries; this class informs the operator.
 */
export class DiskSpaceGuard {
  readonly monitor: DiskSpaceMonitor;
  readonly #logDir: string;
  readonly #ports: DiskSpaceGuardPorts;
  /** Whether the transaction log waits, or has waited, because too many files are open. */
  #lacksFiles = false;

  constructor({ config, logDir }: DiskSpaceGuardOptions, ports: DiskSpaceGuardPorts) {
    this.#logDir = logDir;
    this.#ports = ports;
    const { dataDir, dataLogDir, diskLowWaterBytes } = config;
    const dirs = dataDir === dataLogDir ? [logDir] : [logDir, dataDir];
    this.monitor = new DiskSpaceMonitor(
      { dirs, lowWaterBytes: diskLowWaterBytes },
      { ...ports, events: { onLow: ports.freeDiskSpace } },
    );
  }

  /** Whether nothing may be added at present. */
  get isLow(): boolean {
    return this.monitor.isLow;
  }

  /** Called when a write was rejected because there is too little free disk space. */
  onRefused(): void {
    this.#ports.metrics.disk_low_refused_count.add(1);
  }

  // -- events of the transaction log --------------------------------------------------------------

  onPaused(error: Error): void {
    const { metrics, log, freeDiskSpace } = this.#ports;
    metrics.txn_log_held_count.add(1);
    const fields = { dir: this.#logDir, error: error.message };
    this.#lacksFiles = isOutOfFiles(error);
    if (this.#lacksFiles) {
      log.error(
        fields,
        'cannot open a new file of the transaction log, because too many files are open: this server logs nothing until others are closed, and reads continue; raise the limit (ulimit -n, LimitNOFILE=)',
      );
      return;
    }
    log.error(
      fields,
      'the disk of the transaction log is full: this server logs nothing until space is free, and reads continue; free disk space or enlarge the volume',
    );
    freeDiskSpace();
  }

  /** Called when the history of a leader, which is stored as a whole, cannot be written yet. */
  onDiskFullForHistory(error: Error): void {
    this.#ports.log.error(
      { error: error.message },
      `cannot write the history of the leader yet: ${temporaryCause(error)}`,
    );
  }

  onResumed(ms: number): void {
    this.#ports.log.info(
      { dir: this.#logDir, ms: Math.round(ms) },
      this.#lacksFiles
        ? 'files of the transaction log can be opened again: this server logs again'
        : 'the disk of the transaction log has free space again: this server logs again',
    );
  }

  onAbandoned({ count, firstZxid, lastZxid }: AbandonedTxns): void {
    this.#ports.log.error(
      {
        dir: this.#logDir,
        txns: count,
        firstZxid: zxidToString(firstZxid),
        lastZxid: zxidToString(lastZxid),
      },
      'discarded pending writes at the stop, because the disk of the transaction log is full; none of them was acknowledged',
    );
  }
}
