/**
 * A server learns of its backups from small files beside its snapshots. Each destination has its
 * own, so that jobs in different processes never write the same one:
 *
 *     lastBackup.<hash> = {"version":1,"destination":"…","timeMs":<since 1970>,"maxAgeMs":<number>}
 */

import { createHash } from 'node:crypto';
import { INTEGER, nullable, objectOf, parseShaped, TEXT } from '../lib/json-shape.ts';
import { removeIfThere } from '../storage/disk/disk-promises.ts';
import { readSmallFile } from '../storage/disk/read-file.ts';
import { replaceFile } from '../storage/disk/replace-file.ts';
import { METADATA } from '../storage/metadata/metadata-names.ts';
import type { Disk } from '../storage/ports.ts';
import type { BackupReport } from './ports.ts';

export type BackupRecord = {
  readonly destination: string;
  /** The backup has all that was committed until this time, in ms since 1970. */
  readonly timeMs: number;
  /** 0 if the backup never counts as stale; null if no report has had a limit. */
  readonly maxAgeMs: number | null;
};

export type BackupGauge = {
  readonly name: string;
  readonly help: string;
  readonly secondsOf: (record: BackupRecord) => number | null;
};

/** The metrics of a record. Their label is `destination`. */
export const BACKUP_GAUGES: readonly BackupGauge[] = [
  {
    name: 'okapi_backup_last_success_timestamp_seconds',
    help: 'Time up to which a backup has all committed transactions.',
    secondsOf: ({ timeMs }) => timeMs / 1000,
  },
  {
    name: 'okapi_backup_max_age_seconds',
    help: 'Age from which a backup is stale; 0 if it never is.',
    secondsOf: ({ maxAgeMs }) => (maxAgeMs === null ? null : maxAgeMs / 1000),
  },
];

/** Limits files and time series if each run has a new destination. */
export const MAX_DESTINATIONS = 16;

const VERSION = 1;
const MAX_FILE_BYTES = 64 << 10;
const STORED = objectOf<BackupRecord & { readonly version: number }>({
  version: INTEGER,
  destination: TEXT,
  timeMs: INTEGER,
  maxAgeMs: nullable(INTEGER),
});

/**
 * Records a complete backup for the metrics of a server. One call at a time for each destination.
 *
 * @param ports `nowMs` is the time since 1970
 * @throws the disk's errors
 */
export async function recordBackup(
  snapDir: string,
  report: BackupReport,
  { disk, nowMs }: { readonly disk: Disk; readonly nowMs: number },
): Promise<void> {
  const path = `${snapDir}/${fileNameOf(report)}`;
  const last = await readRecord(path, disk);
  // A backup by hand must not switch off the alert for a job that is dead.
  const maxAgeMs = report.maxAgeMs ?? last?.maxAgeMs ?? null;
  const text = JSON.stringify({ version: VERSION, ...toRecord({ ...report, maxAgeMs }, nowMs) });
  await replaceFile(disk, path, Buffer.from(`${text}\n`));
  if (last !== null) return;
  // Backups without a limit go first: they must not displace one that an alert watches.
  const others = (await readBackupRecords(snapDir, disk))
    .filter(({ destination }) => destination !== report.destination)
    .sort((a, b) => Math.sign(b.maxAgeMs ?? 0) - Math.sign(a.maxAgeMs ?? 0) || b.timeMs - a.timeMs);
  for (const record of others.slice(MAX_DESTINATIONS - 1)) {
    await removeIfThere(disk, `${snapDir}/${fileNameOf(record)}`);
  }
}

/**
 * Returns the last backup to each destination. Skips unreadable files, and other versions.
 *
 * @throws the disk's errors if the directory cannot be listed
 */
export async function readBackupRecords(snapDir: string, disk: Disk): Promise<BackupRecord[]> {
  const records: BackupRecord[] = [];
  for (const { name, kind } of (await disk.listDirectory(snapDir)) ?? []) {
    if (kind !== 'file' || !name.startsWith(METADATA.snapDir.lastBackup)) continue;
    const record = await readRecord(`${snapDir}/${name}`, disk);
    if (record !== null && name === fileNameOf(record)) records.push(record);
  }
  return records;
}

/** Returns the metrics of a backup for the textfile collector of node_exporter. */
export function backupMetricsText(report: BackupReport, nowMs: number): string {
  const record = toRecord(report, nowMs);
  const label = record.destination.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n');
  return BACKUP_GAUGES.filter(({ secondsOf }) => secondsOf(record) !== null)
    .flatMap(({ name, help, secondsOf }) => [
      `# HELP ${name} ${help}\n`,
      `# TYPE ${name} gauge\n`,
      `${name}{destination="${label}"} ${secondsOf(record)}\n`,
    ])
    .join('');
}

async function readRecord(path: string, disk: Disk): Promise<BackupRecord | null> {
  const bytes = await readSmallFile(disk, path, MAX_FILE_BYTES).catch(() => null);
  const stored = parseShaped(bytes?.toString() ?? '', STORED);
  if (stored?.version !== VERSION) return null;
  const { destination, timeMs, maxAgeMs } = stored;
  return { destination, timeMs, maxAgeMs };
}

function toRecord({ destination, ageMs, maxAgeMs }: BackupReport, nowMs: number): BackupRecord {
  return {
    destination,
    timeMs: Math.floor(nowMs - ageMs),
    maxAgeMs: maxAgeMs && Math.ceil(maxAgeMs),
  };
}

function fileNameOf({ destination }: { readonly destination: string }): string {
  return (
    METADATA.snapDir.lastBackup +
    createHash('sha256').update(destination).digest('hex').slice(0, 16)
  );
}
