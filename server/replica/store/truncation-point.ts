import { compareInt64, equalInt64 } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { reportingReads } from '../../../storage/disk/reported-reads.ts';
import { type DataDirectories, findDataFiles } from '../../../storage/files/data-directories.ts';
import { lastLogged } from '../../../storage/log/log-search.ts';
import type { Disk, Progress } from '../../../storage/ports.ts';

/**
 * Returns the zxid of the last transaction that remains if everything after `zxid` is truncated.
 * Null if it is unknown, because neither the log nor a state on disk has that zxid.
 *
 * An Apache leader that has just started sends TRUNC with the first zxid of its epoch, which is in
 * no log.
 *
 * @param checkpoint zxid of the checkpoint; null if there is none
 */
export async function truncationPoint(
  zxid: Zxid,
  checkpoint: Zxid | null,
  directories: DataDirectories,
  { disk, progress }: { readonly disk: Disk; readonly progress: Progress },
): Promise<Zxid | null> {
  const { logs, snapshots } = await findDataFiles(directories, disk);
  const places = snapshots.map((file) => file.zxid);
  if (checkpoint !== null) places.push(checkpoint);
  const logged = await lastLogged(logs, zxid, reportingReads(disk, progress, 'searching'));
  if (logged !== null) places.push(logged);
  const last = places
    .filter((place) => compareInt64(place, zxid) <= 0)
    .reduce<Zxid | null>((a, b) => (a !== null && compareInt64(a, b) > 0 ? a : b), null);
  return last !== null && (zxid.lo === 0 || equalInt64(last, zxid)) ? last : null;
}
