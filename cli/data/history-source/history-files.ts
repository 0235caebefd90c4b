import { openBackupHistory } from '../../../backup/read/backup-history.ts';
import { readBackup } from '../../../backup/read/backup-reader.ts';
import {
  type FileHistory,
  HistoryCache,
  openFileHistory,
} from '../../../history/files/file-history.ts';
import { HistoryReader } from '../../../history/reader/history-reader.ts';
import { AuthorReader } from '../../../storage/authors/authors.ts';
import type { DataDirectories } from '../../../storage/files/data-directories.ts';
import type { Disk } from '../../../storage/ports.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { HistoryApi } from '../../../subtree/api/api-types.ts';
import type { Context } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { findHistoryLocation, type HistoryLocation } from '../../files/backup/backup-location.ts';
import { dataDirectoriesOf } from '../../files/load-data.ts';
import type { HistoryArguments } from './history-options.ts';

/**
 * Opens the history in a data directory, the directories of a zoo.cfg, or a backup. Nothing is
 * written there, and no ACL applies.
 *
 * @throws CommandError, ConfigError
 */
export async function openHistoryFiles(
  place: string,
  args: HistoryArguments,
  context: Context,
  cache: HistoryCache = new HistoryCache(),
): Promise<HistoryApi> {
  const ports = await context.openDisk();
  const { storedHistory, directories, disk } = await openFiles(
    await findHistoryLocation(place, args, ports),
    cache,
    ports,
  );
  const { changesFrom, to } = await storedHistory.reach();
  // A server writes a snapshot of its empty tree before any log.
  if (changesFrom === null && to.zxid.hi === 0 && to.zxid.lo === 0) {
    throw new CommandError(
      `cannot read the history from ${place}: ${directories.logDir} has no transactions; if the logs are in a dataLogDir, name zoo.cfg, or add --log-dir`,
    );
  }
  const reader = new AuthorReader(directories.snapDir, disk);
  // Only the server's user can read these files, but the logs are of use without them.
  const authorOf: AuthorReader['authorOf'] = (session, zxid) =>
    reader.authorOf(session, zxid).catch((error: unknown) => {
      if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
      const problem = `cannot read the authors in ${place}: permission denied`;
      throw new ApiError('NOT_ADMINISTRATOR', problem, 'run the command as the server’s user');
    });
  return new HistoryReader({ openFileHistory: async () => storedHistory, authors: { authorOf } });
}

async function openFiles(
  place: HistoryLocation,
  cache: HistoryCache,
  ports: DiskPorts,
): Promise<{ storedHistory: FileHistory; directories: DataDirectories; disk: Disk }> {
  if (place.kind === 'data') {
    const directories = dataDirectoriesOf(place.source);
    return {
      storedHistory: await openFileHistory({ directories, cache }, ports),
      directories,
      disk: ports.disk,
    };
  }
  return readBackup(place.store, async (reader) => ({
    storedHistory: await openBackupHistory(reader, cache, ports),
    directories: reader.directories,
    // Only a folder has authors.
    disk: place.store.isFolder ? ports.disk : reader.disk([]),
  }));
}
