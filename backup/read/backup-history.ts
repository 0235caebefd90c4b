import {
  type FileHistory,
  type HistoryCache,
  openFileHistory,
} from '../../history/files/file-history.ts';
import type { HistoryPorts } from '../../history/files/history-files.ts';
import { compareInt64 } from '../../protocol/int64.ts';
import { type BackupFile, newestZxid } from '../store/manifest.ts';
import type { BackupReader } from './backup-reader.ts';

type Ports = Omit<HistoryPorts, 'disk'>;

/** Opens the history of a whole backup, which reads all its logs. */
export async function openBackupHistory(
  reader: BackupReader,
  cache: HistoryCache,
  ports: Ports,
): Promise<FileHistory> {
  const { manifest } = reader.catalog;
  const { pieces, asOfMs: nowMs } = manifest;
  const { directories } = reader;
  const options = { directories, cache, pieces, nowMs, committedZxid: newestZxid(manifest) };
  return openFileHistory(options, { ...ports, disk: reader.disk(await historyFiles(reader)) });
}

/** Opens a history of only the logs that the search for a time needs. */
export async function openHistoryAround(
  reader: BackupReader,
  ms: number,
  ports: Ports,
): Promise<FileHistory> {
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
  return openFileHistory(options, { ...ports, disk: reader.disk(wanted) });
}

async function historyFiles({ catalog }: BackupReader): Promise<BackupFile[]> {
  return (await catalog.files()).filter(({ kind }) => kind !== 'dropped');
}
