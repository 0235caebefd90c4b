import type { Int64 } from 'jute-ts';
import type { Log } from '../../../lib/log.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';

/**
 * Compares the digest of the tree after a transaction with that of the leader. Once they are equal,
 * the database is consistent. Returns whether there is a mismatch.
 */
export function checkDigest(
  database: Database,
  { header, type }: EncodedTxn,
  digest: Int64,
  { metrics, log }: { readonly metrics: ServerMetrics; readonly log: Log },
): boolean {
  if (database.tree.hasDigest(digest)) {
    database.isConsistent = true;
    database.differsFromLog = false;
    return false;
  }
  // After a leader's snapshot, the database can contain parts of later transactions.
  if (!database.isConsistent) return false;
  database.differsFromLog = true;
  if (metrics.digest_mismatches_count.value === 0) {
    log.error(
      { zxid: zxidToString(header.zxid), type },
      'the digest of the tree differs from that of the leader: one of the servers has applied a txn differently; further differences are only counted',
    );
  }
  metrics.digest_mismatches_count.add(1);
  return true;
}
