import { basename, dirname } from 'node:path';
import { unlessDamaged } from '../../../backup/backup-error.ts';
import { Catalog } from '../../../backup/store/catalog.ts';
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

/**
 * Chooses among the backups of one folder: that of its manifest, and saved snapshots in folders
 * with names such as `20260301T121700Z`, which chart 0.3.0 stored.
 *
 * @returns the place to restore, and how far all the backups go, which a restore must exceed;
 *   null if there is no choice to make
 * @throws CommandError if the place does not exist, with a list of the backups beside it
 */
export async function findBackup(
  operand: string,
  { wantsNewest }: { readonly wantsNewest: boolean },
  ports: DiskPorts,
): Promise<{
  readonly place: string;
  readonly highestEpoch: number;
  readonly newestMs: number;
} | null> {
  if (isUrl(operand)) return null;
  const place = withoutSlash(operand);
  const isMissing =
    (await namesIn(place, ports)) === null && (await fileKindOf(place, ports.disk)) === 'missing';
  const isNamed = isMissing || parseCompactUtcTime(basename(place)) !== null;
  const folder = isNamed ? dirname(place) : place;
  const dated = [];
  for (const name of ((await namesIn(folder, ports)) ?? []).toSorted()) {
    const savedMs = parseCompactUtcTime(name);
    const zxid = savedMs && (await newestZxidIn(`${folder}/${name}`, ports.disk));
    if (savedMs && zxid) dated.push({ name, savedMs, epoch: zxid.hi });
  }
  if (dated.length === 0 && !isMissing) return null;
  const catalog = new Catalog(new FolderStore(folder, ports.disk));
  // A named folder is the way out if the manifest is damaged.
  const version = await (isNamed ? unlessDamaged(catalog.load()) : catalog.load());
  const { manifest } = catalog;
  const choices = [
    ...dated.map((it) => `restorable: the folder ${it.name}`),
    ...piecesText(manifest),
  ];
  // A data directory stands for its own files.
  const hasData = !isNamed && version === null && (await newestZxidIn(place, ports.disk)) !== null;
  if (choices.length === 0 || hasData) return null;
  if (isMissing || (!isNamed && !wantsNewest && version === null)) {
    const why = isMissing ? 'it does not exist' : '--to selects no dated directory';
    throw new CommandError(
      [`cannot restore ${place}: ${why}; name one of these`, ...choices].join('\n'),
    );
  }
  const newer = dated.findLast(({ savedMs }) => savedMs > (manifest.asOfMs ?? 0));
  return {
    place: newer && wantsNewest && !isNamed ? `${place}/${newer.name}` : place,
    highestEpoch: Math.max(highestEpoch(manifest), ...dated.map(({ epoch }) => epoch)),
    newestMs: Math.max(manifest.files.at(-1)?.copiedMs ?? 0, dated.at(-1)?.savedMs ?? 0),
  };
}
