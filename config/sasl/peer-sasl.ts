import { DIGEST_MODULE } from '../../security/jaas-file.ts';
import { isKerberosModule, KERBEROS_MODULE } from '../../security/kerberos/login-options.ts';
import type { Findings } from '../config-error.ts';
import type { Config, PeerSaslConfig } from '../config-type.ts';
import type { KeyName } from '../keys/keys.ts';
import type { Settings } from '../settings.ts';
import { JAAS_FILE } from './build-sasl.ts';
import { checkValues, exampleOf, type SaslFiles, type Sections, usersOf } from './jaas-section.ts';

/**
 * Reads how the members of an ensemble authenticate among themselves; null if they do not.
 * `withSaslUsers` adds the users.
 */
export function readPeerSasl(settings: Settings): PeerSaslConfig | null {
  const enable = 'quorum.auth.enableSasl';
  const accept = 'quorum.auth.serverRequireSasl';
  const dial = 'quorum.auth.learnerRequireSasl';
  const isEnabled = settings.value(enable);
  const fields = settings.fields('ensemble.sasl.');
  const { isRequired, dialsSasl } = fields;
  // Apache ZooKeeper does not start either.
  const needs = (key: KeyName, other: KeyName): void =>
    settings.error('CONFLICT', key, `${key}=true needs ${other}=true; add it`);
  if (!isEnabled) {
    if (isRequired) needs(accept, enable);
    if (dialsSasl) needs(dial, enable);
    return null;
  }
  if (isRequired && !dialsSasl) needs(accept, dial);
  if (settings.value(JAAS_FILE) === null) {
    const text = `${enable}=true needs passwords or keytabs, and ${JAAS_FILE} is missing`;
    const remedy = `add ${JAAS_FILE}=<file with the sections QuorumServer and QuorumLearner>`;
    if (isRequired || dialsSasl)
      settings.missing(JAAS_FILE, settings.placeOf(enable), text, remedy);
    else settings.warn('DISABLED', enable, `${text}; ${remedy}`);
  }
  const list = (key: KeyName): readonly string[] => settings.get(key)?.text.match(/[^\s,]+/g) ?? [];
  return {
    ...fields,
    users: new Map(),
    own: null,
    kerberosSettings: {
      servicePrincipal: settings.value('quorum.auth.kerberos.servicePrincipal'),
      canonicalizesHosts: settings.value('kerberos.canonicalizeHostNames'),
      trustedRealms: list('quorum.auth.kerberos.trustedRealms'),
      trustedPrincipals: list('quorum.auth.kerberos.trustedPrincipals'),
    },
    kerberos: null,
  };
}

/**
 * Adds what the sections for servers say. Each can have passwords, or use Kerberos.
 *
 * @param config of a member that has `quorum.auth.enableSasl` and a JAAS file
 */
export async function withPeerUsers(
  sections: Sections,
  config: Config,
  files: SaslFiles,
  findings: Findings,
): Promise<PeerSaslConfig> {
  const peers = config.ensemble!.sasl!;
  const { path } = config.sasl.jaas!;
  const { serverSection, learnerSection, dialsSasl } = peers;
  const missing = (section: string, example: string): void => {
    const text = `there is no section ${section}, and servers could not authenticate`;
    const place = { source: path, line: null };
    findings.error('MISSING_KEY', place, JAAS_FILE, `${text}; add ${example}`);
  };
  const ofServer = sections.get(serverSection) ?? [];
  const ofLearner = sections.get(learnerSection) ?? [];
  const server = ofServer.find(isKerberosModule);
  const learner = ofLearner.find(isKerberosModule);
  if (ofServer.length === 0) missing(serverSection, exampleOf(serverSection));
  const users = usersOf(server ? [] : ofServer, { path, section: serverSection }, findings);
  const used = dialsSasl ? (learner ?? ofLearner[0]) : undefined;
  const areValid = [
    server === undefined || checkValues(server, { path, section: serverSection }, findings),
    used === undefined || checkValues(used, { path, section: learnerSection }, findings),
  ].every(Boolean);
  const user = used?.options.get('username');
  const password = used?.options.get('password');
  const own = learner || user === undefined || password === undefined ? null : { user, password };
  if (dialsSasl && learner === undefined && own === null) {
    const module = server
      ? `${KERBEROS_MODULE} useKeyTab=true keyTab="<file>" principal="name/host"`
      : `${DIGEST_MODULE} username="zk" password="password"`;
    missing(learnerSection, `${learnerSection} { ${module}; };`);
  }
  const usesKerberos = server !== undefined || (dialsSasl && learner !== undefined);
  if (!usesKerberos || !areValid) return { ...peers, users, own };
  const { readPeerKerberos } = await import('./peer-kerberos.ts');
  const kerberos = await readPeerKerberos({ server, learner }, config, files, findings);
  return { ...peers, users, own, kerberos };
}
