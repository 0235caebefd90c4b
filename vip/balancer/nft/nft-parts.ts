import type { PoolServer, Service } from '../service.ts';

/** The parts of one virtual server in a table of nftables. */
export type NftService = {
  /** Type of each set. */
  readonly sets: ReadonlyMap<string, string>;
  readonly chains: ReadonlyMap<string, readonly string[]>;
  /** Chain for each packet, before connections are tracked; null if there is none. */
  readonly onPacket: string | null;
  /** Chain for the first packet of a connection, which translates addresses; null if none does. */
  readonly onConnection: string | null;
  /** Whether new connections must be refused, because no server gets them. */
  readonly isEmpty: boolean;
  /** Addresses of servers that need the error messages of routers. */
  readonly errorReceivers: readonly string[];
};

export type NftContext = {
  readonly ip: 'ip' | 'ip6';
  /** Whether an address belongs to this machine. */
  readonly isLocal: (ip: string) => boolean;
};

/** Returns a name that nft accepts, as in `tcp-10.0.0.1-80` or `fwmark-7`. */
export function nameOf({ ip, port, protocol, fwmark }: Service): string {
  if (fwmark !== undefined) return `fwmark-${fwmark}`;
  return `${protocol.toLowerCase()}-${ip.replaceAll(':', '-')}-${port}`;
}

/** Returns the expression that matches the protocols of a service. */
export function protocolMatch({ protocol, fwmark }: Service): string {
  return `meta l4proto ${fwmark === undefined ? protocol.toLowerCase() : '{ tcp, udp, sctp }'}`;
}

/** Returns the name of the chain of a real server. */
export function chainOf(name: string, { ip, port }: Pick<PoolServer, 'ip' | 'port'>): string {
  return `${name}-to-${ip.replaceAll(':', '-')}-${port}`;
}

/** Returns the type of a set of clients. */
export function addressType(ip: NftContext['ip']): string {
  return ip === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
}

/** Returns the rule that keeps a client on its server; none if it may change. */
export function rememberClient(
  chain: string,
  { persistenceSeconds }: Service,
  ip: NftContext['ip'],
): readonly string[] {
  if (persistenceSeconds === null) return [];
  return [`update @${chain}-clients { ${ip} saddr timeout ${persistenceSeconds}s }`];
}
