import type { Config } from '../../../config/config-type.ts';
import { FileDisk } from '../../../storage/io/file-disk.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { SingleFlight } from '../../ops/http/api/ensemble/single-flight.ts';
import type { ApiAdvice, ApiFinding } from '../../ops/http/api/ensemble-types.ts';
import { type Finding, finding } from '../../ops/startup/finding.ts';
import { openAccessText } from '../../ops/startup/open-access.ts';
import { checkStart } from '../../ops/startup/start-checks.ts';
import { SystemMachine } from '../system-machine.ts';

/** The checks of a start read directories and resolve names. */
const CHECK_AGAIN_MS = 60_000;
/** Topics whose findings tell no more than `conf`. Others name key stores, or quote zoo.cfg. */
const TOPICS_OF_CONF: readonly string[] = [
  'data',
  'directories',
  'open files',
  'server lines',
  'witness',
];
const MAX_NAMED_ZNODES = 5;

/** The findings of `okapi doctor` about this server that can be found while it runs. */
export class ServerAdvice {
  readonly #config: Config;
  readonly #warnings: () => readonly string[];
  readonly #checks = new SingleFlight<readonly Finding[]>(Date.now, () => CHECK_AGAIN_MS);

  /** @param warnings returns those about the configuration in use */
  constructor(config: Config, warnings: () => readonly string[]) {
    this.#config = config;
    this.#warnings = warnings;
  }

  /**
   * Returns the findings that a caller may see, and names the number of the others.
   *
   * @param tree null while the data is loaded
   */
  async of(
    server: string,
    tree: DataTree | null,
    { isAdmin, adminRemedy }: { readonly isAdmin: boolean; readonly adminRemedy: string },
  ): Promise<ApiAdvice> {
    const config = this.#config;
    const { dataDir, dataLogDir } = config;
    const check = (): Promise<readonly Finding[]> =>
      checkStart(
        { dataDir, dataLogDir, config, isRunning: true },
        { machine: new SystemMachine(), disk: new FileDisk() },
      );
    const checked = tree === null ? [] : await this.#checks.get('', check);
    const warnings = this.#warnings().map((what) =>
      finding('warning', 'configuration', what, null),
    );
    const all = [...checked, ...warnings].map(
      ({ severity, topic, what, remedy }): ApiFinding => ({
        severity,
        topic,
        server,
        what,
        remedy,
      }),
    );
    const showsConf = config.fourLetterWords.has('conf');
    const findings = all.filter(
      ({ topic }) => isAdmin || (showsConf && TOPICS_OF_CONF.includes(topic)),
    );
    const count = all.length - findings.length;
    if (tree !== null) findings.push(...largeNodeFindings(tree, isAdmin));
    if (isAdmin) {
      const what = `open to everybody: ${openAccessText(config, tree)}`;
      const remedy = 'docs/security.md says how to restrict each of them';
      findings.push({ severity: 'note', topic: 'access', server, what, remedy });
    }
    const what = count === 1 ? '1 further finding' : `${count} further findings`;
    return { findings, hidden: count === 0 ? null : { what, remedy: adminRemedy } };
  }
}

/** Paths are named regardless of their ACLs, so they need admin credentials. */
function largeNodeFindings(tree: DataTree, showsPaths: boolean): ApiFinding[] {
  const paths: string[] = [];
  for (const { path } of tree.largeNodes()) if (paths.push(path) === MAX_NAMED_ZNODES) break;
  if (paths.length === 0) return [];
  const named = showsPaths ? `: ${paths.join(', ')}` : '';
  return [
    {
      severity: 'warning',
      topic: 'limits',
      server: null,
      what: `the data or the list of children of some znodes is longer than Java clients accept${named}`,
      remedy: 'set a larger jute.maxbuffer on the clients, store less, or spread the children',
    },
  ];
}
