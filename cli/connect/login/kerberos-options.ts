import type { SaslKerberos } from '../../../client/sasl-options.ts';
import type { LoginModule } from '../../../security/jaas-file.ts';
import { loginOptionsOf } from '../../../security/kerberos/login-options.ts';
import { InvocationError } from '../../command/exit.ts';
import { KERBEROS_KEYS } from '../login-defaults.ts';

type Credentials = Pick<SaslKerberos, 'keytab' | 'principal' | 'ticketCache'>;

/**
 * Returns the option `sasl` of a client, with what the properties of Apache's client say.
 *
 * @param setting returns the value of a property; null if it is absent
 */
export function kerberosOptions(
  credentials: Credentials,
  setting: (name: string) => string | null,
): SaslKerberos {
  const service = setting(KERBEROS_KEYS.serviceName) ?? 'zookeeper';
  const name = setting(KERBEROS_KEYS.serverPrincipal) ?? `${service}/_HOST`;
  const realm = setting(KERBEROS_KEYS.serverRealm);
  const krb5Conf = setting(KERBEROS_KEYS.krb5Conf);
  return {
    mechanism: 'GSSAPI',
    ...credentials,
    serverPrincipal: realm === null || name.includes('@') ? name : `${name}@${realm}`,
    canonicalizeHostNames: (setting(KERBEROS_KEYS.canonicalize) ?? 'true').toLowerCase() === 'true',
    ...(krb5Conf === null ? {} : { krb5Conf }),
  };
}

/**
 * Returns the credentials that a `Krb5LoginModule` names.
 *
 * @param place the file and the section, for messages
 * @throws InvocationError if it names neither a keytab nor a ticket cache
 */
export function credentialsOfModule(module: LoginModule, place: string): Credentials {
  const { principal, usesKeytab, keytab, usesTicketCache, ticketCache } = loginOptionsOf(module);
  if (!usesTicketCache && !(usesKeytab && keytab !== null)) {
    throw new InvocationError(
      `${place} names no keytab and no ticket cache; write useKeyTab=true keyTab="<file>", or useTicketCache=true`,
    );
  }
  return {
    ...(principal === null ? {} : { principal }),
    ...(usesKeytab && keytab !== null ? { keytab } : {}),
    ...(usesTicketCache ? { ticketCache: ticketCache ?? true } : {}),
  };
}
