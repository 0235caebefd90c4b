import type { VirtualServer } from '../../config/model.ts';
import type { PoolServer, Service } from '../service.ts';
import { scheduleRule } from './nft-schedule.ts';

/** A table of nftables, by the names of its parts. */
export type NftRules = {
  /** Type of each set. */
  readonly sets: ReadonlyMap<string, string>;
  readonly chains: ReadonlyMap<string, NftChain>;
};

export type NftChain = {
  /** Type, hook and priority; null for a chain that others jump to. */
  readonly hook: string | null;
  readonly rules: readonly string[];
};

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

/** Time without a packet after which a connection is forgotten; the same as in IPVS. */
const IDLE: Readonly<Record<VirtualServer['protocol'], string>> = {
  TCP: '15m',
  UDP: '5m',
  SCTP: '15m',
};
/** The same for a connection that has not begun, or ends. */
const CLOSING = '2m';

/** Addresses that belong to this machine: a router passes on those of the present holder. */
const LOCAL = 'fib daddr type local';

/**
 * Tracks nothing, but the kernel reassembles fragments only if a rule asks for connections. Ports
 * are in the first fragment alone.
 */
const REASSEMBLE = 'ct state untracked accept';

/**
 * All virtual servers share three sets, because the kernel searches a list of all sets for each
 * rule that it loads, and holds up the fences meanwhile. So each key ends with the tag of a real
 * server. The tag is put into the packet's priority for the time of the lookup, because older
 * releases of nft accept no constant in a key.
 */
const TAG = 'meta priority';
const UNTAG = `${TAG} set none`;

/** Chains that every table has. */
export const REFUSE = 'refuse';
export const TRACK_TCP = 'track-tcp';

type Entry = { readonly service: Service; readonly built: NftService };

/** Returns the chain of a service that packets go to; null if there is none. */
type ChainOf = (built: NftService) => string | null;

/**
 * Returns the table for virtual servers of one address family.
 *
 * @param entries the virtual servers, each with the result of `nftService`
 */
export function nftRules(entries: readonly Entry[], ip: NftContext['ip']): NftRules {
  const built = entries.map((it) => it.built);
  const marked = entries.filter(({ service }) => service.fwmark !== undefined);
  const addressed = entries.filter(({ service }) => service.fwmark === undefined);
  // As in IPVS, a mark counts before an address.
  const match = (chainOf: ChainOf): readonly string[] => [
    ...markRules(marked, chainOf),
    ...addressRules(addressed, ip, chainOf),
  ];
  const onPacket: ChainOf = (it) => it.onPacket;
  const onConnection = match((it) => it.onConnection);
  const refused = match((it) => (it.isEmpty ? REFUSE : null));
  const errors = { marked: errorRules(marked, ip), addressed: errorRules(addressed, ip) };
  const afterMangle: NftChain = {
    hook: 'type filter hook prerouting priority -110;',
    rules: [...markRules(marked, onPacket), ...errors.marked.rules],
  };
  // The hooks are after the reassembly of fragments (-400) and the fence (-500). The tracking of
  // connections is at -200, marks are set at -150, and the translation of addresses is at -100.
  const chains: readonly (readonly [string, NftChain])[] = [
    ...[
      [REFUSE, ['reject']] as const,
      ...trackingChains(ip),
      ...errors.marked.chains,
      ...errors.addressed.chains,
      ...built.flatMap(({ chains }) => [...chains]),
    ].map(([name, rules]) => [name, { hook: null, rules }] as const),
    [
      'packets',
      {
        hook: 'type filter hook prerouting priority -250;',
        rules: [...addressRules(addressed, ip, onPacket), ...errors.addressed.rules, REASSEMBLE],
      },
    ],
    ...(marked.length === 0 ? [] : [['marked-packets', afterMangle] as const]),
    ['connections', { hook: 'type nat hook prerouting priority -100;', rules: onConnection }],
    ['own-connections', { hook: 'type nat hook output priority -100;', rules: onConnection }],
    [
      'without-server',
      {
        hook: 'type filter hook input priority 0;',
        rules: refused.map((rule) => `ct state new ${rule}`),
      },
    ],
  ];
  const address = ip === 'ip' ? 'ipv4_addr' : 'ipv6_addr';
  const sets = new Map([
    ['clients', `${address} . classid`],
    ['flows', `${address} . inet_service . classid`],
    ['closing', `${address} . inet_service . classid`],
  ]);
  return { sets, chains: new Map(chains) };
}

/** Returns a rule for each mark. A routing rule for the mark can make any address local. */
function markRules(entries: readonly Entry[], chainOf: ChainOf): readonly string[] {
  return entries.flatMap(({ service, built }) => {
    const chain = chainOf(built);
    const match = `meta mark ${service.fwmark} ${protocolMatch(service)}`;
    return chain === null ? [] : `${match} fib daddr . mark type local goto ${chain}`;
  });
}

/** Returns a rule for the services with a port, and one for those of all ports after it. */
function addressRules(
  entries: readonly Entry[],
  ip: NftContext['ip'],
  chainOf: ChainOf,
): readonly string[] {
  return [true, false].flatMap((hasPort) => {
    const elements = entries.flatMap(({ service, built }) => {
      const { protocol, port } = service;
      const chain = chainOf(built);
      if (chain === null || (port !== 0) !== hasPort) return [];
      const key = [protocol.toLowerCase(), service.ip, ...(hasPort ? [port] : [])].join(' . ');
      return [`${key} : goto ${chain}`];
    });
    const key = `meta l4proto . ${ip} daddr${hasPort ? ' . th dport' : ''}`;
    return elements.length === 0 ? [] : [`${LOCAL} ${key} vmap { ${elements.join(', ')} }`];
  });
}

/**
 * Passes on what routers and clients report about packets, such as that one was too large. All
 * servers of an address get it, and those that have not sent the packet ignore it.
 */
function errorRules(
  entries: readonly Entry[],
  ip: NftContext['ip'],
): { readonly rules: readonly string[]; readonly chains: NftService['chains'] } {
  const receivers = new Map<string, Set<string>>();
  for (const { service, built } of entries) {
    const target = `${service.fwmark ?? service.ip}`;
    for (const to of built.errorReceivers) {
      receivers.set(target, (receivers.get(target) ?? new Set()).add(`dup to ${to}`));
    }
  }
  const match =
    ip === 'ip'
      ? 'icmp type destination-unreachable'
      : 'icmpv6 type { destination-unreachable, packet-too-big }';
  const key = entries[0]?.service.fwmark === undefined ? `${ip} daddr` : 'meta mark';
  const chainFor = (target: string): string => `errors-${target.replaceAll(':', '-')}`;
  const jumps = [...receivers.keys()].map((target) => `${target} : jump ${chainFor(target)}`);
  return {
    rules: jumps.length === 0 ? [] : [`${match} ${LOCAL} ${key} vmap { ${jumps.join(', ')} }`],
    chains: new Map([...receivers].map(([target, rules]) => [chainFor(target), [...rules]])),
  };
}

/** Returns the chains that remember the connection of a tagged packet. */
function trackingChains(ip: NftContext['ip']): NftService['chains'] {
  const key = flowKey(ip);
  const renewFor = (idle: string): string => `update @flows { ${key} timeout ${idle} }`;
  // A port can be used again soon after its last connection, whose end is in the set `closing`.
  const tcp = [
    `tcp flags & (fin | rst) != 0x0 add @closing { ${key} timeout ${CLOSING} }`,
    `tcp flags & (fin | syn | rst) != 0x0 ${renewFor(CLOSING)}`,
    `tcp flags & syn != 0x0 ${key} @closing ${renewFor(IDLE.TCP)}`,
    `tcp flags & (fin | syn | rst) == 0x0 ${key} != @closing ${renewFor(IDLE.TCP)}`,
  ];
  return new Map([
    [TRACK_TCP, tcp],
    ['track-udp', [renewFor(IDLE.UDP)]],
    ['track-sctp', [renewFor(IDLE.SCTP)]],
    ['track-any', [...tcp, `meta l4proto != tcp ${renewFor(IDLE.UDP)}`]],
  ]);
}

function flowKey(ip: NftContext['ip']): string {
  return `${ip} saddr . th sport . ${TAG}`;
}

/** Returns the match for the clients that stay on the tagged server. */
function knownClient(ip: NftContext['ip']): string {
  return `${ip} saddr . ${TAG} @clients`;
}

/** Returns the statement that keeps a client on the tagged server for this time. */
function keepClient(ip: NftContext['ip'], seconds: number): string {
  return `update @clients { ${ip} saddr . ${TAG} timeout ${seconds}s }`;
}

/** Returns the rules of a virtual server. Their names begin with `nameOf`. */
export function nftService(service: Service, context: NftContext): NftService {
  const pool = service.pool.filter((it) => {
    return it.forwarding !== 'TUN' && it.forwarding === service.forwarding;
  });
  const usable = { ...service, pool };
  return service.forwarding === 'DR'
    ? routedService(usable, context)
    : translatedService(usable, context);
}

/**
 * DR: each packet is sent on as it is, but to the hardware address of its server, which has the
 * virtual address, too, and answers the client itself. The kernel cannot track connections of which
 * it sees one direction, so that a set remembers them.
 */
function routedService(service: Service, context: NftContext): NftService {
  const { ip, isLocal } = context;
  const name = nameOf(service);
  const { persistenceSeconds, protocol, fwmark, pool } = service;
  const chains = new Map<string, readonly string[]>();
  const members = membersOf(service, context);
  const keep = persistenceSeconds === null ? '' : ` ${keepClient(ip, persistenceSeconds)}`;
  const track = `jump track-${fwmark === undefined ? protocol.toLowerCase() : 'any'}`;
  for (const { server, chain, tag } of members) {
    chains.set(chain, [
      `${TAG} set ${tag}${keep} ${track}`,
      ...(isLocal(server.ip) ? [`${UNTAG} accept`] : [`${UNTAG} dup to ${server.ip}`, 'drop']),
    ]);
  }
  const targets = members.map(({ chain }) => chain);
  const schedule = scheduleRule(service, targets, ip);
  const known = [`${flowKey(ip)} @flows`, ...(keep === '' ? [] : [knownClient(ip)])];
  chains.set(name, [
    ...known.flatMap((match) =>
      members.map(({ chain, tag }) => `${TAG} set ${tag} ${match} goto ${chain}`),
    ),
    schedule ?? UNTAG,
  ]);
  return {
    chains,
    onPacket: name,
    onConnection: null,
    isEmpty: schedule === null,
    errorReceivers: pool.filter((it) => !isLocal(it.ip)).map((it) => it.ip),
  };
}

/**
 * NAT: the first packet of a connection chooses a server, and the kernel translates the later
 * packets. Each packet of a client renews the time for which it stays on its server.
 */
function translatedService(service: Service, context: NftContext): NftService {
  const { ip } = context;
  const name = nameOf(service);
  const { persistenceSeconds, fwmark } = service;
  const chains = new Map<string, readonly string[]>();
  const members = membersOf(service, context);
  const keep = persistenceSeconds === null ? null : keepClient(ip, persistenceSeconds);
  for (const { server, chain, tag } of members) {
    // The loopback address is none for packets from outside: the virtual one stays.
    const target = isLoopback(server.ip) ? service.ip : server.ip;
    const host = target.includes(':') ? `[${target}]` : target;
    const port = server.port === 0 ? '' : `:${server.port}`;
    // A mark names no virtual address.
    const own = port === '' ? 'accept' : `redirect to ${port}`;
    const isOwn = fwmark !== undefined && isLoopback(server.ip);
    const verdict = isOwn ? own : `dnat to ${port === '' ? target : host + port}`;
    chains.set(chain, [
      ...(keep === null ? [] : [`${TAG} set ${tag} ${keep}`, UNTAG]),
      `${protocolMatch(service)} ${verdict}`,
    ]);
  }
  const targets = members.map(({ chain }) => chain);
  const schedule = scheduleRule(service, targets, ip);
  const ifKnown = (then: (chain: string) => string): readonly string[] => [
    ...members.map(({ chain, tag }) => `${TAG} set ${tag} ${knownClient(ip)} ${then(chain)}`),
    UNTAG,
  ];
  const returning = keep === null ? [] : ifKnown((chain) => `goto ${chain}`);
  chains.set(name, [...returning, ...(schedule === null ? [] : [schedule])]);
  const renewing = keep === null ? null : ifKnown(() => keep);
  if (renewing !== null) chains.set(`${name}-packet`, renewing);
  return {
    chains,
    onPacket: keep === null ? null : `${name}-packet`,
    onConnection: name,
    isEmpty: schedule === null,
    errorReceivers: [],
  };
}

function isLoopback(ip: string): boolean {
  return ip.startsWith('127.') || ip === '::1';
}

/** Returns a name that nft accepts, as in `tcp-10.0.0.1-80` or `fwmark-7`. */
function nameOf({ ip, port, protocol, fwmark }: Service): string {
  if (fwmark !== undefined) return `fwmark-${fwmark}`;
  return `${protocol.toLowerCase()}-${ip.replaceAll(':', '-')}-${port}`;
}

/** Returns the expression that matches the protocols of a service. */
function protocolMatch({ protocol, fwmark }: Service): string {
  return `meta l4proto ${fwmark === undefined ? protocol.toLowerCase() : '{ tcp, udp, sctp }'}`;
}

/** A real server in a table. */
type NftMember = {
  readonly server: PoolServer;
  /** As in `tcp-10.0.0.1-80-to-10.0.0.2-80-tag-7`. */
  readonly chain: string;
  /** Its tag as nft writes a class id, as in `0:7`. */
  readonly tag: string;
};

function membersOf(service: Service, { tagOf }: NftContext): readonly NftMember[] {
  return service.pool.map((server) => {
    const name = `${nameOf(service)}-to-${server.ip.replaceAll(':', '-')}-${server.port}`;
    const number = tagOf(name);
    const tag = `${(number >>> 16).toString(16)}:${(number & 0xffff).toString(16)}`;
    return { server, chain: `${name}-tag-${number}`, tag };
  });
}
