import { toPlural } from '../../../lib/text/quantities.ts';
import { equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import type { SnapshotScan } from '../../../storage/snapshot/snapshot-scan.ts';
import { hexText } from '../../output/value-text.ts';

/** Returns the counts in one line. */
export function countsText({ nodeCount, sessionCount, aclCount }: SnapshotScan): string {
  const counts = [
    toPlural(nodeCount, 'znode'),
    toPlural(sessionCount, 'session'),
    toPlural(aclCount, 'ACL list'),
  ];
  return counts.join(', ');
}

/** Returns the result of comparing digests, in one line. */
export function digestText({ recorded, digest, verdict, origin }: SnapshotScan): string {
  const own = hexText(digest);
  if (origin !== null) {
    return verdict === 'different'
      ? `${own}; it differs from the logged digests: the server had other znodes`
      : `${own}; no difference from the logged digests`;
  }
  // Apache's server writes a digest of zxid 0 before its first txn; it has no meaning.
  if (recorded === null || equalInt64(recorded.zxid, INT64_ZERO)) {
    return `${own}; the snapshot contains none to compare it with`;
  }
  const written = `${hexText(recorded.value)} of zxid ${hexText(recorded.zxid)}`;
  switch (verdict) {
    case 'equal':
      return `${own}, which matches the one in the snapshot, of zxid ${hexText(recorded.zxid)}`;
    case 'different':
      return `${own}, but the snapshot contains ${written}: the server had other znodes`;
    case 'later':
      return `${own}; the snapshot contains ${written}, because the tree changed during the snapshot: it must match after the logs are replayed`;
    case 'none':
      return `${own}; the one in the snapshot (${written}) cannot be compared with it`;
  }
}

/** Returns the summary as JSON. */
export function totalJson(scan: SnapshotScan): Record<string, unknown> {
  const { zxid, nodeCount, sessionCount, aclCount, fileBytes, bytes, recorded, digest, verdict } =
    scan;
  return {
    total: true,
    zxid: zxid === null ? null : hexText(zxid),
    znodes: nodeCount,
    sessions: sessionCount,
    aclLists: aclCount,
    fileBytes,
    bytes,
    digest: hexText(digest),
    recordedDigest: recorded === null ? null : hexText(recorded.value),
    recordedDigestZxid: recorded === null ? null : hexText(recorded.zxid),
    digestVerdict: verdict,
    ...(scan.origin === null ? {} : { from: scan.origin }),
  };
}
