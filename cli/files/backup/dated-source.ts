import { basename, dirname } from 'node:path';
import { unlessDamaged } from '../../../backup/backup-error.ts';
import { Catalog } from '../../../backup/store/catalog.ts';
import { datedAfter, datedText } from '../../../backup/store/dated-folders.ts';
import { FolderStore } from '../../../backup/store/folder-store.ts';
import { highestEpoch, piecesText } from '../../../backup/store/manifest.ts';
import { withoutSlash } from '../../../lib/file-path.ts';
import { parseCompactUtcTime } from '../../../lib/utc-time.ts';
import { newestZxidIn } from '../../../storage/files/newest-data.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { namesIn } from '../data-source.ts';
import { fileKindOf } from '../file-kind.ts';
import { isUrl } from './backup-location.ts';
import type { RestoreTarget } from './restore-point.ts';

/** The backup to restore, and how far all those in the same folder go. */
export type DatedSource = {
  readonly place: string;
  readonly highestEpoch: number;
  readonly newestMs: number;
};

/**
 * Resolves a place that is one of `DatedFolders`, or that has some; returns null for any other.
 *
 * @throws CommandError, which lists the backups
 */
export async function findDatedSource(
  operand: string,
  target: RestoreTarget,
  ports: DiskPorts,
): Promise<DatedSource | null> {
  if (isUrl(operand)) return null;
  const place = withoutSlash(operand);
  const { disk } = ports;
  const isMissing =
    (await namesIn(place, ports)) === null && (await fileKindOf(place, disk)) === 'missing';
  const isNamed = isMissing || parseCompactUtcTime(basename(place)) !== null;
  const store = new FolderStore(isNamed ? dirname(place) : place, disk);
  const folders = await store.dated.list();
  if (folders.length === 0 && !isMissing) return null;
  const catalog = new Catalog(store);
  // A named folder is the way out if the manifest is damaged.
  const version = await (isNamed ? unlessDamaged(catalog.load()) : catalog.load());
  const { manifest } = catalog;
  const choices = [...folders.map(datedText), ...piecesText(manifest)];
  const refusal = (why: string): CommandError =>
    new CommandError([`cannot restore ${place}: ${why}; name one of these`, ...choices].join('\n'));
  if (choices.length === 0) return null;
  if (isMissing) throw refusal('it does not exist');
  const ends = {
    highestEpoch: Math.max(highestEpoch(manifest), ...folders.map((it) => it.snapshot.zxid.hi)),
    newestMs: Math.max(manifest.files.at(-1)?.copiedMs ?? 0, folders.at(-1)!.savedMs),
  };
  if (isNamed) return { place, ...ends };
  // A data directory stands for its own files.
  if (version === null && (await newestZxidIn(place, disk)) !== null) return null;
  if (target.kind === 'newest')
    return { place: datedAfter(manifest, folders)?.path ?? place, ...ends };
  if (version === null) throw refusal('--to selects no dated directory');
  return { place, ...ends };
}
