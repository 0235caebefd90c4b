import type { PoolServer, Service } from '../service.ts';

/** The parts of one virtual server in a table of nftables. */
export type NftService = {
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
  /** Returns the tag of the real server with this name, see `ServerTags`. */
  readonly tagOf: (server: string) => number;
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

/** A real server in a table. */
export type NftMember = {
  readonly server: PoolServer;
  /** As in `tcp-10.0.0.1-80-to-10.0.0.2-80-tag-7`. */
  readonly chain: string;
  /** Its tag as nft writes a class id, as in `0:7`. */
  readonly tag: string;
};

export function membersOf(service: Service, { tagOf }: NftContext): readonly NftMember[] {
  return service.pool.map((server) => {
    const name = `${nameOf(service)}-to-${server.ip.replaceAll(':', '-')}-${server.port}`;
    const number = tagOf(name);
    const tag = `${(number >>> 16).toString(16)}:${(number & 0xffff).toString(16)}`;
    return { server, chain: `${name}-tag-${number}`, tag };
  });
}
