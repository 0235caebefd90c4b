import { compareInt64 } from '../../protocol/int64.ts';
import {
  type FileTimeline,
  openTimeline,
  type TimelineCache,
} from '../../storage/timeline/timeline.ts';
import type { TimelinePorts } from '../../storage/timeline/timeline-files.ts';
import { type BackupFile, newestZxid } from '../store/manifest.ts';
import type { BackupReader } from './backup-reader.ts';

type Ports = Omit<TimelinePorts, 'disk'>;

/** Opens the timeline of a whole backup, which reads all its logs. */
export async function openBackupTimeline(
  reader: BackupReader,
  cache: TimelineCache,
  ports: Ports,
): Promise<FileTimeline> {
  const { manifest } = reader.catalog;
  const { pieces, asOfMs: nowMs } = manifest;
  const { directories } = reader;
  const options = { directories, cache, pieces, nowMs, committedZxid: newestZxid(manifest) };
  return openTimeline(options, { ...ports, disk: reader.disk(await historyFiles(reader)) });
}

/** Opens a timeline of only the logs that the search for a time needs. */
export async function openTimelineAround(
  reader: BackupReader,
  ms: number,
  ports: Ports,
): Promise<FileTimeline> {
  const files = await historyFiles(reader);
  const logs = files.filter(({ kind }) => kind === 'log');
  const later = logs.findIndex(({ times }) => times === null || times.maxMs > ms);
  const earlier = logs.findLastIndex(({ times }) => times === null || times.minMs <= ms);
  // The logs with the nearest timestamps are the neighbours, unless a clock was wrong.
  const [first] = logs
    .slice(0, later < 0 ? logs.length : later)
    .reverse()
    .sort((a, b) => b.times!.maxMs - a.times!.maxMs);
  const [last] = logs.slice(earlier + 1).sort((a, b) => a.times!.minMs - b.times!.minMs);
  const wanted = files.filter(
    ({ firstZxid }) =>
      (first === undefined || compareInt64(firstZxid, first.firstZxid) >= 0) &&
      (last === undefined || compareInt64(firstZxid, last.firstZxid) <= 0),
  );
  const options = { directories: reader.directories, pieces: reader.catalog.manifest.pieces };
  return openTimeline(options, { ...ports, disk: reader.disk(wanted) });
}

async function historyFiles({ catalog }: BackupReader): Promise<BackupFile[]> {
  return (await catalog.files()).filter(({ kind }) => kind !== 'dropped');
}
