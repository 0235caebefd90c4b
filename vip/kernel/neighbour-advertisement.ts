/**
 * Announces an IPv6 address to all neighbours, without a program that could do so: `ip` and Node.js
 * cannot. The kernel is made to resolve a neighbour that does not exist, with the address as
 * sender. A rule of the packet filter turns this neighbour solicitation (RFC 4861, 4.3) into an
 * unsolicited neighbour advertisement (4.4) for all nodes.
 */

import { addressWords } from '../config/ip-address.ts';

/** Last 32 bits of the neighbours that do not exist: "okap". */
const SUFFIX = [0x6f6b, 0x6170];

/** Words in which the advertisement differs from the solicitation, apart from both addresses. */
const TYPE = { from: 0x8700, to: 0x8800 };
/** Without the flag "router", hosts drop the address from their routers (RFC 4861, 7.2.5). */
const FLAGS = { override: 0x2000, router: 0x8000 };
/** The sender's hardware address becomes the target's; each has one unit of 8 bytes. */
const OPTION = { from: 0x0101, to: 0x0201 };

/** Hosts and routers announce with different flags. */
export type NodeRole = 'host' | 'router';

/**
 * Returns the neighbour that is solicited to announce an address. The filter does not compute the
 * checksum anew. Therefore one word of this neighbour makes up for all that the rule changes.
 */
export function advertisementTarget(ip: string, role: NodeRole): string {
  const changes = TYPE.to - TYPE.from + flagsOf(role) + OPTION.to - OPTION.from;
  const words = [...addressWords(ip), changes, -0xfe80, ...suffixOf(role).map((it) => -it)];
  const rest = words.reduce((sum, word) => sum + word, 0) % 0xffff;
  const balance = (rest + 0xffff) % 0xffff;
  return `fe80::${[balance, ...suffixOf(role)].map((word) => word.toString(16)).join(':')}`;
}

/** Rules for a chain after routing: one for each role, which can change at any time. */
export const ADVERTISEMENT_RULES: readonly string[] = (['host', 'router'] as const).map((role) => {
  const suffix = suffixOf(role).map((word) => word.toString(16).padStart(4, '0'));
  return [
    `icmpv6 type nd-neighbor-solicit @th,64,16 0xfe80 @th,144,48 0x${suffix.join('')}`,
    'ip6 daddr set ff02::1',
    `@th,0,16 set ${TYPE.to}`,
    `@th,32,16 set ${flagsOf(role)}`,
    // The sender's address. nft would list it in one piece as a line that it cannot read again.
    '@th,64,64 set @nh,64,64 @th,128,64 set @nh,128,64',
    `@th,192,16 set ${OPTION.to}`,
  ].join(' ');
});

function suffixOf(role: NodeRole): readonly number[] {
  return [role === 'router' ? 1 : 0, ...SUFFIX];
}

function flagsOf(role: NodeRole): number {
  return FLAGS.override | (role === 'router' ? FLAGS.router : 0);
}
