import {
  hostsOfMembers,
  type PeerAuthorizationRules,
  refusalOf,
  TRUSTED_PRINCIPALS,
} from '../../election/sasl/peer-authorization.ts';
import { isWildcard } from '../../protocol/election-handshake.ts';
import type { LoginModule } from '../../security/jaas-file.ts';
import type { Krb5Conf } from '../../security/kerberos/krb5-conf.ts';
import { LoginError } from '../../security/kerberos/login-error.ts';
import { type LoginOptions, loginOptionsOf } from '../../security/kerberos/login-options.ts';
import {
  formatPrincipal,
  isSamePrincipal,
  type Principal,
  showPrincipal,
} from '../../security/kerberos/principal.ts';
import { principalOf, serviceNamesOf } from '../../security/kerberos/service-names.ts';
import type { Findings, SourceLocation } from '../config-error.ts';
import type { Config, PeerKerberosConfig, PeerSaslConfig } from '../config-type.ts';
import { JAAS_FILE, KRB5_FILE } from './build-sasl.ts';
import type { SaslFiles } from './jaas-section.ts';
import { readKerberosConf, readKeytabLogin } from './kerberos-files.ts';

/** The `Krb5LoginModule` of each section for servers; undefined where it has none. */
export type PeerModules = Readonly<Record<'server' | 'learner', LoginModule | undefined>>;

const SERVICE_PRINCIPAL = 'quorum.auth.kerberos.servicePrincipal';

/**
 * Returns what a member needs for Kerberos between servers. It asks no KDC. Null after an error.
 *
 * @param config of a member that has `quorum.auth.enableSasl` and a JAAS file
 */
export async function readPeerKerberos(
  modules: PeerModules,
  config: Config,
  files: SaslFiles,
  findings: Findings,
): Promise<PeerKerberosConfig | null> {
  const peers = config.ensemble!.sasl!;
  const { path } = config.sasl.jaas!;
  const conf = await readKerberosConf(config.sasl.krb5, files, findings);
  if (conf === null) return null;
  const keysOf = (module: LoginModule, section: string) =>
    readKeytabLogin(module, { place: { path, section }, conf }, files, findings);
  const server = modules.server && (await keysOf(modules.server, peers.serverSection));
  const given = modules.learner && loginOptionsOf(modules.learner);
  const dials = peers.dialsSasl && given !== undefined;
  const needsKeys = dials && (given.usesKeytab || !given.usesTicketCache);
  const learnerKeys = needsKeys ? await keysOf(modules.learner!, peers.learnerSection) : undefined;
  if (server === null || learnerKeys === null) return null;
  const place = { source: path, line: (modules.learner ?? modules.server)!.line };
  try {
    const realm = conf.defaultRealm ?? server?.principal?.realm ?? null;
    if (dials && given.principal === '*') {
      const text = `the section ${peers.learnerSection} has principal="*"; name one principal`;
      throw new LoginError('CONFIGURATION', text);
    }
    const own = given?.principal ? principalOf(given.principal, realm) : null;
    const learner: LoginOptions | null = dials
      ? { ...given, principal: own && formatPrincipal(own), keytab: learnerKeys?.path ?? null }
      : null;
    const kerberos: PeerKerberosConfig = {
      ...{ conf, server: server ?? null, learner },
      servicePrincipal: peers.kerberosSettings.servicePrincipal,
      canonicalizesHosts: peers.kerberosSettings.canonicalizesHosts,
      admission: peerAuthorizationRules(peers, { own, server: server?.principal ?? null, conf }),
    };
    if (dials) warnOfMistakes(kerberos, config, place, findings);
    return kerberos;
  } catch (error) {
    if (!(error instanceof LoginError)) throw error;
    const text = `cannot use Kerberos between servers: ${error.message}`;
    findings.error('BAD_VALUE', place, JAAS_FILE, text);
    return null;
  }
}

/** @throws LoginError */
function peerAuthorizationRules(
  { kerberosSettings: settings }: PeerSaslConfig,
  { own, server, conf }: Readonly<Record<'own' | 'server', Principal | null>> & { conf: Krb5Conf },
): PeerAuthorizationRules {
  const realm = server?.realm ?? own?.realm ?? conf.defaultRealm;
  const listed = (key: string, text: string): Principal => {
    try {
      return principalOf(text, realm);
    } catch (cause) {
      throw new LoginError('CONFIGURATION', `${key}: ${(cause as Error).message}`, { cause });
    }
  };
  const service = listed(SERVICE_PRINCIPAL, settings.servicePrincipal);
  const principals = [server ?? service, ...(own === null ? [] : [own])];
  // A principal without a host, such as an administrator's, names no service.
  const services = principals.filter(({ components }) => components.length === 2);
  return {
    serviceNames: [...new Set(services.map(({ components }) => components[0]!))],
    realms: [...new Set([...principals.map((it) => it.realm), ...settings.trustedRealms])],
    own,
    trusted: settings.trustedPrincipals.map((text) => listed(TRUSTED_PRINCIPALS, text)),
  };
}

/** Reports what members with the same zoo.cfg would refuse, and a realm without a KDC. */
function warnOfMistakes(
  { conf, server, admission, servicePrincipal, canonicalizesHosts }: PeerKerberosConfig,
  { ensemble }: Config,
  place: SourceLocation,
  findings: Findings,
): void {
  const { own } = admission;
  if (own === null) return;
  if (!conf.looksUpKdcs && !conf.kdcs.has(own.realm)) {
    const text = `krb5.conf names no KDC of the realm ${own.realm}, so this server gets no tickets`;
    findings.warn('AS_APACHE', place, KRB5_FILE, `${text}; add kdc = HOST to [realms]`);
  }
  const members = hostsOfMembers([ensemble!.declared?.lines ?? ensemble!.quorum]);
  // Then the other members have a name for this server that is not known here.
  const hasWildcard = [...members.values()].flat().some(isWildcard);
  if (hasWildcard || canonicalizesHosts) return;
  const refusal = refusalOf({ principal: own, sid: null }, admission, members);
  if (refusal !== null) {
    const text = `members with this configuration will refuse this server: ${refusal}`;
    findings.warn('AS_APACHE', place, TRUSTED_PRINCIPALS, text);
  }
  const accepted = server?.principal ?? null;
  const asked = [...members.values()]
    .flat()
    .flatMap((host) => serviceNamesOf(servicePrincipal, { host, client: own }, conf));
  if (accepted === null || asked.some((it) => isSamePrincipal(it, accepted))) return;
  const text = `members with this configuration will ask for ${servicePrincipal}, but this server is ${showPrincipal(accepted)}`;
  const remedy = `unless these are names of one account, write ${SERVICE_PRINCIPAL}=${accepted.components[0]}/_HOST, and the hosts of the principals in the server lines`;
  findings.warn('AS_APACHE', place, SERVICE_PRINCIPAL, `${text}; ${remedy}`);
}
