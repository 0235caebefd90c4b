import { BucketStore } from '../../../backup/store/bucket-store.ts';
import { FolderStore } from '../../../backup/store/folder-store.ts';
import { MANIFEST_NAME } from '../../../backup/store/manifest.ts';
import type { BackupStore } from '../../../backup/store/store.ts';
import { withoutSlash } from '../../../lib/file-path.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { InvocationError } from '../../command/exit.ts';
import {
  type DataSource,
  type DataSourceOptions,
  findDataSource,
  namesIn,
} from '../data-source.ts';

/** Where a command reads the past. */
export type HistoryLocation =
  | { readonly kind: 'backup'; readonly store: BackupStore }
  | { readonly kind: 'data'; readonly source: DataSource };

/** Whether a place is meant as a URL. A mistyped one must not become a local folder. */
export function isUrl(place: string): boolean {
  return /^(s3:|[a-z][a-z0-9+]+:\/\/)/i.test(place);
}

/** Whether a place is a URL, or a folder with a manifest. */
export async function isBackup(place: string, ports: DiskPorts): Promise<boolean> {
  return isUrl(place) || (await namesIn(place, ports))?.includes(MANIFEST_NAME) === true;
}

/** Returns the store of a folder or URL, which need not have a backup. @throws InvocationError */
export async function openStore(place: string, ports: DiskPorts): Promise<BackupStore> {
  if (!isUrl(place)) return new FolderStore(withoutSlash(place), ports.disk);
  if (/^s3:/i.test(place)) return new BucketStore(await ports.openBucket(place));
  throw new InvocationError(
    `${place.split(':')[0]}:// is not supported; name a directory or s3://bucket/prefix, and set AWS_ENDPOINT_URL for a store other than Amazon's`,
  );
}

/** Finds a backup, or the data of a server. @throws CommandError, ConfigError */
export async function findHistoryLocation(
  place: string,
  args: DataSourceOptions & { readonly 'log-dir': string | null },
  ports: DiskPorts,
): Promise<HistoryLocation> {
  if (await isBackup(place, ports)) return { kind: 'backup', store: await openStore(place, ports) };
  const options = { systemProperties: args.systemProperties, dataLogDir: args['log-dir'] };
  const source = await findDataSource(place, options, ports);
  if (source.config !== null || !(await isBackup(source.dataDir, ports)))
    return { kind: 'data', source };
  return { kind: 'backup', store: await openStore(source.dataDir, ports) };
}
