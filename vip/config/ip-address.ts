export type IpAddress = { readonly text: string; readonly family: 4 | 6 };

/** Returns an address in its canonical text; null if it is none. */
export function parseIp(text: string): IpAddress | null {
  const octets = text.split('.').map((octet) => (/^\d{1,3}$/.test(octet) ? Number(octet) : 256));
  if (octets.length === 4 && octets.every((octet) => octet < 256)) {
    return { text: octets.join('.'), family: 4 };
  }
  if (!/^[\da-f:.]+$/i.test(text) || !text.includes(':')) return null;
  const url = `http://[${text}]`;
  return URL.canParse(url) ? { text: new URL(url).hostname.slice(1, -1), family: 6 } : null;
}

/**
 * Returns the length of a prefix, which can be a netmask such as `255.255.255.0`; null if invalid.
 */
export function parsePrefixLength(text: string, family: 4 | 6): number | null {
  if (/^\d{1,3}$/.test(text))
    return Number(text) <= (family === 4 ? 32 : 128) ? Number(text) : null;
  const mask = family === 4 ? parseIp(text) : null;
  if (mask === null) return null;
  const bits = mask.text
    .split('.')
    .map((octet) => Number(octet).toString(2).padStart(8, '0'))
    .join('');
  return /^1*0*$/.test(bits) ? bits.replaceAll('0', '').length : null;
}

/** Returns whether a canonical address is in `fe80::/10`: it is unique only on its link. */
export function isLinkLocal(ip: string): boolean {
  return /^fe[89ab][\da-f]:/.test(ip);
}

/** Returns an address with the `%interface` that sockets need if it is link-local. */
export function withZone({ ip, device }: { readonly ip: string; readonly device: string }): string {
  return isLinkLocal(ip) ? `${ip}%${device}` : ip;
}

export function ipv4Number(ip: string): number {
  return ip.split('.').reduce((total, octet) => total * 256 + Number(octet), 0);
}

export function ipv4Text(bits: number): string {
  return [24, 16, 8, 0].map((shift) => (bits >>> shift) & 0xff).join('.');
}

/** Returns the 16-bit words of a canonical address: two for IPv4, eight for IPv6. */
export function addressWords(ip: string): readonly number[] {
  if (!ip.includes(':')) {
    const [a = 0, b = 0, c = 0, d = 0] = ip.split('.').map(Number);
    return [a * 256 + b, c * 256 + d];
  }
  const [head = [], tail = []] = ip
    .split('::')
    .map((part) => (part === '' ? [] : part.split(':').map((word) => Number.parseInt(word, 16))));
  return [...head, ...Array<number>(8 - head.length - tail.length).fill(0), ...tail];
}

/** Returns a canonical address as one hexadecimal number, as in `0x0a000001`. */
export function addressBits(ip: string): string {
  const words = addressWords(ip).map((word) => word.toString(16).padStart(4, '0'));
  return `0x${words.join('')}`;
}

/** Returns whether an address is in a network such as `10.0.0.5/24`; false if either is invalid. */
export function isInNetwork(ip: string, network: string): boolean {
  const [base = '', prefix = ''] = network.split('/');
  const [a, b] = [parseIp(ip), parseIp(base)];
  if (a === null || a.family !== b?.family) return false;
  const length = parsePrefixLength(prefix, a.family);
  if (length === null) return false;
  const hostBits = BigInt((a.family === 4 ? 32 : 128) - length);
  return (BigInt(addressBits(a.text)) ^ BigInt(addressBits(b.text))) >> hostBits === 0n;
}
