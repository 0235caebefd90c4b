import type { CommonArguments } from '../../command/command.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError, InvocationError } from '../../command/exit.ts';
import { findDataSource, namesIn } from '../data-source.ts';
import { isBackup } from './backup-location.ts';

/** Where a restore writes. `dataLogDir` is null if it is not separate. */
export type RestoreDirectories = { readonly directory: string; readonly dataLogDir: string | null };

/** @throws CommandError, InvocationError, ConfigError */
export async function directoriesFrom(
  args: CommonArguments & { readonly directory: string; readonly 'data-log-dir': string | null },
  ports: DiskPorts,
): Promise<RestoreDirectories> {
  const place = args.directory;
  const dataLogDir = args['data-log-dir'];
  if (await isBackup(place, ports)) {
    throw new CommandError(
      `cannot restore into ${place}: it is the place of a backup; name the backup first, and then the data directory`,
    );
  }
  if (!place.endsWith('.cfg') || (await namesIn(place, ports)) !== null)
    return { directory: place, dataLogDir };
  if (dataLogDir !== null) {
    throw new InvocationError(
      `--data-log-dir is only for a directory, and ${place} names its dataLogDir; omit it`,
    );
  }
  const named = await findDataSource(place, { systemProperties: args.systemProperties }, ports);
  return {
    directory: named.dataDir,
    dataLogDir: named.dataLogDir === named.dataDir ? null : named.dataLogDir,
  };
}
