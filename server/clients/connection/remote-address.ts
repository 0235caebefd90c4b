/**
 * Returns the address of a peer as Java shows it (`InetAddress.getHostAddress`). Clients see it in
 * the reply to `whoAmI`, operators in the output of `cons`.
 *
 * On a socket for both families, an IPv4 client has the address `::ffff:1.2.3.4`, which becomes
 * `1.2.3.4`. IPv6 addresses are written in eight groups, without leading zeros and without a zone.
 */
export function toHostAddress(address: string): string {
  if (!address.includes(':')) return address;
  const [bare = ''] = address.split('%', 1);
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(bare)?.[1];
  if (mapped !== undefined) return mapped;
  const [head = '', tail] = bare.split('::');
  const before = head === '' ? [] : head.split(':');
  const after = tail === undefined || tail === '' ? [] : tail.split(':');
  const zeros = Array<string>(8 - before.length - after.length).fill('0');
  const groups = tail === undefined ? before : [...before, ...zeros, ...after];
  return groups.map((group) => Number.parseInt(group, 16).toString(16)).join(':');
}
