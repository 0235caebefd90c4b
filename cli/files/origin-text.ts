import { basename } from 'node:path';
import { toPlural } from '../../lib/text/quantities.ts';
import { hexText } from '../output/value-text.ts';
import type { LoadedData, Orphans } from './load-data.ts';

/** Returns the sources of a database in one line: `snapshot.45 and 3 txns after it`. */
export function originText({
  start,
  replay,
  mayLackLogs,
}: Pick<LoadedData, 'start' | 'replay' | 'mayLackLogs'>): string {
  const txns = toPlural(replay.txnCount, 'txn');
  switch (start.kind) {
    case 'checkpoint':
      return `the checkpoint of zxid ${hexText(start.zxid)} and ${txns} after it`;
    case 'snapshot':
      return mayLackLogs
        ? `${basename(start.path)}, without logs`
        : `${basename(start.path)} and ${txns} after it`;
    case 'nothing':
      return replay.txnCount === 0 ? 'no data: an empty tree' : `${txns} from the beginning`;
  }
}

/** Returns how many ephemerals have no session, and what happens to them. */
export function orphansText({ count, ttlCount }: Orphans): string {
  const ephemerals = `${toPlural(count - ttlCount, 'ephemeral')} of sessions that do not exist: a server deletes them at its start`;
  const ttls = `${toPlural(ttlCount, 'znode')} with a TTL that this configuration does not enable: they never expire, and Apache ZooKeeper would delete them at its start`;
  if (ttlCount === 0) return ephemerals;
  return count === ttlCount ? ttls : `${ephemerals}. ${ttls}`;
}

/** See LoadedData.mayLackLogs. */
export const NO_LOGS_TEXT =
  'there are no logs in this directory: if zoo.cfg sets dataLogDir, name zoo.cfg instead, because the txns after the snapshot are there';
