import { readBackup } from '../../../backup/read/backup-reader.ts';
import { openBackupTimeline } from '../../../backup/read/backup-timeline.ts';
import type { DataDirectories } from '../../../storage/files/data-directories.ts';
import type { Disk } from '../../../storage/ports.ts';
import { AuthorReader } from '../../../storage/timeline/authors.ts';
import {
  type FileTimeline,
  openTimeline,
  TimelineCache,
} from '../../../storage/timeline/timeline.ts';
import { ApiError } from '../../../znodes/api/api-error.ts';
import type { PastApi } from '../../../znodes/api/api-types.ts';
import { PastReader } from '../../../znodes/past/past-reader.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Context } from '../../command/context.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { findPastPlace, type PastPlace } from '../../files/backup/backup-place.ts';
import { dataDirectoriesOf } from '../../files/load-data.ts';

/**
 * Opens the past in a data directory, the directories of a zoo.cfg, or a backup. Nothing is written
 * there, and no ACL applies.
 *
 * @throws CommandError, ConfigError
 */
export async function openPastFiles(
  place: string,
  args: Arguments,
  context: Context,
  cache: TimelineCache = new TimelineCache(),
): Promise<PastApi> {
  const ports = await context.openDisk();
  const { timeline, directories, disk } = await openFiles(
    await findPastPlace(place, args, ports),
    cache,
    ports,
  );
  const { changesFrom, to } = await timeline.reach();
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
  return new PastReader({ openTimeline: async () => timeline, authors: { authorOf } });
}

async function openFiles(
  place: PastPlace,
  cache: TimelineCache,
  ports: DiskPorts,
): Promise<{ timeline: FileTimeline; directories: DataDirectories; disk: Disk }> {
  if (place.kind === 'data') {
    const directories = dataDirectoriesOf(place.source);
    return {
      timeline: await openTimeline({ directories, cache }, ports),
      directories,
      disk: ports.disk,
    };
  }
  return readBackup(place.store, async (reader) => ({
    timeline: await openBackupTimeline(reader, cache, ports),
    directories: reader.directories,
    // Only a folder has authors.
    disk: place.store.isFolder ? ports.disk : reader.disk([]),
  }));
}
