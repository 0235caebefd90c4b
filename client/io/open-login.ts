import { randomUUID } from 'node:crypto';
import { LoginError } from '../../security/kerberos/login-error.ts';
import type { SaslLogin } from '../../security/sasl/mechanism.ts';
import { isKerberos, type SaslOptions } from '../sasl-options.ts';
import { passwordLogin } from '../session/sasl-dialer.ts';

/**
 * Returns the login for the option `sasl`. The code for Kerberos is loaded only if it is needed.
 *
 * @param hosts returns those of all known servers, as `loginHostOf` writes them
 * @param signal ends all activity of the login
 */
export function openLogin(
  options: SaslOptions,
  hosts: () => readonly string[],
  signal: AbortSignal,
): SaslLogin {
  if (!isKerberos(options)) return passwordLogin(options, randomUUID);
  const loaded = import('./kerberos-login.ts').then(({ openKerberosLogin }) =>
    openKerberosLogin(options, hosts, signal),
  );
  return {
    begin: async (host) => {
      const login = await loaded;
      if (signal.aborted) throw new LoginError('CONFIGURATION', 'the client is closed');
      return login.begin(host);
    },
  };
}
