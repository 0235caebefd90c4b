import type { ClientEndpoint, DiskPorts } from '../command/disk-ports.ts';
import { clientEndpointOf } from '../connect/tls/client-endpoint.ts';
import type { DataSource } from './data-source.ts';

/** Returns the client address of a configuration; null if it is not an address of this machine. */
export async function clientAddressOf(
  { config }: DataSource,
  { machine }: DiskPorts,
): Promise<ClientEndpoint | null> {
  const place = config === null ? null : clientEndpointOf(config);
  if (place === null) return null;
  if (place.host === null) return { ...place, host: '127.0.0.1' };
  for (const host of await machine.resolve(place.host)) {
    if ((await machine.tryListening(host, 0)) !== 'not here') return { ...place, host };
  }
  return null;
}
