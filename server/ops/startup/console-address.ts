import type { Config } from '../../../config/config-type.ts';
import { CONSOLE_PATH } from '../http/static.ts';
import { ownLineOf } from './listening-endpoints.ts';

/** The client ports on which a server listens; null for one that it lacks. */
export type OpenPorts = { readonly port: number | null; readonly securePort: number | null };

/** Returns the address of a server's console, for its log; null if it has none. */
export function consoleAddress(config: Config, { port, securePort }: OpenPorts): string | null {
  if (config.http === null || config.http.console === 'off') return null;
  const bound = port === null ? config.secureClient?.address : config.clientPortAddress;
  const host =
    [bound, ownLineOf(config)?.addresses[0]?.host].find(
      (it) => typeof it === 'string' && !/^[[\]0.:]+$/.test(it),
    ) ?? 'localhost';
  const name = host.includes(':') && !host.startsWith('[') ? `[${host}]` : host;
  const origin = port === null ? `https://${name}:${securePort}` : `http://${name}:${port}`;
  return origin + CONSOLE_PATH;
}
