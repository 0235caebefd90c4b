import { QUOTA_PATH } from '../../../protocol/path.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { LIMITS_NODE, STATS_NODE } from '../../../storage/tree/quota.ts';
import { StatsTrack } from '../../../storage/tree/stats-track.ts';
import { MAX_KEY_LENGTH, OTHER_KEYS } from '../../metrics/metric.ts';

/** Quota limits and usage, summed by the first component of the path. */
export type QuotaUsage = {
  readonly countLimits: Map<string, number>;
  readonly bytesLimits: Map<string, number>;
  readonly countUsage: Map<string, number>;
  readonly bytesUsage: Map<string, number>;
};

/** Visits the quota nodes, whose number is that of the quotas. */
export function quotaUsageOf(tree: DataTree): QuotaUsage {
  const usage: QuotaUsage = {
    countLimits: new Map(),
    bytesLimits: new Map(),
    countUsage: new Map(),
    bytesUsage: new Map(),
  };
  const root = tree.find(QUOTA_PATH);
  for (const namespace of root < 0 ? [] : tree.children(root)) {
    const key = namespace.length <= MAX_KEY_LENGTH ? namespace : OTHER_KEYS;
    // A list instead of recursion, because clients decide how deep the nodes are.
    const paths = [`${QUOTA_PATH}/${namespace}`];
    for (let path = paths.pop(); path !== undefined; path = paths.pop()) {
      for (const child of collect(tree, path, key, usage)) paths.push(child);
    }
  }
  return usage;
}

/** Adds the quota at `path` to `usage`, and yields the children that can have further quotas. */
function* collect(
  tree: DataTree,
  path: string,
  namespace: string,
  usage: QuotaUsage,
): Iterable<string> {
  const node = tree.find(path);
  if (node < 0) return;
  for (const name of tree.children(node)) {
    const child = `${path}/${name}`;
    if (name !== LIMITS_NODE && name !== STATS_NODE) {
      yield child;
      continue;
    }
    const track = new StatsTrack(tree.data(tree.find(child)));
    if (name === STATS_NODE) {
      add(usage.countUsage, namespace, track.count);
      add(usage.bytesUsage, namespace, track.bytes);
    } else {
      add(usage.countLimits, namespace, hardOr(track.countHardLimit, track.count));
      add(usage.bytesLimits, namespace, hardOr(track.byteHardLimit, track.bytes));
    }
  }
}

/** A hard limit replaces the soft one. */
function hardOr(hard: number, soft: number): number {
  return hard > -1 ? hard : soft;
}

function add(sums: Map<string, number>, namespace: string, value: number): void {
  if (value > -1) sums.set(namespace, (sums.get(namespace) ?? 0) + value);
}
