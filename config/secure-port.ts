import { bracketed, type ServerLine } from '../election/membership/server-line.ts';
import type { Findings } from './config-error.ts';
import type { ClientTls, Config } from './config-type.ts';

/** Applies the TLS port of this server's own line, if it has one (QuorumPeerConfig). */
export function withSecurePort(
  config: Config,
  line: ServerLine | undefined,
  findings: Findings,
): Config {
  if (line?.secureClient === undefined) return config;
  const { host, port } = line.secureClient;
  const { standby, ...rest } = config;
  for (const it of standby?.problems ?? []) findings.error(it.code, it, it.key, it.text);
  const given = config.secureClient;
  // If zoo.cfg is older than the members, reconfig may have changed the port since.
  if (given !== null && (config.ensemble?.overridden ?? null) === null) {
    const inFile = { source: config.file, line: null };
    if (given.port !== port) {
      const text = `secureClientPort=${given.port} but server.${line.id} says ${port}; make them equal`;
      findings.error('CONFLICT', inFile, 'secureClientPort', text);
    } else if (given.address !== null && host === null) {
      const text = `secureClientPortAddress=${given.address} but server.${line.id} says all addresses; end that line with ;${bracketed(given.address)}:${port} on every server, or remove secureClientPortAddress`;
      findings.error('CONFLICT', inFile, 'secureClientPortAddress', text);
    }
  }
  const secureClient = { port, address: host ?? given?.address ?? null };
  return { ...rest, secureClient, clientTls: possibleClientTls(config) };
}

/** Returns the TLS settings for clients that are in use, or that a reconfig can put into use. */
export function possibleClientTls({ clientTls, standby }: Config): ClientTls | null {
  return clientTls ?? standby?.tls ?? null;
}
