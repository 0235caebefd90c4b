import { createHash } from 'node:crypto';
import { isLinkLocal } from '../config/ip-address.ts';
import { PERMIT_MS } from '../lease/lease-timing.ts';
import { advertisementRules } from './neighbour-advertisement.ts';

export type FencedAddress = {
  /** Canonical text without the prefix length. */
  readonly ip: string;
  readonly family: 4 | 6;
  /** Interface that the address belongs to. */
  readonly device: string;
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

/** A set with the addresses that pass. Each table needs one of its own. */
type OpenSet = { readonly table: string; readonly set: string; readonly family: 4 | 6 };

/** A table: the commands that create its sets and chains, and its rules, each after its chain. */
type Table = { readonly parts: readonly string[]; readonly rules: readonly string[] };

const UNIT_MS: Readonly<Record<string, number>> = {
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
};

/** Interval at which `listRivals` is to be asked. */
export const RIVAL_INTERVAL_MS = 1000;

/** Before all rules that change destinations, and after all that change sources. */
const FIRST = -500;
const LAST = 500;

/** Keeps the sender's hardware address until it was seen by `listRivals`. */
const RECORD_RIVAL = `update @rivals { arp saddr ether timeout ${2 * RIVAL_INTERVAL_MS}ms }`;

/**
 * Commands for `nft` that fence the addresses of one instance. Each is one line, and one
 * transaction of the kernel.
 *
 * Packets to an address are dropped in `prerouting`, packets from it in `postrouting`, both only if
 * this machine has the address: a router forwards those of the present holder. ARP is dropped in
 * `output`; requests and foreign announcements may arrive. Neighbour discovery answers from the
 * address itself, so that `postrouting` covers it.
 *
 * Packet sockets, with which `arping` sends, bypass these hooks. Therefore the hook `egress` of the
 * interfaces drops ARP, too. It needs Linux 5.16, and is a separate table.
 */
export class FenceCommands {
  readonly #name: string;
  readonly #addresses: readonly FencedAddress[];
  /** By family and name, as in `inet okapi-vip-VI_1`. */
  readonly #tables = new Map<string, Table>();
  /** Ends each rule. It differs for other addresses, and so reveals a restored ruleset. */
  readonly #comment: string;

  constructor(instance: string, addresses: readonly FencedAddress[]) {
    this.#name = fenceTable(instance);
    this.#addresses = addresses;
    this.#tables.set(`inet ${this.#name}`, this.#inetTable());
    if (this.#ips(4).length > 0) {
      this.#tables.set(`arp ${this.#name}`, this.#arpTable());
      this.#tables.set(`netdev ${this.#name}`, this.#egressTable());
    }
    const hash = createHash('sha256').update(JSON.stringify([...this.#tables]));
    this.#comment = `comment "okapi ${hash.digest('hex').slice(0, 8)}"`;
  }

  /**
   * Creates the tables, or replaces all their rules, whichever agent has left them.
   *
   * @param elements whether addresses that pass at the moment go on to
   */
  install(elements: 'keep' | 'close' = 'keep'): string {
    const lines = this.tables(false).flatMap((table) => this.#install(table));
    return [...lines, ...(elements === 'close' ? [this.silence(false)] : [])].join('; ');
  }

  /** Creates the table for packet sockets; null if no address needs it. */
  installEgress(elements: 'keep' | 'close' = 'keep'): string | null {
    const table = `netdev ${this.#name}`;
    if (!this.#tables.has(table)) return null;
    const closing = elements === 'close' ? [`flush set ${table} open4`] : [];
    return [...this.#install(table), ...closing].join('; ');
  }

  /** Returns the family and name of each table. */
  tables(hasEgress: boolean): readonly string[] {
    return [...this.#tables.keys()].filter((table) => hasEgress || !table.startsWith('netdev '));
  }

  /**
   * Judges the reply to `list table`. Returns null unless the table has exactly its rules.
   * Otherwise returns whether all its addresses pass, and the longest time for which one does.
   */
  inspect(
    table: string,
    reply: string,
  ): { readonly isOpen: boolean; readonly openMs: number } | null {
    const { isDormant, rules, open } = parseTableListing(reply);
    const isComplete = rules.length === this.#tables.get(table)?.rules.length;
    if (isDormant || !isComplete || !rules.every((it) => it.endsWith(this.#comment))) return null;
    const count = this.#ips(4).length + (table.startsWith('inet ') ? this.#ips(6).length : 0);
    const openMs = Math.max(0, ...open.map(({ remainingMs }) => remainingMs));
    return { isOpen: open.length >= count, openMs };
  }

  /** Does what `permit` and `refresh` do, with a set that no rule reads. */
  probe(): string {
    const set = `inet ${this.#name} probes`;
    return `flush set ${set}; add element ${set} { 0 timeout ${PERMIT_MS}ms }`;
  }

  removeEgress(): string {
    return `delete table netdev ${this.#name}`;
  }

  permit(permit: number): string {
    return `add element inet ${this.#name} permits { ${permit} timeout ${PERMIT_MS}ms }`;
  }

  /** Fails as a whole if the permit has ended. */
  refresh(permit: number, timeoutMs: number, hasEgress: boolean): string {
    const open = this.#openSets(hasEgress).flatMap(({ table, set, family }) => {
      const elements = this.#ips(family).map((ip) => `${ip} timeout ${timeoutMs}ms`);
      return [
        `flush set ${table} ${set}`,
        `add element ${table} ${set} { ${elements.join(', ')} }`,
      ];
    });
    return [`delete element inet ${this.#name} permits { ${permit} }`, ...open].join('; ');
  }

  silence(hasEgress: boolean): string {
    const sets = this.#openSets(hasEgress).map(({ table, set }) => `flush set ${table} ${set}`);
    return [`flush set inet ${this.#name} permits`, ...sets].join('; ');
  }

  /** Lists the addresses that pass, for `isOpen`. */
  list(): string {
    return `list table inet ${this.#name}`;
  }

  /** Returns whether all addresses pass, by the reply to `list`. */
  isOpen(reply: string): boolean {
    const open = [...reply.matchAll(/(\S+) timeout \S+ expires/g)].map(([, ip]) => ip);
    return open.length > 0 && this.#addresses.every(({ ip }) => open.includes(ip));
  }

  /**
   * Lists the machines that have claimed an IPv4 address lately while this one had it, for
   * `rivals`; null if there is no such address.
   */
  listRivals(): string | null {
    return this.#ips(4).length === 0 ? null : `list set arp ${this.#name} rivals`;
  }

  /** Returns the hardware addresses in the reply to `listRivals`. */
  rivals(reply: string): readonly string[] {
    return [...reply.matchAll(/(\S+) timeout \S+ expires/g)].map(([, address = '']) => address);
  }

  /** Returns a line for each family that removes its table, if there is one. Everything passes. */
  remove(): readonly string[] {
    return ['inet', 'arp', 'netdev'].map((family) => `delete table ${family} ${this.#name}`);
  }

  #install(table: string): readonly string[] {
    const { parts, rules } = this.#tables.get(table)!;
    return [
      `add table ${table}`,
      ...parts,
      // Deletes all rules, and no elements.
      `flush table ${table}`,
      ...rules.map((rule) => `add rule ${table} ${rule} ${this.#comment}`),
    ];
  }

  #inetTable(): Table {
    const table = `inet ${this.#name}`;
    const families = ([4, 6] as const).filter((family) => this.#ips(family).length > 0);
    const closed = (direction: 'daddr' | 'saddr', family: 4 | 6): readonly string[] => {
      const field = `${ipWord(family)} ${direction}`;
      const isClosed = `${field} != @open${family}`;
      const routed = this.#ips(family).filter((ip) => !isLinkLocal(ip));
      const isManaged = `${field} { ${routed.join(', ')} }`;
      // A link-local address is never forwarded, and on another interface it is another address.
      const link = direction === 'daddr' ? 'iifname' : 'oifname';
      const linkLocal = this.#addresses.filter((it) => it.family === family && isLinkLocal(it.ip));
      return [
        ...(routed.length === 0
          ? []
          : [`${isManaged} ${isClosed} fib ${direction} type local drop`]),
        ...linkLocal.map(({ ip, device }) => `${link} "${device}" ${field} ${ip} ${isClosed} drop`),
      ];
    };
    const noAccept = this.#addresses.flatMap(noAcceptRules);
    const chain = (name: string, hook: string, priority: number): string =>
      `add chain ${table} ${name} { type filter hook ${hook} priority ${priority}; }`;
    return {
      parts: [
        `add set ${table} permits { type mark; flags timeout; }`,
        `add set ${table} probes { type mark; flags timeout; }`,
        ...families.map((family) => addOpenSet(table, `open${family}`, family)),
        // nftables 0.9.8 takes `in` and `out` for keywords.
        chain('inbound', 'prerouting', FIRST),
        chain('outbound', 'postrouting', LAST),
        ...(noAccept.length === 0 ? [] : [chain('no-accept', 'input', -1)]),
      ],
      rules: [
        ...this.#addresses.flatMap(({ ip, family, served = [] }) =>
          served.flatMap((port) => [
            `inbound ${ipWord(family)} daddr ${ip} ${portMatch(port, 'dport')} accept`,
            `outbound ${ipWord(family)} saddr ${ip} ${portMatch(port, 'sport')} accept`,
          ]),
        ),
        ...families.flatMap((family) => [
          ...closed('daddr', family).map((rule) => `inbound ${rule}`),
          ...closed('saddr', family).map((rule) => `outbound ${rule}`),
        ]),
        ...this.#ips(6)
          .flatMap(advertisementRules)
          .map((rule) => `outbound ${rule}`),
        ...noAccept.map((rule) => `no-accept ${rule}`),
      ],
    };
  }

  #arpTable(): Table {
    const table = `arp ${this.#name}`;
    return {
      parts: [
        addOpenSet(table, 'open4', 4),
        `add set ${table} rivals { type ether_addr; size 16; flags dynamic, timeout; }`,
        `add chain ${table} outbound { type filter hook output priority 0; }`,
        `add chain ${table} inbound { type filter hook input priority 0; }`,
      ],
      rules: [
        `outbound ${this.#arpRule}`,
        // Proxy ARP replies to each announcement, to this machine alone. That misleads no client.
        `inbound meta pkttype broadcast ${this.#isManagedSender} arp saddr ip @open4 ${RECORD_RIVAL}`,
      ],
    };
  }

  #egressTable(): Table {
    const table = `netdev ${this.#name}`;
    const all = this.#addresses.filter(({ family }) => family === 4).map(({ device }) => device);
    const chains = [...new Set(all)].map((device) => ({ device, name: `out-${nftName(device)}` }));
    return {
      parts: [
        addOpenSet(table, 'open4', 4),
        ...chains.map(
          ({ device, name }) =>
            `add chain ${table} ${name} { type filter hook egress device "${device}" priority 0; }`,
        ),
      ],
      rules: chains.map(({ name }) => `${name} ${this.#arpRule}`),
    };
  }

  #openSets(hasEgress: boolean): readonly OpenSet[] {
    const all: OpenSet[] = [
      { table: `inet ${this.#name}`, set: 'open4', family: 4 },
      { table: `inet ${this.#name}`, set: 'open6', family: 6 },
      { table: `arp ${this.#name}`, set: 'open4', family: 4 },
    ];
    if (hasEgress) all.push({ table: `netdev ${this.#name}`, set: 'open4', family: 4 });
    return all.filter(({ family }) => this.#ips(family).length > 0);
  }

  #ips(family: 4 | 6): readonly string[] {
    return [...new Set(this.#addresses.filter((it) => it.family === family).map(({ ip }) => ip))];
  }

  get #arpRule(): string {
    return `${this.#isManagedSender} arp saddr ip != @open4 drop`;
  }

  get #isManagedSender(): string {
    return `arp saddr ip { ${this.#ips(4).join(', ')} }`;
  }
}

/** Returns the name of the tables of an instance. */
export function fenceTable(instance: string): string {
  return `okapi-vip-${nftName(instance)}`;
}

/**
 * Returns the rules of `no_accept`, for the hook `input`: forwarded packets do not pass it. As in
 * keepalived, neighbour discovery goes on. deviates: so do virtual servers, with the errors that
 * concern their packets and the connections that they have translated to another port.
 */
function noAcceptRules({ ip, family, device, accepted }: FencedAddress): readonly string[] {
  if (accepted === undefined) return [];
  const errors =
    family === 4
      ? 'icmp type destination-unreachable'
      : 'icmpv6 type { destination-unreachable, packet-too-big }';
  const exceptions = [
    ...(family === 6 ? ['icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }'] : []),
    ...accepted.map((port) => portMatch(port, 'dport')),
    ...(accepted.length === 0 ? [] : [errors, 'ct status dnat']),
  ];
  const link = isLinkLocal(ip) ? `iifname "${device}" ` : '';
  const match = `${link}${ipWord(family)} daddr ${ip}`;
  return [...exceptions.map((exception) => `${match} ${exception} accept`), `${match} drop`];
}

function ipWord(family: 4 | 6): string {
  return family === 4 ? 'ip' : 'ip6';
}

function portMatch({ protocol, port, fwmark }: ServedPort, field: 'dport' | 'sport'): string {
  if (fwmark !== undefined) return `meta mark ${fwmark}`;
  const name = protocol.toLowerCase();
  return port === 0 ? `meta l4proto ${name}` : `${name} ${field} ${port}`;
}

function addOpenSet(table: string, set: string, family: 4 | 6): string {
  return `add set ${table} ${set} { type ipv${family}_addr; flags timeout; }`;
}

/** Returns a name that nft accepts: other characters become `.` and their code. */
function nftName(text: string): string {
  return text.replace(/[^\w-]/gu, (character) => `.${character.codePointAt(0)!.toString(16)}`);
}

/** What `nft list table` shows of a fence's table. */
type TableListing = {
  /** Whether the table is switched off. */
  readonly isDormant: boolean;
  /** The text of each rule. */
  readonly rules: readonly string[];
  /** The elements of the sets `open4` and `open6`. */
  readonly open: readonly { readonly ip: string; readonly remainingMs: number }[];
};

/** Reads the reply to `list table`. An error reads as a table without rules. */
export function parseTableListing(text: string): TableListing {
  const blocks = [...text.matchAll(/^\t(chain|set) (\S+) \{\n(.*?)^\t\}/gms)];
  const rules = blocks
    .filter(([, kind]) => kind === 'chain')
    .flatMap(([, , , body = '']) => body.split('\n').map((line) => line.trim()))
    .filter((line) => line !== '' && !line.startsWith('type '));
  const open = blocks
    .filter(([, kind, name]) => kind === 'set' && (name === 'open4' || name === 'open6'))
    .flatMap(([, , , body = '']) => /elements = \{(.*?)\}/s.exec(body)?.[1]?.split(',') ?? [])
    .map((element) => {
      return { ip: element.trim().split(/\s/)[0]!, remainingMs: remainingMsOf(element) };
    });
  return { isDormant: /^\tflags .*dormant/m.test(text), rules, open };
}

function remainingMsOf(element: string): number {
  if (!element.includes(' timeout ')) return Number.POSITIVE_INFINITY;
  // In its last millisecond, an element is listed without `expires`.
  const [, time = ''] = / expires (\S+)/.exec(element) ?? [];
  const parts = [...time.matchAll(/(\d+)(ms|[dhms])/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit!]!, 0);
}
