import { chartKeys } from './chart-keys.ts';
import { commandsPage } from './commands-page.ts';
import { configurationPage } from './configuration-page.ts';
import { httpPage } from './http-page.ts';
import { metricsPage } from './metrics-page.ts';

/** The files that are generated from the code, by their paths from docs/, and what renders them. */
export const GENERATED_PAGES = [
  ['reference/configuration.md', configurationPage],
  ['reference/cli.md', commandsPage],
  ['reference/http.md', httpPage],
  ['reference/metrics.md', metricsPage],
  ['../deploy/helm/live-keys.yaml', chartKeys],
] as const;
