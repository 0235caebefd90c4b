import { OWN_NAMES, UNMEASURED } from '../../server/metrics/metric-table.ts';
import { ServerMetrics } from '../../server/metrics/server-metrics.ts';

const { byName } = new ServerMetrics();

/** The values in `mntr` that Apache ZooKeeper does not have, without the prefix `zk_`. */
export const OWN_METRICS = OWN_NAMES.filter((name) => !name.startsWith('okapi_')).flatMap(
  (name) => {
    const shown: string[] = [];
    byName.get(name)?.dump(name, (value) => shown.push(value));
    // Only a running server shows gauges, which have one value.
    return shown.length > 0 ? shown : [name];
  },
);

export const UNMEASURED_NAMES = UNMEASURED.flatMap(([, rows]) => Object.keys(rows));
