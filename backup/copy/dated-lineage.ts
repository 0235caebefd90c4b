import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { BackupError, unlessDamaged } from '../backup-error.ts';
import { type DatedFolder, type DatedFolders, datedAfter } from '../store/dated-folders.ts';
import type { CopyContext } from './copy-context.ts';
import { ServerSnapshot } from './server-snapshot.ts';
import { SnapshotInspector } from './snapshot-facts.ts';

type Mark = { readonly zxid: Zxid; readonly ms: number };

/**
 * Checks that a server continues dated folders that no run has followed yet: it is not behind them,
 * and the zxid and time of its oldest znode are in one of them. Otherwise it would replace them.
 *
 * @throws BackupError OTHER_HISTORY
 */
export async function checkDatedLineage(dated: DatedFolders, context: CopyContext): Promise<void> {
  const folders = await dated.list();
  const newest = datedAfter(context.writer.manifest, folders);
  if (newest === null) return;
  const { files, serverName } = context;
  const { zxid } = newest.snapshot;
  const refusal = (reason: string): BackupError =>
    new BackupError(
      'OTHER_HISTORY',
      `cannot continue the backup ${newest.path} from ${serverName}: ${reason}. Nothing was changed; if its data is lost, restore it; if it is right, move the dated directories away, or back up to a new place`,
    );
  const { committed, snapshots, epochs } = await files.survey();
  // A snapshot can be named after the start of an epoch, which is above the last txn.
  const isIdle = zxid.lo === 0 && zxid.hi <= (epochs.current ?? 0);
  const least = isIdle ? (committed?.zxid ?? zxid) : zxid;
  const isBehind = compareInt64(committed?.zxid ?? least, least) < 0;
  const existing = snapshots.findLast((it) => compareInt64(it.zxid, least) >= 0);
  const file = isBehind ? null : (existing ?? (await files.takeSnapshot(least)));
  if (file === null) throw refusal(`the server does not have txn ${zxidToString(zxid)}`);
  const snapshot = await ServerSnapshot.open(file, context);
  const unrelated = refusal('the server is empty, or has other data');
  if (snapshot?.known.isRelated === false) throw unrelated;
  const marks: { oldest?: Mark } = {};
  const facts = await snapshot?.inspect((zxid, ms) => {
    if (compareInt64(zxid, marks.oldest?.zxid ?? zxid) <= 0) marks.oldest = { zxid, ms };
  });
  if (!snapshot || !facts) {
    throw new BackupError('UNAVAILABLE', `cannot read ${file.path}; check the disk of that server`);
  }

  const search = async (folder: DatedFolder): Promise<'empty' | 'related' | 'other'> => {
    let found: 'empty' | 'related' | 'other' = 'empty';
    const inspector = new SnapshotInspector(folder.snapshot, (zxid, ms) => {
      if (ms === marks.oldest?.ms && equalInt64(zxid, marks.oldest.zxid)) found = 'related';
      else if (found === 'empty') found = 'other';
    });
    for await (const _ of inspector.passing(dated.read(folder), context.ports.gzip));
    return found;
  };
  let hasData = false;
  for (const folder of folders.toReversed()) {
    const found = await unlessDamaged(search(folder));
    if (found === 'related') return;
    hasData ||= found !== 'empty';
  }
  if (!hasData) return;
  snapshot.known.isRelated = false;
  throw unrelated;
}
