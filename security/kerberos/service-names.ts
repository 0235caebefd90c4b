import { KerberosError } from './kerberos-error.ts';
import { type Krb5Conf, realmOfHost } from './krb5-conf.ts';
import { LoginError } from './login-error.ts';
import { type Principal, parsePrincipal } from './principal.ts';

/** Component of a service's name that stands for the host of each server. */
export const HOST_PATTERN = '_HOST';

/** No realm can have this name, since a text with an empty realm is invalid. */
const NO_REALM = '';

/**
 * Returns the principals that the service on a host may have, the likeliest first. Without a realm
 * in the pattern or in `[domain_realm]`, those are the client's realm and the default realm.
 *
 * @param pattern `name/host[@REALM]`, in which the host can be `_HOST`
 * @throws LoginError if the pattern is no principal
 */
export function serviceNamesOf(
  pattern: string,
  { host, client }: { readonly host: string; readonly client: Principal },
  conf: Krb5Conf,
): readonly Principal[] {
  const given = principalOf(pattern, NO_REALM);
  const components = given.components.map((it) => (it === HOST_PATTERN ? host.toLowerCase() : it));
  const known = given.realm || realmOfHost(conf, components[1] ?? host);
  const realms = known === null ? [client.realm, conf.defaultRealm ?? client.realm] : [known];
  return [...new Set(realms)].map((realm) => ({ components, realm }));
}

/** Parses a principal that an operator has written. @throws LoginError */
export function principalOf(text: string, defaultRealm: string | null): Principal {
  try {
    return parsePrincipal(text, defaultRealm);
  } catch (cause) {
    if (!(cause instanceof KerberosError)) throw cause;
    throw new LoginError('CONFIGURATION', `${cause.message}; write name[/host]@REALM`, { cause });
  }
}
