import { socketsOf } from '../../../../client/io/tls-sockets.ts';
import type { TlsOptions } from '../../../../client/tls-options.ts';
import { loadTls } from '../../../../security/tls/io/load-tls.ts';
import { checkServerName } from '../../../../security/tls/io/server-identity.ts';
import { type TlsSettings, toClientContext } from '../../../../security/tls/tls-settings.ts';
import type { ServerAccess } from './server-access.ts';

/**
 * Reads the files of `settings`, and returns how to connect with them.
 *
 * @param checks how the certificate of a server is checked, unless as usual
 * @throws KeyStoreError, TlsOptionsError
 */
export async function secureAccess(
  settings: TlsSettings,
  checks: Pick<TlsOptions, 'rejectUnauthorized' | 'checkServerIdentity'> = {},
): Promise<ServerAccess> {
  const tls = {
    ...toClientContext(await loadTls(settings)),
    trustsAsJava: true,
    checkServerIdentity: checkServerName,
    ...checks,
  };
  return { tls, sockets: socketsOf(tls) };
}
