import { basename } from 'node:path';
import { withoutSlash } from '../../../lib/file-path.ts';
import type { ZxidFile } from '../../../storage/files/data-directories.ts';
import { dataFilesIn } from '../../../storage/files/data-directories.ts';
import { zxidOfLogFile } from '../../../storage/files/log-file-name.ts';
import type { Operand } from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { type DataSourceOptions, findDataSource, namesIn } from '../data-source.ts';
import { fileKindOf } from '../file-kind.ts';

export const LOG_WORD = {
  describe: 'a log file, a directory with log files, a data directory, or zoo.cfg',
} as const satisfies Operand;

/** The log files to read. */
export type LogFiles = {
  /** Ascending. The zxid is null for a single file without a zxid in its name. */
  readonly logs: readonly { readonly path: string; readonly zxid: ZxidFile['zxid'] | null }[];
  /** Snapshots of the same server, ascending; null if their directory is unknown. */
  readonly snapshots: readonly ZxidFile[] | null;
};

/**
 * Finds the log files that `place` names.
 *
 * @throws CommandError if there are none; ConfigError
 */
export async function findLogFiles(
  place: string,
  args: DataSourceOptions,
  ports: DiskPorts,
): Promise<LogFiles> {
  const names = await namesIn(place, ports);
  if (names !== null) {
    const found = dataFilesIn(withoutSlash(place), names);
    if (found.logs.length > 0) {
      return { ...found, snapshots: found.snapshots.length > 0 ? found.snapshots : null };
    }
    if (!names.includes('version-2')) throw noLogs(place);
  } else {
    const kind = await fileKindOf(place, ports.disk);
    const zxid = zxidOfLogFile(basename(place));
    if (kind === 'txn log' || (zxid !== null && kind !== 'missing')) {
      return { logs: [{ path: place, zxid }], snapshots: null };
    }
    if (kind === 'snapshot' || kind === 'compressed') {
      throw new CommandError(
        `${place} is a snapshot, not a txn log; use okapi snapshot dump ${place}`,
      );
    }
  }
  const source = await findDataSource(place, args, ports);
  const logDir = `${source.dataLogDir}/version-2`;
  const snapDir = `${source.dataDir}/version-2`;
  const { logs } = dataFilesIn(logDir, (await namesIn(logDir, ports)) ?? []);
  const { snapshots } = dataFilesIn(snapDir, (await namesIn(snapDir, ports)) ?? []);
  if (logs.length === 0) throw noLogs(logDir);
  return { logs, snapshots };
}

function noLogs(dir: string): CommandError {
  return new CommandError(
    `${dir} contains no log files (log.<zxid>); name the dataLogDir or dataDir of zoo.cfg`,
  );
}
