import type { EnsembleConfig } from '../../config/config-type.ts';
import { TcpNetwork } from '../../election/io/tcp-network.ts';
import { TlsPeers } from '../../election/io/tls-peers.ts';
import type { PeerKerberos } from '../../election/sasl/sasl-peers.ts';
import type { Log } from '../../lib/log.ts';
import { openTls } from '../../security/tls/io/open-tls.ts';
import type { TlsFamilies } from '../ops/prometheus/tls-families.ts';
import { StartError } from '../start-error.ts';
import type { OwnServer } from './open-peer-kerberos.ts';

/**
 * Creates the network of a member of an ensemble, and reads the files of TLS for it. Null for a
 * server without an ensemble.
 *
 * @throws StartError if these files cannot be used
 */
export async function openPeerNetwork(
  ensemble: EnsembleConfig | null,
  log: Log,
  families?: TlsFamilies,
): Promise<TcpNetwork | null> {
  if (ensemble === null) return null;
  const { tls } = ensemble;
  if (tls === null) return new TcpNetwork({ log });
  let peers: TlsPeers | null = null;
  // The watch of the files ends with the process.
  const { context } = await openTls(tls, {
    onChange: (changed) => {
      peers?.update(changed);
      families?.set('quorum', changed);
      log.info({}, 'using the new certificates for new connections between servers');
    },
    onProblem: (reason) => log.error({ reason }, 'cannot use the new certificates between servers'),
  }).catch((error: Error) => {
    throw new StartError(`cannot use TLS between servers: ${error.message}`);
  });
  families?.set('quorum', context);
  peers = new TlsPeers({ ...tls, context }, log);
  return new TcpNetwork({ tls: peers, log });
}

/**
 * Starts Kerberos between servers; null if the ensemble does not use it. Its code is loaded only
 * then.
 */
export async function loadPeerKerberos(
  ensemble: EnsembleConfig | null,
  server: OwnServer | null,
  log: Log,
): Promise<PeerKerberos | null> {
  const config = ensemble?.sasl?.kerberos ?? null;
  if (config === null) return null;
  return (await import('./open-peer-kerberos.ts')).openPeerKerberos(config, server, log);
}
