import { isIP } from 'node:net';
import { lookUpAddress, lookUpHost } from '../../../lib/io/dns/system-lookup.ts';

/**
 * Returns the canonical name of a host in lower case, as Java finds it: the name of its address, if
 * that name also resolves to the address. Null if there is none, or DNS has failed.
 */
export async function canonicalHost(host: string): Promise<string | null> {
  try {
    const { address } = (await lookUpHost(host, { verbatim: false }))[0]!;
    const hostname = await lookUpAddress(address);
    if (isIP(hostname) !== 0) return null;
    const addresses = await lookUpHost(hostname);
    return addresses.some((it) => it.address === address) ? hostname.toLowerCase() : null;
  } catch {
    return null;
  }
}
