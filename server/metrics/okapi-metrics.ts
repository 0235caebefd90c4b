import type { Int64 } from 'jute-ts';
import { RecentMax } from '../../lib/recent-max.ts';
import { BucketHistogram } from './bucket-histogram.ts';

/**
 * Measurements that Apache ZooKeeper does not have, and that `mntr` does not show. `OkapiFamilies`
 * gives them names.
 */
export class OkapiMetrics {
  /** Time of each sync of the log: from a fast SSD to a disk that hangs. */
  readonly fsyncSeconds: BucketHistogram = new BucketHistogram([
    0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10,
  ]);
  readonly requestBytes: RecentMax = new RecentMax();
  /** Requests that were rejected for their size. */
  readonly longRequestBytes: RecentMax = new RecentMax();
  readonly replyBytes: RecentMax = new RecentMax();
  /** Last checkpoint of this process; null before the first one. */
  checkpoint: { readonly zxid: Int64; readonly atMs: number } | null = null;
  /** Time to which logs and snapshots reach back, in ms since 1970; null until it is known. */
  historyFromMs: number | null = null;
}
