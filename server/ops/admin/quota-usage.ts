import { QUOTA_PATH } from '../../../protocol/path.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { LIMITS_NODE, STATS_NODE } from '../../../storage/tree/quota.ts';
import { StatsTrack } from '../../../storage/tree/stats-track.ts';
import { MAX_KEY_LENGTH, OTHER_KEYS } from '../../metrics/metric.ts';

/** Quota limits and usage, summed by the first component of the path. */
export type QuotaUsage = Readonly<
  Record<'countLimits' | 'bytesLimits' | 'countUsage' | 'bytesUsage', Map<string, number>>
>;

/** Visits the quota nodes, whose number is that of the quotas. */
export function quotaUsageOf(tree: DataTree): QuotaUsage {
  const usage: QuotaUsage = {
    countLimits: new Map(),
    bytesLimits: new Map(),
    countUsage: new Map(),
    bytesUsage: new Map(),
  };
  const childrenOf = (path: string): Iterable<string> => {
    const node = tree.find(path);
    return node < 0 ? [] : tree.children(node);
  };
  const trackAt = (path: string) => new StatsTrack(tree.data(tree.find(path)));
  for (const namespace of childrenOf(QUOTA_PATH)) {
    const key = namespace.length <= MAX_KEY_LENGTH ? namespace : OTHER_KEYS;
    // A list instead of recursion, because clients decide how deep the nodes are.
    const paths = [`${QUOTA_PATH}/${namespace}`];
    for (let path = paths.pop(); path !== undefined; path = paths.pop()) {
      for (const name of childrenOf(path)) {
        const child = `${path}/${name}`;
        if (name === STATS_NODE) {
          const { count, bytes } = trackAt(child);
          add(usage.countUsage, key, count);
          add(usage.bytesUsage, key, bytes);
        } else if (name === LIMITS_NODE) {
          const { count, bytes, countHardLimit, byteHardLimit } = trackAt(child);
          add(usage.countLimits, key, hardOr(countHardLimit, count));
          add(usage.bytesLimits, key, hardOr(byteHardLimit, bytes));
        } else paths.push(child);
      }
    }
  }
  return usage;
}

/** A hard limit replaces the soft one. */
function hardOr(hard: number, soft: number): number {
  return hard > -1 ? hard : soft;
}

function add(sums: Map<string, number>, namespace: string, value: number): void {
  if (value > -1) sums.set(namespace, (sums.get(namespace) ?? 0) + value);
}
