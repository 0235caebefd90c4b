import dns from 'node:dns';
import { type Endpoint, isUnresolved, serversAt } from '../connect-string.ts';

/** A lookup that hangs blocks a thread of Node.js, so all clients share one for each name. */
const LOOKUPS = new Map<string, Promise<readonly string[] | null>>();

/** Resolves with all addresses of a name, as the system orders them; null if that has failed. */
export function lookUp(host: string): Promise<readonly string[] | null> {
  const lookup =
    LOOKUPS.get(host) ??
    new Promise<readonly string[] | null>((resolve) => {
      // The hints are those of `net.connect`.
      const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG;
      dns.lookup(host, { all: true, hints }, (error, found) =>
        resolve(error ? null : found.map(({ address }) => address)),
      );
    })
      .catch(() => null)
      .finally(() => LOOKUPS.delete(host));
  LOOKUPS.set(host, lookup);
  return lookup;
}

/** Resolves with the servers that an endpoint stands for; null if its name is unknown now. */
export async function resolveServers(endpoint: Endpoint): Promise<readonly Endpoint[] | null> {
  if (!isUnresolved(endpoint)) return [endpoint];
  const addresses = await lookUp(endpoint.host);
  return addresses && serversAt(endpoint, addresses);
}
