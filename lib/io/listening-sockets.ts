import { isIP, type ListenOptions, type Server } from 'node:net';
import type { ListeningSetPorts, OpenSocket } from '../listening-set.ts';
import { lookUpHost } from './dns/system-lookup.ts';

/**
 * Lets a server listen. Later errors, of connections that could not be accepted, leave the port as
 * it is.
 */
export function openServer(server: Server, options: ListenOptions): Promise<OpenSocket> {
  return new Promise((resolve, reject) => {
    server.on('error', reject);
    server.listen(options, () => {
      const address = server.address();
      const port = address === null || typeof address === 'string' ? 0 : address.port;
      resolve({ port, close: () => server.close() });
    });
  });
}

/**
 * All addresses of a name by getaddrinfo, so that /etc/hosts counts; of an address the address
 * itself.
 */
export async function addressesOf(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return [host];
  return (await lookUpHost(host)).map(({ address }) => address);
}

/** A timer that does not keep the process alive. */
export const setBackgroundTimer: ListeningSetPorts['setTimer'] = (delayMs, fire) => {
  const timer = setTimeout(fire, delayMs);
  timer.unref();
  return { cancel: () => clearTimeout(timer) };
};
