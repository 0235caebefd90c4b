import { AuthorReader } from '../../../storage/timeline/authors.ts';
import { openTimeline, TimelineCache } from '../../../storage/timeline/timeline.ts';
import type { PastApi } from '../../../znodes/api/api-types.ts';
import { PastReader } from '../../../znodes/past/past-reader.ts';
import type { Arguments } from '../../command/arguments.ts';
import type { Context } from '../../command/context.ts';
import { CommandError } from '../../command/exit.ts';
import { readManifest } from '../../files/backup/backup-folder.ts';
import { newestZxid } from '../../files/backup/backup-manifest.ts';
import { findDataSource } from '../../files/data-source.ts';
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
  const { systemProperties } = args;
  const dataLogDir = args.text('log-dir');
  const source = await findDataSource(place, { systemProperties, dataLogDir }, ports);
  const directories = dataDirectoriesOf(source);
  const manifest = source.config === null ? await readManifest(source.dataDir, ports) : null;
  const ofBackup =
    manifest === null
      ? {}
      : { pieces: manifest.pieces, committedZxid: newestZxid(manifest), nowMs: manifest.asOfMs };
  const timeline = await openTimeline({ directories, cache, ...ofBackup }, ports);
  const { changesFrom, to } = await timeline.reach();
  // A server writes a snapshot of its empty tree before any log.
  if (changesFrom === null && to.zxid.hi === 0 && to.zxid.lo === 0) {
    throw new CommandError(
      `cannot read the past from ${place}: ${directories.logDir} has no transactions; if the logs are in a dataLogDir, name zoo.cfg, or add --log-dir`,
    );
  }
  const authors = new AuthorReader(directories.snapDir, ports.disk);
  return new PastReader({ openTimeline: async () => timeline, authors });
}
