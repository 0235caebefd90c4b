import type { Config } from '../../../config/config.ts';
import type { ClientEndpoint } from '../../command/disk-ports.ts';

/**
 * Returns where a server with this configuration accepts clients, without TLS if possible. Null if
 * it does not tell.
 */
export function clientEndpointOf({
  clientPort,
  clientPortAddress,
  secureClient,
  clientTls,
}: Pick<
  Config,
  'clientPort' | 'clientPortAddress' | 'secureClient' | 'clientTls'
>): ClientEndpoint | null {
  if (clientPort > 0) return { host: clientPortAddress, port: clientPort, tls: null };
  if (secureClient === null || secureClient.port === 0 || clientTls === null) return null;
  return { host: secureClient.address, port: secureClient.port, tls: clientTls.settings };
}
