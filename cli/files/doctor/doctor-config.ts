import { type Config, ConfigError, warningsOfMember, withMyid } from '../../../config/config.ts';
import { withSaslUsers } from '../../../config/sasl/sasl-users.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { type DataSource, type DataSourceOptions, findDataSource } from '../data-source.ts';
import type { Diagnosis } from './diagnosis.ts';
import { examineKeeperSettings } from './doctor-keeper.ts';
import { examineKeytab } from './doctor-keytab.ts';
import { examinePeerTickets } from './doctor-tickets.ts';

/** The examined configuration, with `myid`. */
export type ExaminedConfig = {
  readonly source: DataSource;
  /** First line of `myid`; null if there is no such file. */
  readonly myid: string | null;
};

const TOPIC = 'configuration';

/**
 * Reads the configuration as a start would. Null if it is invalid; the diagnosis then contains the
 * problems.
 *
 * @throws CommandError if the argument names no data of a server
 */
export async function examineConfig(
  args: DataSourceOptions & { readonly data: string | null },
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<ExaminedConfig | null> {
  let place = args.data;
  if (place === null) {
    place = await ports.defaultConfigFile();
    ports.out.error(`Using config: ${place}`);
  }
  let source: DataSource;
  try {
    source = await findDataSource(place, args, ports);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    preventedBy(error, diagnosis);
    return null;
  }
  preventedBy({ problems: source.startProblems }, diagnosis);
  for (const { message } of source.warnings) {
    diagnosis.warn({ topic: TOPIC, what: message, remedy: null });
  }
  if (source.notApplicable.length > 0) {
    const what = `these keys do not apply to Okapi and are ignored: ${source.notApplicable.join(', ')}`;
    diagnosis.note({ topic: TOPIC, what, remedy: null });
  }
  if (source.config?.trustEmptySnapshot === true) {
    diagnosis.warn({
      topic: TOPIC,
      what: 'snapshot.trust.empty=true: the logs count as the whole history even if their beginning is missing',
      remedy: 'remove this key after the first successful start',
    });
  }
  if (source.config !== null) examineKeeperSettings(source.config, diagnosis);
  const withLogins = source.config && (await examineSaslUsers(source.config, ports, diagnosis));
  return examineMyid(source, withLogins, ports, diagnosis);
}

/** Returns the configuration with the content of the JAAS file; null if that cannot be used. */
async function examineSaslUsers(
  config: Config,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<Config | null> {
  try {
    const { warnings, config: read } = await withSaslUsers({ config, warnings: [] }, ports);
    const { kerberos } = read.sasl;
    if (kerberos !== null) await examineKeytab(kerberos, ports.machine, diagnosis);
    if (read.ensemble !== null) await examinePeerTickets(read.ensemble, ports.machine, diagnosis);
    for (const { message } of warnings) {
      diagnosis.warn({ topic: TOPIC, what: message, remedy: null });
    }
    return read;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    preventedBy(error, diagnosis);
    return null;
  }
}

/** Applies `myid`, which selects the server line of this server, and so its client address. */
async function examineMyid(
  source: DataSource,
  withLogins: Config | null,
  ports: DiskPorts,
  diagnosis: Diagnosis,
): Promise<ExaminedConfig> {
  const text = await ports.readText(`${source.dataDir}/myid`);
  const myid = text === null ? null : (text.split('\n', 1)[0] ?? '').trim();
  if (source.config === null) return { source, myid };
  try {
    const config = withMyid(source.config, text);
    for (const { message } of warningsOfMember(withMyid(withLogins ?? source.config, text), text)) {
      diagnosis.warn({ topic: TOPIC, what: message, remedy: null });
    }
    return { source: { ...source, config }, myid };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    preventedBy(error, diagnosis);
    return { source, myid };
  }
}

function preventedBy({ problems }: Pick<ConfigError, 'problems'>, diagnosis: Diagnosis): void {
  for (const { message } of problems) {
    diagnosis.prevents({ topic: TOPIC, what: message, remedy: null });
  }
}
