import { createHash } from 'node:crypto';
import { isLinkLocal } from '../config/ip-address.ts';
import { PERMIT_MS } from '../lease/lease-timing.ts';
import type { FenceChange } from '../lease/ports.ts';
import { ADVERTISEMENT_RULES } from './neighbour-advertisement.ts';

export type FencedAddress = {
  /** Canonical text without the prefix length. */
  readonly ip: string;
  readonly family: 4 | 6;
  /** Interface that the address belongs to. */
  readonly device: string;
  /** The `interface` of its instance, if it has one. */
  readonly link?: string | null;
  /** Ports at which this machine answers also without the lease; none if absent. */
  readonly served?: readonly ServedPort[];
  /** With `no_accept`: the only ports at which the address takes packets. All if absent. */
  readonly accepted?: readonly ServedPort[];
};

export type ServedPort = {
  readonly protocol: 'TCP' | 'UDP' | 'SCTP';
  /** 0 for all. */
  readonly port: number;
  /** If present, the packets with this firewall mark are meant, whatever their port. */
  readonly fwmark?: number;
};

/** Ends the names of the sets for a kind of address: IPv4, IPv6, or link-local with its link. */
export const KINDS = ['4', '6', 'l'] as const;
export type Kind = (typeof KINDS)[number];

export type TableFamily = 'inet' | 'arp' | 'netdev';

/** What the tables of an agent are for. */
export type FenceLayout = {
  readonly addresses: readonly FencedAddress[];
  /** Those of `addresses`, and perhaps more. */
  readonly kinds: readonly Kind[];
  readonly gates: readonly string[];
  /** Whether rules turn the kernel's questions into announcements, for each family. */
  readonly announces: Readonly<Record<4 | 6, boolean>>;
};

const TYPES = { 4: 'ipv4_addr', 6: 'ipv6_addr', l: 'ifname . ipv6_addr' } as const;

/** The one element of an open gate, as `nft` lists it. */
export const GATE_ELEMENT = '0x00000000';

/** Interval at which `listRivals` is to be asked. */
export const RIVAL_INTERVAL_MS = 1000;

/** Before all rules that change destinations, and after all that change sources. */
const FIRST = -500;
const LAST = 500;

const MAX_NAME_BYTES = 15;

/** Kinds of interfaces behind which the containers and virtual machines of this machine are. */
const LOCAL_KINDS = ['veth', 'bridge', 'netkit'];

/**
 * Commands for `nft` that fence the addresses of an agent. Each is one line, and one transaction of
 * the kernel. The number of rules does not depend on the number of addresses, which are in sets:
 *
 * - `fenced4`: all addresses;
 * - `open4`: those that pass, each with its timeout;
 * - `g1-4`: those that pass as long as the one element of the set `g1`, a gate, has not timed out;
 * - `placed4`: those that the agent may have put on an interface.
 *
 * Packets to a closed address are dropped in `prerouting`, packets from it in `postrouting`, both
 * only if this machine has the address: a router forwards those of the present holder. If another
 * program has added it, such as kube-proxy, local programs and containers still reach it.
 *
 * ARP is dropped in `output`; requests and foreign announcements may arrive. Neighbour discovery
 * answers from the address itself, so that `postrouting` covers it. Packet sockets, with which
 * `arping` sends, bypass these hooks. Therefore the hook `egress` of the interfaces drops ARP, too.
 * It needs Linux 5.16, and is in a separate table.
 */
export class FenceCommands {
  readonly #name: string;
  readonly #layout: FenceLayout;
  readonly #rules: Readonly<Record<TableFamily, readonly string[]>>;
  /** Ends each rule. It differs for other rules, and so reveals a restored ruleset. */
  readonly comment: string;

  /** @param name of the tables, see `fenceTable` */
  constructor(name: string, layout: FenceLayout) {
    this.#name = name;
    this.#layout = layout;
    this.#rules = { inet: this.#inetRules(), arp: this.#arpRules(), netdev: this.#arpFence() };
    const hash = createHash('sha256').update(JSON.stringify(this.#rules));
    this.comment = `comment "okapi ${hash.digest('hex').slice(0, 8)}"`;
  }

  /** Returns the families of the tables that it needs. */
  families(hasEgress: boolean): readonly TableFamily[] {
    if (!this.#layout.kinds.includes('4')) return ['inet'];
    return hasEgress ? ['inet', 'arp', 'netdev'] : ['inet', 'arp'];
  }

  /** Returns the number of rules of a table, without those of `hook`. */
  ruleCount(family: TableFamily): number {
    return this.#rules[family].length;
  }

  /** Returns the sets of a table that belong to gates. */
  gateSets(family: TableFamily): readonly string[] {
    const { gates } = this.#layout;
    return gates.flatMap((gate) => [gate, ...this.#kindsOf(family).map((it) => `${gate}-${it}`)]);
  }

  /** Returns the sets of a table that let addresses pass. */
  openingSets(family: TableFamily): readonly string[] {
    const own = this.#kindsOf(family).map((kind) => `open${kind}`);
    return [...own, ...this.gateSets(family)];
  }

  /** Creates a table with its sets. It changes no rule and no element. */
  createSets(family: TableFamily): string {
    const table = this.#table(family);
    const set = (name: string, type: string, flags = ''): string =>
      `add set ${table} ${name} { type ${type};${flags} }`;
    const timed = ' flags timeout;';
    const { gates } = this.#layout;
    return [
      `add table ${table}`,
      ...(family === 'inet' ? [set('permits', 'mark', timed)] : []),
      ...(family === 'arp'
        ? [set('claims', 'ipv4_addr . ether_addr', ' size 8192; flags dynamic, timeout;')]
        : []),
      ...gates.map((gate) => set(gate, 'mark', timed)),
      ...this.#kindsOf(family).flatMap((kind) => [
        set(`open${kind}`, TYPES[kind], timed),
        set(`fenced${kind}`, TYPES[kind]),
        ...(family === 'netdev' ? [] : [set(`placed${kind}`, TYPES[kind])]),
        ...gates.map((gate) => set(`${gate}-${kind}`, TYPES[kind])),
      ]),
    ].join('; ');
  }

  /**
   * Creates a table, or replaces all its rules, whichever agent has left them.
   *
   * @param emptied the `openingSets` that lose their elements
   */
  install(
    family: TableFamily,
    { emptied, placed }: { readonly emptied: readonly string[]; readonly placed: Iterable<string> },
  ): string {
    const table = this.#table(family);
    const kinds = this.#kindsOf(family);
    const fill = (prefix: string, keys: Iterable<string>): readonly string[] => [
      ...kinds.map((kind) => `flush set ${table} ${prefix}${kind}`),
      ...this.#elements('add', family, prefix, keys),
    ];
    return [
      this.createSets(family),
      ...CHAINS[family].map((chain) => `add chain ${table} ${chain}`),
      // Deletes all rules, and no elements.
      `flush table ${table}`,
      ...this.#rules[family].map((rule) => `add rule ${table} ${rule} ${this.comment}`),
      ...fill('fenced', new Set(this.#layout.addresses.map(fenceKey))),
      ...(family === 'netdev' ? [] : fill('placed', placed)),
      ...emptied.map((set) => `flush set ${table} ${set}`),
    ].join('; ');
  }

  /** Makes the table `netdev` see the packets of an interface. Fails if that is missing. */
  hook(device: string): string {
    const chain = `${this.#table('netdev')} ${hookChain(device)}`;
    return [
      `add chain ${chain} { type filter hook egress device "${device}" priority 0; }`,
      `flush chain ${chain}`,
      `add rule ${chain} arp saddr ip @fenced4 goto from-vip`,
    ].join('; ');
  }

  change({ permit, gates, close, open, nextPermit }: FenceChange, hasEgress: boolean): string {
    const permits = `${this.#table('inet')} permits`;
    const closed = close.map(({ address }) => address);
    const timed = [...open].map(([key, timeoutMs]) => `${key} timeout ${timeoutMs}ms`);
    const left = [...new Set(close.flatMap(({ gate }) => gate ?? []))].map((gate) => {
      return { gate, keys: close.filter((it) => it.gate === gate).map(({ address }) => address) };
    });
    return [
      permit === null ? `flush set ${permits}` : `delete element ${permits} { ${permit} }`,
      ...this.families(hasEgress).flatMap((family) => [
        ...gates.flatMap(({ gate, timeoutMs, join }) => [
          `flush set ${this.#table(family)} ${gate}`,
          `add element ${this.#table(family)} ${gate} { 0 timeout ${timeoutMs}ms }`,
          ...this.#elements('add', family, `${gate}-`, join),
        ]),
        ...left.flatMap(({ gate, keys }) => this.#delete(family, `${gate}-`, keys)),
        ...this.#delete(family, 'open', closed),
        ...this.#elements('add', family, 'open', timed),
        ...(family === 'netdev' ? [] : this.#elements('add', family, 'placed', open.keys())),
      ]),
      ...(nextPermit === null
        ? []
        : [`add element ${permits} { ${nextPermit} timeout ${PERMIT_MS}ms }`]),
    ].join('; ');
  }

  /** Adds addresses to the set `placed`, and deletes others. */
  place(placed: readonly string[], removed: readonly string[]): string {
    return this.families(false)
      .flatMap((family) => [
        ...this.#elements('add', family, 'placed', placed),
        ...this.#delete(family, 'placed', removed),
      ])
      .join('; ');
  }

  /** Lists who has claimed an IPv4 address lately while this machine had it; null if none can. */
  listRivals(): string | null {
    return this.#layout.kinds.includes('4') ? `list set ${this.#table('arp')} claims` : null;
  }

  #table(family: TableFamily): string {
    return `${family} ${this.#name}`;
  }

  #kindsOf(family: TableFamily): readonly Kind[] {
    return this.#layout.kinds.filter((kind) => family === 'inet' || kind === '4');
  }

  #elements(
    verb: 'add' | 'delete',
    family: TableFamily,
    prefix: string,
    elements: Iterable<string>,
  ): readonly string[] {
    const all = [...elements];
    return this.#kindsOf(family).flatMap((kind) => {
      const list = all.filter((it) => kindOf(it) === kind).join(', ');
      return list === ''
        ? []
        : `${verb} element ${this.#table(family)} ${prefix}${kind} { ${list} }`;
    });
  }

  /** The deletion of a missing element would fail, so each is added first. */
  #delete(family: TableFamily, prefix: string, keys: readonly string[]): readonly string[] {
    return (['add', 'delete'] as const).flatMap((it) => this.#elements(it, family, prefix, keys));
  }

  /** Returns the conditions of which one holds if the address in `field` is open. */
  #isOpen(field: string, kind: Kind): readonly string[] {
    return [
      `${field} @open${kind}`,
      ...this.#layout.gates.map((gate) => `${field} @${gate}-${kind} meta mark & 0 @${gate}`),
    ];
  }

  #inetRules(): readonly string[] {
    const { addresses, kinds, announces } = this.#layout;
    const links = [...new Set(addresses.flatMap(({ device, link }) => [device, link ?? device]))]
      // No interface has another name, and nft would refuse the rules of all instances for it.
      .filter((name) => /^[^"*\\]+$/.test(name) && Buffer.byteLength(name) <= MAX_NAME_BYTES);
    const rules = DIRECTIONS.flatMap(({ hook, chain, address, port, link }) => {
      const field = (kind: Kind): string =>
        kind === 'l' ? `${link}name . ip6 ${address}` : `${kind === '4' ? 'ip' : 'ip6'} ${address}`;
      const fence = [
        ...byPorts(addresses, 'served').flatMap(({ kind, keys, ports }) =>
          ports.map((it) => `${field(kind)} { ${keys} } ${portMatch(it, port)} accept`),
        ),
        ...kinds.flatMap((kind) => this.#isOpen(field(kind), kind)).map((it) => `${it} accept`),
        // A link-local address is never forwarded, and on another interface it is another address.
        ...(kinds.includes('l') ? [`${field('l')} @fencedl drop`] : []),
        `fib ${address} type != local accept`,
        // What local programs reach at an address of the agent would be a second holder to them.
        ...kinds.map((kind) => `${field(kind)} @placed${kind} drop`),
        `${link}name "lo" accept`,
        ...(links.length === 0 ? [] : [`${link}name { "${links.sort().join('", "')}" } drop`]),
        ...LOCAL_KINDS.map((kind) => `meta ${link}kind "${kind}" accept`),
        'drop',
      ];
      return [
        ...kinds.map((kind) => `${hook} ${field(kind)} @fenced${kind} goto ${chain}`),
        ...fence.map((rule) => `${chain} ${rule}`),
      ];
    });
    const senders = kinds.flatMap((kind) =>
      kind === '4' ? [] : `${kind === 'l' ? 'oifname . ' : ''}ip6 saddr @fenced${kind}`,
    );
    const announcements = (announces[6] ? senders : []).flatMap((sender) =>
      ADVERTISEMENT_RULES.map((rule) => `announce ${sender} ${rule}`),
    );
    const noAccept = byPorts(addresses, 'accepted').flatMap(noAcceptRules);
    return [
      ...rules,
      ...announcements,
      ...noAccept.map((rule) => `no-accept ${rule}`),
      ...kinds.flatMap((kind) => this.#downgradeRules(kind)),
    ];
  }

  /**
   * No packet reaches these rules. Before an agent of 0.5.0 deletes the tables of a killed one, it
   * removes the addresses that it finds in rules with `@open`.
   */
  #downgradeRules(kind: Kind): readonly string[] {
    const ips = this.#layout.addresses.flatMap((it) =>
      kindOf(fenceKey(it)) === kind ? it.ip : [],
    );
    if (ips.length === 0) return [];
    const field = `${kind === '4' ? 'ip' : 'ip6'} saddr`;
    const isOpen = `${kind === 'l' ? 'oifname . ' : ''}${field} @open${kind}`;
    return [`for-downgrade ${field} { ${[...new Set(ips)].join(', ')} } ${isOpen}`];
  }

  #arpRules(): readonly string[] {
    // The kernel never asks for an address that it has, unless `NeighbourTable` makes it.
    const announcements = (this.#layout.announces[4] ? this.#isOpen('arp daddr ip', '4') : []).map(
      (isOpen) =>
        `outbound arp operation request ${isOpen} arp saddr ip set arp daddr ip ` +
        'arp daddr ether set ff:ff:ff:ff:ff:ff',
    );
    const claim = `arp saddr ip . arp saddr ether timeout ${2 * RIVAL_INTERVAL_MS}ms`;
    return [
      ...announcements,
      'outbound arp saddr ip @fenced4 goto from-vip',
      ...this.#arpFence(),
      // Proxy ARP replies to each announcement, to this machine alone. That misleads no client.
      `inbound meta pkttype broadcast arp saddr ip @placed4 update @claims { ${claim} }`,
    ];
  }

  #arpFence(): readonly string[] {
    const rules = [...this.#isOpen('arp saddr ip', '4').map((it) => `${it} accept`), 'drop'];
    return rules.map((rule) => `from-vip ${rule}`);
  }
}

// nftables 0.9.8 takes `in` and `out` for keywords.
const DIRECTIONS = [
  { hook: 'inbound', chain: 'to-vip', address: 'daddr', port: 'dport', link: 'iif' },
  { hook: 'outbound', chain: 'from-vip', address: 'saddr', port: 'sport', link: 'oif' },
] as const;

const CHAINS: Readonly<Record<TableFamily, readonly string[]>> = {
  inet: [
    baseChain('inbound', 'prerouting', FIRST),
    baseChain('outbound', 'postrouting', LAST),
    baseChain('announce', 'postrouting', LAST + 1),
    baseChain('no-accept', 'input', -1),
    'to-vip',
    'from-vip',
    'for-downgrade',
  ],
  arp: [baseChain('outbound', 'output', 0), baseChain('inbound', 'input', 0), 'from-vip'],
  netdev: ['from-vip'],
};

function baseChain(name: string, hook: string, priority: number): string {
  return `${name} { type filter hook ${hook} priority ${priority}; }`;
}

/** Returns the name of the lock and the `VrrpWatch` of an instance, and of its fence in 0.5.0. */
export function instanceTable(instance: string): string {
  return `okapi-vip-${nftName(instance)}`;
}

/**
 * Returns the name of the tables of an agent whose first instance is this one. It is no
 * `instanceTable`: an agent of 0.5.0 would replace the rules with those of that instance alone.
 */
export function fenceTable(instance: string): string {
  return `okapi-vip-.shared-${nftName(instance)}`;
}

/** Returns the chain of `FenceCommands.hook`. */
export function hookChain(device: string): string {
  return `out-${nftName(device)}`;
}

/** Returns the element that stands for an address in the sets. */
export function fenceKey({ ip, device }: Pick<FencedAddress, 'ip' | 'device'>): string {
  return isLinkLocal(ip) ? `"${device}" . ${ip}` : ip;
}

/** Reverses `fenceKey`. The interface is '' unless the address is link-local. */
export function addressOfKey(key: string): FencedAddress {
  const [, device = '', ip = key] = /^"(.*)" \. (.*)$/.exec(key) ?? [];
  return { ip, device, family: kindOf(key) === '4' ? 4 : 6 };
}

export function kindOf(key: string): Kind {
  if (key.startsWith('"')) return 'l';
  return key.includes(':') ? '6' : '4';
}

type PortGroup = { readonly kind: Kind; keys: string; readonly ports: readonly ServedPort[] };

/** Groups the addresses that have the same ports, so that they share their rules. */
function byPorts(
  addresses: readonly FencedAddress[],
  field: 'served' | 'accepted',
): readonly PortGroup[] {
  const groups = new Map<string, PortGroup>();
  for (const [key, { [field]: ports }] of new Map(addresses.map((it) => [fenceKey(it), it]))) {
    if (ports === undefined) continue;
    const kind = kindOf(key);
    const id = [kind, ...ports.map((it) => portMatch(it, 'dport'))].join();
    const group = groups.get(id);
    if (group === undefined) groups.set(id, { kind, keys: key, ports });
    else group.keys += `, ${key}`;
  }
  return [...groups.values()];
}

/**
 * Returns the rules of `no_accept`, for the hook `input`: forwarded packets do not pass it. As in
 * keepalived, neighbour discovery goes on. deviates: so do virtual servers, with the errors that
 * concern their packets and the connections that they have translated to another port.
 */
function noAcceptRules({ kind, keys, ports }: PortGroup): readonly string[] {
  const errors =
    kind === '4'
      ? 'icmp type destination-unreachable'
      : 'icmpv6 type { destination-unreachable, packet-too-big }';
  const exceptions = [
    ...(kind === '4' ? [] : ['icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }']),
    ...ports.map((port) => portMatch(port, 'dport')),
    ...(ports.length === 0 ? [] : [errors, 'ct status dnat']),
  ];
  const match = `${kind === 'l' ? 'iifname . ' : ''}${kind === '4' ? 'ip' : 'ip6'} daddr { ${keys} }`;
  return [...exceptions.map((exception) => `${match} ${exception} accept`), `${match} drop`];
}

function portMatch({ protocol, port, fwmark }: ServedPort, field: 'dport' | 'sport'): string {
  if (fwmark !== undefined) return `meta mark ${fwmark}`;
  const name = protocol.toLowerCase();
  return port === 0 ? `meta l4proto ${name}` : `${name} ${field} ${port}`;
}

/** Returns a name that nft accepts: other characters become `.` and their code. */
function nftName(text: string): string {
  return text.replace(/[^\w-]/gu, (character) => `.${character.codePointAt(0)!.toString(16)}`);
}
