import type { Endpoint } from '../../../../client/connect-string.ts';
import { addressText } from '../../../../health/address.ts';
import { type MemberSettings, parseMemberSettings } from '../../../../health/member-report.ts';
import type { SrvrAnswer } from '../../../../health/srvr-answer.ts';
import type { ClientEndpoint } from '../../../command/disk-ports.ts';
import { PLAIN_ACCESS, type ServerAccess } from '../../tls/io/server-access.ts';
import { ask, askServer } from './status-client.ts';

const LOCAL_HOST = 'localhost';

/** Sends `srvr` to a server as its configuration says. Never rejects. */
export async function askServerAt(place: ClientEndpoint, timeoutMs: number): Promise<SrvrAnswer> {
  const { sockets } = await accessTo(place);
  return askServer(addressOf(place), { timeoutMs, sockets });
}

/** Sends a four-letter word there. Resolves with null if there is no reply. */
export async function askWordAt(
  place: ClientEndpoint,
  word: string,
  timeoutMs: number,
): Promise<string | null> {
  const { sockets } = await accessTo(place);
  const reply = await ask(addressOf(place), word, { timeoutMs, sockets });
  return typeof reply === 'string' ? reply : null;
}

/** Asks for `/settings` with the token of a local server. Resolves with null if that fails. */
export async function askSettingsAt(
  place: ClientEndpoint,
  timeoutMs: number,
): Promise<MemberSettings | null> {
  const { askOverHttp } = await import('../../http/io/http-client.ts');
  const { secureAccess } = await import('../../tls/io/secure-access.ts');
  const asked = async (): Promise<string> => {
    // The token is a secret, so the certificate is checked.
    const access = place.tls === null ? PLAIN_ACCESS : await secureAccess(place.tls);
    const login = { authorization: async () => null };
    const question = { method: 'GET', path: '/settings', login, access, timeoutMs };
    return (await askOverHttp(addressText(addressOf(place)), question)).text;
  };
  return asked().then(parseMemberSettings, () => null);
}

export function addressOf({ host, port }: ClientEndpoint): Endpoint {
  return { host: host ?? LOCAL_HOST, port };
}

/**
 * Connects with the key and certificate of the server itself, which it trusts if one authority has
 * signed all. Its certificate is not checked, because it may not be for the loopback address, and
 * the questions contain no secrets.
 */
export async function accessTo({ tls }: ClientEndpoint): Promise<ServerAccess> {
  if (tls === null) return PLAIN_ACCESS;
  const { secureAccess } = await import('../../tls/io/secure-access.ts');
  // Without the files, it can still be seen whether the port is in use.
  return secureAccess(tls, { rejectUnauthorized: false }).catch(() => PLAIN_ACCESS);
}
