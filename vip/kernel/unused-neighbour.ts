import type { VirtualAddress } from '../config/model.ts';

/**
 * Returns an address on the network of an IPv4 address which the kernel does not know yet, most
 * likely: to find it, the kernel asks all machines, and they learn who asks. Null if no network of
 * the interface contains the virtual address. For IPv6, see neighbour-advertisement.ts.
 *
 * @param networks those of the interface, as in `10.0.0.5/24`
 * @param random returns a number from 0 to 1, without 1
 */
export function unusedNeighbour(
  { ip, prefixLength }: VirtualAddress,
  networks: readonly string[],
  random: () => number,
): string | null {
  const own = toNumber(ip);
  for (const network of [`${ip}/${prefixLength}`, ...networks]) {
    const [base = '', length = ''] = network.split('/');
    const size = 2 ** (32 - Number(length));
    // Neither the address of the network nor that for all machines.
    if (base.includes(':') || size < 4) continue;
    const first = Math.floor(toNumber(base) / size) * size;
    if (own < first || own >= first + size) continue;
    const host = first + 1 + Math.floor(random() * (size - 2));
    if (host !== own) return toText(host);
    return toText(host === first + 1 ? host + 1 : host - 1);
  }
  return null;
}

function toNumber(ip: string): number {
  return ip.split('.').reduce((total, octet) => total * 256 + Number(octet), 0);
}

function toText(address: number): string {
  return [24, 16, 8, 0].map((bits) => Math.floor(address / 2 ** bits) % 256).join('.');
}
