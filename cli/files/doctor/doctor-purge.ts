import type { Config } from '../../../config/config-type.ts';
import { toBytesText, toPlural } from '../../../lib/text/quantities.ts';
import { retentionOf } from '../../../server/replica/store/maintain-storage.ts';
import {
  bytesOf,
  type FileListing,
  listFileSizes,
} from '../../../storage/retention/file-listing.ts';
import {
  historyLimitBytes,
  historyReachMs,
  historyStart,
  isShortOfSpace,
  spacesOf,
  superfluousBeyondHistory,
} from '../../../storage/retention/history-retention.ts';
import type { RetentionRule } from '../../../storage/retention/retention.ts';
import { parseSnapshotFileName } from '../../../storage/snapshot/snapshot-format.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import type { DataSource } from '../data-source.ts';
import { dataDirectoriesOf, type LoadedData } from '../load-data.ts';
import type { Diagnosis } from './diagnosis.ts';
import { DEFAULT_SNAP_RETAIN_COUNT } from './doctor-needs.ts';

const HOUR_MS = 3_600_000;
const DEFAULT_RULE: RetentionRule = {
  snapRetainCount: DEFAULT_SNAP_RETAIN_COUNT,
  retainBytes: null,
  history: { retainMs: 24 * HOUR_MS, maxBytes: null, lowWaterBytes: null },
};

/** Returns how far back the files reach, and what limits that; null if they have no history. */
export async function historyText(source: DataSource, ports: DiskPorts): Promise<string | null> {
  const { config } = source;
  const directories = dataDirectoriesOf(source);
  const survey = await listFileSizes(directories, ports.disk);
  const reachMs = await historyReachMs(survey, ports.disk);
  if (reachMs === null) return null;
  const reach = `back to ${ports.time.format(reachMs)}`;
  if (config === null) return reach;
  const kept = await keptText(config, survey, () => spacesOf(directories, ports.disk));
  return `${reach}; ${kept}`;
}

async function keptText(
  config: Config,
  survey: FileListing,
  readSpaces: () => ReturnType<typeof spacesOf>,
): Promise<string> {
  if (config.purgeIntervalHours === null) return 'nothing is purged';
  const { history } = retentionOf(config);
  if (history == null) return 'to keep it by time, set history.retainHours=24';
  const spaces = await readSpaces();
  if (isShortOfSpace(spaces, survey, history)) return 'shortened for lack of disk space';
  const hours = toPlural(history.retainMs / HOUR_MS, 'hour');
  return `kept for at least ${hours}, in up to ${toBytesText(historyLimitBytes(spaces, history))}`;
}

/**
 * Reports the old files that a first start would move away. Apache's server keeps all files by
 * default, so an operator who migrates can rely on them. There is no report for data that Okapi has
 * used before.
 */
export async function examinePurge(
  { start, user }: LoadedData,
  source: DataSource,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<void> {
  const { config } = source;
  if (start.kind === 'checkpoint' || user !== null) return;
  if (config !== null && config.purgeIntervalHours === null) return;
  const rule = config === null ? DEFAULT_RULE : retentionOf(config);
  const directories = dataDirectoriesOf(source);
  const survey = await listFileSizes(directories, ports.disk);
  const first = await historyStart(survey, rule, ports.time.nowMs(), ports.disk);
  const spaces = first === null ? [] : await spacesOf(directories, ports.disk);
  const needs = { checkpoint: null, held: null };
  const files = superfluousBeyondHistory(survey, rule, needs, { start: first, spaces });
  if (files.length === 0) return;
  const snapshots = files.filter(({ name }) => parseSnapshotFileName(name) !== null).length;
  const logs = files.length - snapshots;
  const names = [
    ...(snapshots === 0 ? [] : [toPlural(snapshots, 'snapshot')]),
    ...(logs === 0 ? [] : [toPlural(logs, 'log')]),
  ].join(' and ');
  diagnosis.warn({
    topic: 'retention',
    what: `a start moves ${names} (${toBytesText(bytesOf(files))}) to unneeded-<time>, for removal after replacedRetainDays`,
    remedy: 'to keep them, set autopurge.purgeInterval=0',
  });
}
