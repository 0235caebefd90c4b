import {
  BACKUP_GAUGES,
  type BackupRecord,
  readBackupRecords,
} from '../../../backup/backup-reports.ts';
import type { Log } from '../../../lib/log.ts';
import { settledInTime } from '../../../lib/settled-in-time.ts';
import type { Disk } from '../../../storage/ports.ts';
import { labelledGauge, type MetricFamily } from '../../metrics/metric-family.ts';
import type { Clock } from '../../ports.ts';

export type BackupFamiliesPorts = { readonly disk: Disk; readonly clock: Clock; readonly log: Log };

/** After this time a scrape gets the previous values: metrics must work while the disk hangs. */
const DISK_WAIT_MS = 250;

/** Metrics of the last backups. Other processes record them too, so each scrape reads the files. */
export class BackupFamilies {
  readonly #snapDir: string;
  readonly #ports: BackupFamiliesPorts;
  #records: readonly BackupRecord[] = [];
  #loading: Promise<boolean> | null = null;

  constructor(snapDir: string, ports: BackupFamiliesPorts) {
    this.#snapDir = snapDir;
    this.#ports = ports;
  }

  /** Never rejects. */
  async read(): Promise<readonly MetricFamily[]> {
    this.#loading ??= settledInTime(this.#load(), DISK_WAIT_MS, this.#ports.clock);
    await this.#loading;
    return BACKUP_GAUGES.flatMap(({ name, help, secondsOf }) => {
      const values = this.#records.flatMap((record) => {
        const seconds = secondsOf(record);
        return seconds === null ? [] : [[{ destination: record.destination }, seconds] as const];
      });
      return values.length === 0 ? [] : labelledGauge(name, help, values);
    });
  }

  async #load(): Promise<void> {
    try {
      this.#records = await readBackupRecords(this.#snapDir, this.#ports.disk);
    } catch (error) {
      this.#ports.log.debug({ error: String(error) }, 'cannot read the times of the last backups');
    }
    this.#loading = null;
  }
}
