import { type Config, ConfigError, warningsOfMember, withMyid } from '../../../config/config.ts';
import type { ClientKerberos, EnsembleConfig } from '../../../config/config-type.ts';
import { withSaslUsers } from '../../../config/sasl/sasl-users.ts';
import type { LoginErrorCode } from '../../../security/kerberos/login-error.ts';
import type { DiskPorts, ToolMachine } from '../../command/disk-ports.ts';
import { type DataSource, type DataSourceOptions, findDataSource } from '../data-source.ts';
import type { Diagnosis } from './diagnosis.ts';
import { examineKeeperSettings } from './doctor-keeper.ts';

/** The examined configuration, with `myid`. */
export type ExaminedConfig = {
  readonly source: DataSource;
  /** First line of `myid`; null if there is no such file. */
  readonly myid: string | null;
};

/**
 * Failures of the server's own login that clients will meet, too. The others prove nothing: the
 * server needs no KDC, and Active Directory does not let every service principal log in.
 */
const CERTAIN: readonly LoginErrorCode[] = ['WRONG_KEY', 'ENCRYPTION_TYPE', 'CLOCK'];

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
  const source = await findDataSource(place, args, ports).catch((it) => preventedBy(it, diagnosis));
  if (source === null) return null;
  for (const { message } of source.startProblems)
    diagnosis.prevents({ topic: TOPIC, what: message });
  warnOf(source.warnings, diagnosis);
  if (source.notApplicable.length > 0) {
    const what = `these keys do not apply to Okapi and are ignored: ${source.notApplicable.join(', ')}`;
    diagnosis.note({ topic: TOPIC, what });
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
    warnOf(warnings, diagnosis);
    return read;
  } catch (error) {
    return preventedBy(error, diagnosis);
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
    warnOf(warningsOfMember(withMyid(withLogins ?? source.config, text), text), diagnosis);
    return { source: { ...source, config }, myid };
  } catch (error) {
    preventedBy(error, diagnosis);
    return { source, myid };
  }
}

/** Reports the problems of a ConfigError, and throws any other error. */
function preventedBy(error: unknown, diagnosis: Diagnosis): null {
  if (!(error instanceof ConfigError)) throw error;
  for (const { message } of error.problems) diagnosis.prevents({ topic: TOPIC, what: message });
  return null;
}

function warnOf(warnings: DataSource['warnings'], diagnosis: Diagnosis): void {
  for (const { message } of warnings) diagnosis.warn({ topic: TOPIC, what: message });
}

/** Compares the keytab for clients, and the clock, with the KDC. */
async function examineKeytab(
  kerberos: ClientKerberos,
  machine: Pick<ToolMachine, 'serviceKeyProblem'>,
  diagnosis: Diagnosis,
): Promise<void> {
  const problem = await machine.serviceKeyProblem(kerberos);
  if (problem === null) return;
  const topic = 'Kerberos';
  if ('code' in problem && !CERTAIN.includes(problem.code)) {
    const what = `cannot compare ${kerberos.path} with the KDC: ${problem.message}`;
    diagnosis.warn({ topic, what });
  } else diagnosis.error({ topic, what: `clients cannot log in: ${problem.message}` });
}

/** Logs in at the KDC as a member does, and asks for a ticket for each member. */
async function examinePeerTickets(
  ensemble: EnsembleConfig,
  machine: Pick<ToolMachine, 'peerTicketProblems'>,
  diagnosis: Diagnosis,
): Promise<void> {
  if ((ensemble.sasl?.kerberos ?? null) === null) return;
  for (const { code, message } of await machine.peerTicketProblems(ensemble)) {
    const what = `cannot get a ticket for the members: ${message}`;
    // The server starts without a KDC, and joins when it is back.
    const severity = code === 'KDC_UNREACHABLE' ? 'warn' : 'error';
    diagnosis[severity]({ topic: 'Kerberos', what });
  }
}
