import { readFileSync } from 'node:fs';
import path from 'node:path';
import { GaugeSet } from '../../server/metrics/metric.ts';
import { OWN_NAMES } from '../../server/metrics/metric-table.ts';
import { ServerMetrics } from '../../server/metrics/server-metrics.ts';
import { DOCS } from './docs-folder.ts';

const PAGE = path.join(DOCS, 'reference/metrics.md');
const MARK = '<!-- npm run docs writes this table from server/metrics/metric-table.ts. -->\n\n';

/** Returns docs/reference/metrics.md with a current table of Okapi's own metrics. */
export function metricsPage(): string {
  const { byName } = new ServerMetrics();
  const rows = OWN_NAMES.map((name) => {
    const metric = byName.get(name)!;
    const prefix = name.startsWith('okapi_') ? '' : metric.type === 'summary' ? 'zk_…_' : 'zk_';
    const labels = metric instanceof GaugeSet ? `{${metric.labels.join(',')}}` : '';
    return `| \`${prefix}${name}${labels}\` | ${metric.help} |\n`;
  });
  const [before, after = ''] = readFileSync(PAGE, 'utf8').split(MARK);
  const table = `| Metric | Meaning |\n| --- | --- |\n${rows.join('')}`;
  return `${before}${MARK}${table}${after.replace(/^(\|.*\n)*/, '')}`;
}
