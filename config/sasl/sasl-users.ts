import { JaasError, type LoginModule, parseJaasFile } from '../../security/jaas-file.ts';
import { isKerberosModule } from '../../security/kerberos/login-options.ts';
import type { ParsedConfig } from '../config.ts';
import { ConfigError, Findings } from '../config-error.ts';
import { type Config, type JaasSource, SASL_LINE, type SaslConfig } from '../config-type.ts';
import { DEFAULT_SECTION, IGNORE_UNUSABLE, JAAS_FILE } from './build-sasl.ts';
import { checkValues, exampleOf, type SaslFiles, type Sections, usersOf } from './jaas-section.ts';
import { withPeerUsers } from './peer-sasl.ts';

/** How clients authenticate. At most one field is not null. */
type ClientLogins = Pick<SaslConfig, 'users' | 'kerberos'>;

const NO_LOGINS: ClientLogins = { users: null, kerberos: null };
const DISABLED = 'no client can authenticate by SASL';

/**
 * Adds the users or the Kerberos keys that the JAAS file names, unless the configuration names no
 * such file.
 *
 * @throws ConfigError if the file or its section for clients is not usable, unless the
 *   configuration says to ignore that. Such a server would look healthy, and refuse its clients.
 */
export async function withSaslUsers<T extends Pick<ParsedConfig, 'config' | 'warnings'>>(
  parsed: T,
  files: SaslFiles,
): Promise<T> {
  const { config } = parsed;
  const { jaas } = config.sasl;
  if (jaas === null) return parsed;
  const { ensemble } = config;
  const peers = ensemble?.sasl ?? null;
  const doServersNeedIt = peers !== null && (peers.isRequired || peers.dialsSasl);
  const findings = new Findings();
  const sections = await readSections(jaas, files.readText, findings);
  if (jaas.mayBeUnusable && !doServersNeedIt) findings.relax(DISABLED);
  if (!jaas.isRequired && !doServersNeedIt) throwWithAlternative(findings);
  findings.throwIfAny();
  if (sections === null) return withWarnings(parsed, findings);

  const ofClients = new Findings();
  let logins = await clientLogins(sections, config, files, ofClients);
  if (jaas.mayBeUnusable && ofClients.relax(DISABLED)) logins = NO_LOGINS;
  const ofServers = new Findings();
  let peerSasl = peers && (await withPeerUsers(sections, config, files, ofServers));
  if (!doServersNeedIt && ofServers.relax('servers cannot authenticate by SASL')) peerSasl = peers;
  const problems = [ofClients, ofServers].flatMap((found) => found.take(() => true));
  if (problems.length > 0) throw new ConfigError(problems);
  const complete: Config = {
    ...config,
    sasl: { ...config.sasl, ...logins },
    ensemble: ensemble && { ...ensemble, sasl: peerSasl },
  };
  return withWarnings({ ...parsed, config: complete }, ofClients, ofServers);
}

function withWarnings<T extends Pick<ParsedConfig, 'warnings'>>(
  parsed: T,
  ...all: readonly Findings[]
): T {
  return { ...parsed, warnings: [...parsed.warnings, ...all.flatMap(({ warnings }) => warnings)] };
}

async function readSections(
  jaas: JaasSource,
  readText: SaslFiles['readText'],
  findings: Findings,
): Promise<Sections | null> {
  let reason = 'it does not exist';
  try {
    const content = await readText(jaas.path);
    if (content !== null) return parseJaasFile(content);
  } catch (error) {
    const { message } = error as Error;
    if (error instanceof JaasError) {
      findings.error('SYNTAX', { source: jaas.path, line: error.line }, JAAS_FILE, message);
      return null;
    }
    reason = message;
  }
  const message = `cannot read ${jaas.path}: ${reason}; ${JAAS_FILE} must name the file with the users`;
  findings.error('UNREADABLE', jaas, JAAS_FILE, message);
  return null;
}

/** Throws the errors, if there are any, with the setting that lets the server start. */
function throwWithAlternative(findings: Findings): void {
  const problems = findings.take(() => true);
  if (problems.length === 0) return;
  const alternative = `To start without SASL, set ${IGNORE_UNUSABLE}=true`;
  throw new ConfigError(
    problems.map((it) => ({
      ...it,
      text: `${it.text}. ${alternative}`,
      message: `${it.message}. ${alternative}`,
    })),
  );
}

async function clientLogins(
  sections: Sections,
  { sasl, authProviders }: Pick<Config, 'sasl' | 'authProviders'>,
  files: SaslFiles,
  findings: Findings,
): Promise<ClientLogins> {
  const jaas = sasl.jaas!;
  const { path, section } = jaas;
  const place = { source: path, line: null };
  const modules = sections.get(section) ?? [];
  const hasProvider = authProviders.some(({ scheme }) => scheme === 'sasl');
  if (modules.length === 0) {
    const text = `there is no section ${section}, and no client could authenticate; add ${exampleOf(section)}`;
    if (jaas.isRequired || section !== DEFAULT_SECTION) {
      findings.error('MISSING_KEY', place, JAAS_FILE, text);
    } else if (hasProvider) findings.warn('AS_APACHE', place, JAAS_FILE, text);
    return NO_LOGINS;
  }
  if (!hasProvider) {
    const text = 'ACLs with the scheme sasl are invalid, as in Apache ZooKeeper';
    findings.warn('AS_APACHE', jaas, JAAS_FILE, `${text}; add ${SASL_LINE}`);
  }
  const module = modules.find(isKerberosModule);
  if (module === undefined) return { users: clientUsers(modules, sasl, findings), kerberos: null };
  if (modules.length > 1) {
    const text = `the section ${section} has several modules, but only the first of Kerberos is used`;
    findings.warn('AS_APACHE', place, JAAS_FILE, `${text}; remove the others`);
  }
  if (!checkValues(module, jaas, findings)) return NO_LOGINS;
  const { readClientKerberos } = await import('./client-kerberos.ts');
  const kerberos = await readClientKerberos(module, { place: jaas, sasl }, files, findings);
  return { users: null, kerberos };
}

/** Returns the passwords in the section for clients, by user. */
export function clientUsers(
  modules: readonly LoginModule[],
  { jaas, superPassword }: SaslConfig,
  findings: Findings,
): ReadonlyMap<string, string> {
  const users = usersOf(modules, jaas!, findings);
  // The property replaces a password, and adds no user.
  if (superPassword !== null && users.has('super')) users.set('super', superPassword);
  return users;
}
