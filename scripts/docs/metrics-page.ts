import { readFileSync } from 'node:fs';
import path from 'node:path';
import { OWN_DESCRIPTIONS } from '../../server/metrics/descriptions.ts';
import { ServerMetrics } from '../../server/metrics/server-metrics.ts';
import { DOCS } from './docs-folder.ts';

const PAGE = path.join(DOCS, 'reference/metrics.md');
const MARK = '<!-- npm run docs writes this table from server/metrics/descriptions.ts. -->\n\n';

/** Returns docs/reference/metrics.md with a current table of Okapi's own metrics of `mntr`. */
export function metricsPage(): string {
  const metrics = [...new ServerMetrics().registry.metrics()];
  const rows = Object.entries(OWN_DESCRIPTIONS).map(([name, meaning]) => {
    const isSummary = metrics.some((it) => it.name === name && it.type === 'summary');
    return `| \`zk_${isSummary ? '…_' : ''}${name}\` | ${meaning} |\n`;
  });
  const [before, after = ''] = readFileSync(PAGE, 'utf8').split(MARK);
  const table = `| Metric | Meaning |\n| --- | --- |\n${rows.join('')}`;
  return `${before}${MARK}${table}${after.replace(/^(\|.*\n)*/, '')}`;
}
