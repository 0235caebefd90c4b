import type { LoginModule } from '../../security/jaas-file.ts';
import { KerberosError } from '../../security/kerberos/kerberos-error.ts';
import { showPrincipal } from '../../security/kerberos/principal.ts';
import { NameRules } from '../../security/kerberos/rules/name-rules.ts';
import type { Findings } from '../config-error.ts';
import type { ClientKerberos, KerberosNames, SaslConfig } from '../config-type.ts';
import { JAAS_FILE, KRB5_FILE, NAME_RULES } from './build-sasl.ts';
import type { SaslFiles, SectionLocation } from './jaas-section.ts';
import { readKerberosConf, readKeytabLogin } from './kerberos-files.ts';

/**
 * Returns what the server needs to accept the tickets of clients. It asks no KDC. Null after an
 * error.
 *
 * @param module the `Krb5LoginModule` of the section for clients
 */
export async function readClientKerberos(
  module: LoginModule,
  { place, sasl }: { readonly place: SectionLocation; readonly sasl: SaslConfig },
  files: SaslFiles,
  findings: Findings,
): Promise<ClientKerberos | null> {
  const conf = await readKerberosConf(sasl.krb5, files, findings);
  if (conf === null) return null;
  const { defaultRealm } = conf;
  const rules = readRules(sasl.names, defaultRealm, findings);
  const login = await readKeytabLogin(module, { place, conf }, files, findings);
  if (rules === null || login === null) return null;
  const moduleLine = { source: place.path, line: module.line };
  if (login.principal !== null && login.principal.components.length !== 2) {
    const text = `clients cannot ask for a ticket for ${showPrincipal(login.principal)}`;
    const remedy = 'use a principal of the form zookeeper/<host>';
    findings.error('BAD_VALUE', moduleLine, JAAS_FILE, `${text}: it has no single host; ${remedy}`);
    return null;
  }
  const nameRealm = `name a krb5.conf with default_realm in ${KRB5_FILE}`;
  if (defaultRealm === null && sasl.krb5.needsDefaultRealm) {
    const text = `requireKerberosConfig=true, but no default realm is known; ${nameRealm}`;
    findings.error('MISSING_KEY', moduleLine, KRB5_FILE, text);
    return null;
  }
  const { realm } = login.principal ?? login.entries[0]!.principal;
  const wantsShortNames = sasl.names.removesHost || sasl.names.removesRealm;
  if (wantsShortNames && rules.shortNameOf({ components: ['user'], realm }) === null) {
    const known =
      defaultRealm === null ? 'no default realm is known' : `the default realm is ${defaultRealm}`;
    const text = `no rule of ${NAME_RULES} applies to a name like user@${realm} (${known})`;
    const effect = 'so the ids of such clients are their whole principals';
    const message = `${text}, ${effect}; add a rule, or ${nameRealm}`;
    findings.warn('AS_APACHE', moduleLine, NAME_RULES, message);
  }
  return { ...login, conf };
}

function readRules(
  { rules }: KerberosNames,
  defaultRealm: string | null,
  findings: Findings,
): NameRules | null {
  try {
    return new NameRules(rules.text, defaultRealm);
  } catch (error) {
    if (!(error instanceof KerberosError)) throw error;
    const remedy = 'correct the rule; docs/kerberos.md has the syntax';
    const text = `${NAME_RULES} has an unusable rule: ${error.message}; ${remedy}`;
    findings.error('BAD_VALUE', rules, NAME_RULES, text);
    return null;
  }
}
