import type { Config } from '../../../../config/config-type.ts';
import { listenHost, type ServerLine } from '../../../../election/membership/server-line.ts';
import type { MemberPorts } from '../../../../health/address.ts';
import { isLoopback } from '../../../../health/same-ensemble.ts';

/**
 * Returns where another server may accept clients; null if that is unknown. A port that its line
 * does not name is taken to be that of this server, unless several lines have that host.
 */
export function clientPortsOf(
  line: ServerLine,
  lines: readonly ServerLine[],
  { clientPort, secureClient, clientTls }: Config,
): MemberPorts | null {
  const hostOf = ({ addresses }: ServerLine): string =>
    listenHost(addresses[0]!.host) ?? 'localhost';
  // Servers on one machine can have the same ports at different loopback addresses.
  const nameOf = (it: ServerLine): string =>
    hostOf(it)
      .toLowerCase()
      .replace(/^localhost$/, '127.0.0.1');
  const hasOwnHost = lines.every((it) => it === line || nameOf(it) !== nameOf(line));
  const named = (line.client ?? line.secureClient)?.host ?? null;
  // The loopback address of another machine would lead to this one.
  if (named !== null && isLoopback(named) && !isLoopback(hostOf(line))) {
    return null;
  }
  const host = named ?? hostOf(line);
  const port = line.client?.port ?? (hasOwnHost ? clientPort : 0);
  const securePort = line.secureClient?.port ?? (hasOwnHost ? (secureClient?.port ?? 0) : 0);
  const plain = port > 0 ? { host, port } : null;
  const shared = clientTls?.isOnClientPort === true ? plain : null;
  const secure =
    securePort > 0 ? { host: line.secureClient?.host ?? host, port: securePort } : shared;
  return plain === null && secure === null ? null : { plain, secure };
}
