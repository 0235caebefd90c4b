import type { TlsSettings } from '../../../../security/tls/tls-settings.ts';
import { PLAIN_ACCESS, type ServerAccess } from './server-access.ts';

const VARIABLE = 'OKAPI_CLIENT_CONFIGURATION';

/**
 * Returns the name of the client configuration of a command; null if there is none.
 *
 * @param file value of `--client-configuration`; null if it is absent
 */
export function findClientConfiguration(file: string | null): string | null {
  return file ?? (process.env[VARIABLE] || null);
}

/**
 * Returns how a command connects to servers: in plain text, unless a client configuration says
 * something else. Prints warnings about that file.
 *
 * @param file value of `--client-configuration`; null if it is absent
 * @param onSettings called with the files of keys and certificates before they are read
 * @throws InvocationError
 */
export async function findServerAccess(
  file: string | null = null,
  onSettings?: (settings: TlsSettings) => void,
): Promise<ServerAccess> {
  const path = findClientConfiguration(file);
  if (path === null) return PLAIN_ACCESS;
  // A command without TLS does without these modules.
  const { loadClientConfiguration } = await import('./load-client-configuration.ts');
  return loadClientConfiguration(path, onSettings);
}
