import type { VirtualServer } from '../../config/model.ts';
import type { Service } from '../service.ts';
import {
  addressType,
  chainOf,
  type NftContext,
  type NftService,
  nameOf,
  protocolMatch,
  rememberClient,
} from './nft-parts.ts';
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

type Entry = { readonly service: Service; readonly built: NftService };

/** Returns the chain of a service that packets go to; null if there is none. */
type ChainOf = (built: NftService) => string | null;

/** Returns the table for virtual servers of one address family. */
export function nftRules(services: readonly Service[], context: NftContext): NftRules {
  const entries = services.map((service) => ({ service, built: nftService(service, context) }));
  const built = entries.map((it) => it.built);
  const marked = entries.filter(({ service }) => service.fwmark !== undefined);
  const addressed = entries.filter((entry) => !marked.includes(entry));
  // As in IPVS, a mark counts before an address.
  const match = (chainOf: ChainOf): readonly string[] => [
    ...markRules(marked, chainOf),
    ...addressRules(addressed, context, chainOf),
  ];
  const onPacket: ChainOf = (it) => it.onPacket;
  const onConnection = match((it) => it.onConnection);
  const refused = match((it) => (it.isEmpty ? 'refuse' : null));
  const afterMangle: NftChain = {
    hook: 'type filter hook prerouting priority -110;',
    rules: [...markRules(marked, onPacket), ...errorRules(marked, context)],
  };
  // The hooks are after the reassembly of fragments (-400) and the fence (-500). The tracking of
  // connections is at -200, marks are set at -150, and the translation of addresses is at -100.
  const chains: readonly (readonly [string, NftChain])[] = [
    ['refuse', { hook: null, rules: ['reject'] }],
    ...built.flatMap(({ chains }) =>
      [...chains].map(([name, rules]) => [name, { hook: null, rules }] as const),
    ),
    [
      'packets',
      {
        hook: 'type filter hook prerouting priority -250;',
        rules: [
          ...addressRules(addressed, context, onPacket),
          ...errorRules(addressed, context),
          REASSEMBLE,
        ],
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
  return { sets: new Map(built.flatMap(({ sets }) => [...sets])), chains: new Map(chains) };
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
  { ip }: NftContext,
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
function errorRules(entries: readonly Entry[], { ip }: NftContext): readonly string[] {
  const match =
    ip === 'ip'
      ? 'icmp type destination-unreachable'
      : 'icmpv6 type { destination-unreachable, packet-too-big }';
  const rules = entries.flatMap(({ service, built }) => {
    const { fwmark } = service;
    const target = fwmark === undefined ? `${ip} daddr ${service.ip}` : `meta mark ${fwmark}`;
    return built.errorReceivers.map((to) => `${LOCAL} ${target} ${match} dup to ${to}`);
  });
  return [...new Set(rules)];
}

/** Returns the rules of a virtual server. Their names begin with `nameOf`. */
function nftService(service: Service, context: NftContext): NftService {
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
 * it sees one direction, so that a set for each server remembers them.
 */
function routedService(service: Service, { ip, isLocal }: NftContext): NftService {
  const name = nameOf(service);
  const { persistenceSeconds, protocol, fwmark, pool } = service;
  const sets = new Map<string, string>();
  const chains = new Map<string, readonly string[]>();
  const key = `${ip} saddr . th sport`;
  const members = pool.map((server) => ({ server, chain: chainOf(name, server) }));
  const closing = `${name}-closing`;
  const hasTcp = protocol === 'TCP' || fwmark !== undefined;
  if (hasTcp) sets.set(closing, `${addressType(ip)} . inet_service`);
  for (const { server, chain } of members) {
    const connections = `${chain}-connections`;
    sets.set(connections, `${addressType(ip)} . inet_service`);
    if (persistenceSeconds !== null) sets.set(`${chain}-clients`, addressType(ip));
    const renewFor = (idle: string): string => `update @${connections} { ${key} timeout ${idle} }`;
    const renew = renewFor(IDLE[protocol]);
    const renewShortly = renewFor(CLOSING);
    // A port can be used again soon after its last connection, whose end is in the set `closing`.
    const tcp = [
      `tcp flags & (fin | rst) != 0x0 add @${closing} { ${key} timeout ${CLOSING} }`,
      `tcp flags & (fin | syn | rst) != 0x0 ${renewShortly}`,
      `tcp flags & syn != 0x0 ${key} @${closing} ${renew}`,
      `tcp flags & (fin | syn | rst) == 0x0 ${key} != @${closing} ${renew}`,
    ];
    chains.set(chain, [
      ...rememberClient(chain, service, ip),
      ...(hasTcp ? tcp : [renew]),
      ...(fwmark === undefined ? [] : [`meta l4proto != tcp ${renewFor(IDLE.UDP)}`]),
      ...(isLocal(server.ip) ? ['accept'] : [`dup to ${server.ip}`, 'drop']),
    ]);
  }
  const targets = members.map(({ chain }) => chain);
  const schedule = scheduleRule(service, targets, ip);
  chains.set(name, [
    ...targets.map((chain) => `${key} @${chain}-connections goto ${chain}`),
    ...(persistenceSeconds === null
      ? []
      : targets.map((chain) => `${ip} saddr @${chain}-clients goto ${chain}`)),
    ...(schedule === null ? [] : [schedule]),
  ]);
  return {
    sets,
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
function translatedService(service: Service, { ip }: NftContext): NftService {
  const name = nameOf(service);
  const { persistenceSeconds, fwmark, pool } = service;
  const chains = new Map<string, readonly string[]>();
  const members = pool.map((server) => ({ server, chain: chainOf(name, server) }));
  for (const { server, chain } of members) {
    // The loopback address is none for packets from outside: the virtual one stays.
    const target = isLoopback(server.ip) ? service.ip : server.ip;
    const host = target.includes(':') ? `[${target}]` : target;
    const port = server.port === 0 ? '' : `:${server.port}`;
    // A mark names no virtual address.
    const own = port === '' ? 'accept' : `redirect to ${port}`;
    const isOwn = fwmark !== undefined && isLoopback(server.ip);
    const verdict = isOwn ? own : `dnat to ${port === '' ? target : host + port}`;
    chains.set(chain, [
      ...rememberClient(chain, service, ip),
      `${protocolMatch(service)} ${verdict}`,
    ]);
  }
  const schedule = scheduleRule(
    service,
    members.map(({ chain }) => chain),
    ip,
  );
  const known = members.map(({ chain }) => `${ip} saddr @${chain}-clients`);
  const isPersistent = persistenceSeconds !== null;
  const returning = members.map(({ chain }, at) => `${known[at]} goto ${chain}`);
  chains.set(name, [...(isPersistent ? returning : []), ...(schedule === null ? [] : [schedule])]);
  if (isPersistent) {
    chains.set(
      `${name}-packet`,
      members.map(({ chain }, at) => `${known[at]} ${rememberClient(chain, service, ip)[0]}`),
    );
  }
  return {
    sets: new Map(
      isPersistent ? members.map((it) => [`${it.chain}-clients`, addressType(ip)]) : [],
    ),
    chains,
    onPacket: isPersistent ? `${name}-packet` : null,
    onConnection: name,
    isEmpty: schedule === null,
    errorReceivers: [],
  };
}

function isLoopback(ip: string): boolean {
  return ip.startsWith('127.') || ip === '::1';
}
