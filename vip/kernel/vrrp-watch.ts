import { addressBits } from '../config/ip-address.ts';
import type { VrrpInstance } from '../config/model.ts';
import { type CommandShell, errorIn, runLine } from './command-shell.ts';
import { instanceTable } from './fence-commands.ts';
import type { Network } from './network.ts';

/** The VRRP masters whose advertisements have arrived within `masterDownMs`. */
export type VrrpMasters = {
  /** IP addresses of the masters that advertise the first address of an instance. */
  readonly ofAddress: readonly string[];
  /** Hardware addresses of the masters with the router id of an instance, for any addresses. */
  readonly ofRouterId: readonly string[];
};

/** Finds the VRRP masters of some instances. */
export interface MasterWatch {
  /** Whether it finds a master only while a machine answers for an address. */
  readonly needsResponder: boolean;
  /** Starts to record advertisements. Resolves with the error; null if it records them. */
  open(): Promise<string | null>;
  /** Resolves with null if the rules are gone, as after `nft flush ruleset`. */
  masters(responders: readonly unknown[]): Promise<VrrpMasters | null>;
  close(): void;
  /** Closes the watch, and also deletes the tables that a killed agent has left. */
  remove(): void;
}

type Family = 4 | 6;

const TABLE_FAMILY = { 4: 'ip', 6: 'ip6' } as const;

/** Match and offset in bits of a VRRP packet: plain, and behind the header of `auth_type AH`. */
const ENCAPSULATIONS = {
  4: [
    ['ip protocol 112', 0],
    ['ip protocol 51 @th,0,8 112', 192],
  ],
  6: [['meta l4proto 112', 0]],
} as const;

/** Offsets in a VRRP packet, in bits (RFC 5798, 5.1). */
const ROUTER_ID = 8;
const PRIORITY = 16;
const FIRST_ADDRESS = 64;

/**
 * Returns the time without an advertisement after which a VRRP backup takes over, at most. VRRP 2
 * has no interval below a second.
 */
export function masterDownMs(instances: readonly VrrpInstance[]): number {
  return 4 * Math.max(1000, ...instances.map(({ advertIntervalMs }) => advertIntervalMs));
}

/**
 * Detects a running keepalived by its VRRP advertisements, multicast or unicast. Node.js has no raw
 * sockets, so rules of nftables record the senders, ahead of any firewall. The rules drop nothing.
 * Their tables are named like a fence, so that `removeLeftFences` removes them after a crash.
 */
export class VrrpWatch implements MasterWatch {
  readonly needsResponder = false;
  readonly #instances: readonly VrrpInstance[];
  readonly #nft: CommandShell;
  readonly #network: Network;
  /** Ends the membership in the multicast groups; null while the watch is closed. */
  #membership: AbortController | null = null;

  constructor(
    instances: readonly VrrpInstance[],
    ports: { readonly nft: CommandShell; readonly network: Network },
  ) {
    this.#instances = instances;
    this.#nft = ports.nft;
    this.#network = ports.network;
  }

  async open(): Promise<string | null> {
    this.#membership?.abort();
    this.#membership = new AbortController();
    const { signal } = this.#membership;
    const installed = runLine(
      this.#nft,
      this.#families.flatMap((it) => this.#install(it)).join('; '),
    );
    // Network cards and switches filter the groups that a machine has not joined.
    const joined = this.#instances.flatMap(({ addresses, unicastPeers, ...instance }) => {
      const [first] = addresses;
      if (first === undefined || unicastPeers.length > 0) return [];
      const group = instance.multicastGroups[first.family];
      return this.#network.joinGroup(group, instance.interface ?? first.device, signal);
    });
    const errors = [errorIn(await installed), ...(await Promise.all(joined))];
    return errors.find((error) => error !== null) ?? null;
  }

  async masters(): Promise<VrrpMasters | null> {
    const list = async (set: string): Promise<readonly string[] | null> => {
      const lines = this.#families.map((family) => `list set ${this.#table(family)} ${set}`);
      const replies = await Promise.all(lines.map((line) => runLine(this.#nft, line)));
      if (replies.some((reply) => errorIn(reply) !== null)) return null;
      const elements = replies.join('\n').matchAll(/([\da-f.:]+) (?:timeout \S+ )?expires/g);
      return [...elements].map(([, sender = '']) => sender);
    };
    const [ofAddress, ofRouterId] = await Promise.all([list('of_address'), list('of_router_id')]);
    return ofAddress === null || ofRouterId === null ? null : { ofAddress, ofRouterId };
  }

  close(): void {
    if (this.#membership !== null) this.remove();
  }

  remove(): void {
    this.#membership?.abort();
    this.#membership = null;
    for (const family of this.#families)
      void runLine(this.#nft, `delete table ${this.#table(family)}`);
  }

  /** An instance advertises in the family of its first address. */
  get #families(): readonly Family[] {
    return [...new Set(this.#instances.flatMap(({ addresses }) => addresses[0]?.family ?? []))];
  }

  #table(family: Family): string {
    return `${TABLE_FAMILY[family]} ${instanceTable(this.#instances[0]!.name)}`;
  }

  #install(family: Family): readonly string[] {
    const table = this.#table(family);
    const options = 'size 64; flags dynamic, timeout;';
    const instances = this.#instances.filter(({ addresses }) => addresses[0]?.family === family);
    return [
      `add table ${table}`,
      `add set ${table} of_address { type ipv${family}_addr; ${options} }`,
      `add set ${table} of_router_id { type ether_addr; ${options} }`,
      `add chain ${table} vrrp { type filter hook prerouting priority -500; }`,
      `flush chain ${table} vrrp`,
      ...instances
        .flatMap((instance) => this.#rules(instance, family))
        .map((rule) => `add rule ${table} vrrp ${rule}`),
    ];
  }

  #rules(instance: VrrpInstance, family: Family): readonly string[] {
    const { addresses, virtualRouterId } = instance;
    const device = `iifname "${instance.interface ?? addresses[0]!.device}"`;
    const ips = addresses.filter((it) => it.family === family).map(({ ip }) => addressBits(ip));
    return ENCAPSULATIONS[family].flatMap(([isVrrp, offset]) => {
      const field = (at: number, bits: number): string => `@th,${offset + at},${bits}`;
      const firstAddress = field(FIRST_ADDRESS, family === 4 ? 32 : 128);
      const records = ips.map((ip) => [
        `${firstAddress} ${ip}`,
        `@of_address { ${TABLE_FAMILY[family]} saddr`,
      ]);
      if (virtualRouterId !== null) {
        records.push([`${field(ROUTER_ID, 8)} ${virtualRouterId}`, '@of_router_id { ether saddr']);
      }
      // A master that stops sends priority 0, and removes its addresses right after that.
      const lifetimes = [
        ['!= 0', masterDownMs(this.#instances)],
        ['0', 100],
      ] as const;
      return records.flatMap(([match, element]) =>
        lifetimes.map(([priority, ms]) => {
          const packet = `${device} ${isVrrp} ${match} ${field(PRIORITY, 8)} ${priority}`;
          return `${packet} update ${element} timeout ${ms}ms }`;
        }),
      );
    });
  }
}
