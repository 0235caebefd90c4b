import { commandsPage } from './commands-page.ts';
import { configurationPage } from './configuration-page.ts';
import { httpPage } from './http-page.ts';
import { metricsPage } from './metrics-page.ts';

/** The pages of docs/ that are generated from the code, and what renders them. */
export const GENERATED_PAGES = [
  ['reference/configuration.md', configurationPage],
  ['reference/cli.md', commandsPage],
  ['reference/http.md', httpPage],
  ['reference/metrics.md', metricsPage],
] as const;
