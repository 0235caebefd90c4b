import type { VrrpInstance } from '../config/model.ts';
import { type CommandShell, errorIn, runLine } from './command-shell.ts';
import type { Network } from './network.ts';
import { parseTableListing } from './table-listing.ts';
import { type MasterWatch, masterDownMs } from './vrrp-watch.ts';

const FAMILIES = [
  { table: 'ip', type: 'ipv4_addr', isVrrp: ['ip protocol 112', 'ip protocol 51 @th,0,8 112'] },
  { table: 'ip6', type: 'ipv6_addr', isVrrp: ['meta l4proto 112'] },
] as const;

/** First byte of a header of `auth_type AH`, behind which the router id cannot be recorded. */
const AUTHENTICATED = 112;

type Opened = {
  readonly users: Set<object>;
  readonly membership: AbortController;
  readonly groups: Map<string, Promise<string | null>>;
  installed: Promise<string | null> | null;
  lifetimeMs: number;
};

/** By family, interface and router id, a sender of advertisements. */
type Senders = ReadonlyMap<string, string>;

/**
 * Does the work of `VrrpWatch` for many instances with a few rules. These cannot compare the
 * advertised address. So an advertisement counts if it has the interface and the router id of an
 * instance, for whose address a machine answers.
 */
export class SharedVrrpWatch {
  readonly #name: string;
  readonly #nft: CommandShell;
  readonly #network: Network;
  #opened: Opened | null = null;
  #listing: Promise<Senders | null> | null = null;

  /** @param name of its tables */
  constructor(name: string, ports: { readonly nft: CommandShell; readonly network: Network }) {
    this.#name = name;
    this.#nft = ports.nft;
    this.#network = ports.network;
  }

  watchOf(instances: readonly VrrpInstance[]): MasterWatch {
    const advertised = instances.flatMap(({ addresses: [first], ...instance }) =>
      first === undefined
        ? []
        : { ...instance, family: first.family, link: instance.interface ?? first.device },
    );
    const close = (): void => this.#close(watch);
    const watch: MasterWatch = {
      needsResponder: true,
      open: async () => {
        const opened = this.#open(watch, masterDownMs(instances));
        // Network cards and switches filter the groups that a machine has not joined.
        const joined = advertised
          .filter(({ unicastPeers }) => unicastPeers.length === 0)
          .map((it) => this.#join(opened, it.multicastGroups[it.family], it.link));
        return (await Promise.all([opened.installed, ...joined])).find((it) => it !== null) ?? null;
      },
      masters: async (responders) => {
        const senders = await this.#list();
        if (senders === null) return null;
        const found = advertised.flatMap(({ family, link, virtualRouterId }) =>
          [virtualRouterId, 'any'].flatMap((id) => senders.get(`${family} "${link}" ${id}`) ?? []),
        );
        return { ofAddress: responders.length > 0 ? found : [], ofRouterId: [] };
      },
      close,
      remove: close,
    };
    return watch;
  }

  #open(user: object, lifetimeMs: number): Opened {
    const opened = this.#opened ?? {
      users: new Set(),
      membership: new AbortController(),
      groups: new Map(),
      installed: null,
      lifetimeMs,
    };
    this.#opened = opened;
    opened.users.add(user);
    if (opened.installed === null || lifetimeMs > opened.lifetimeMs) {
      opened.lifetimeMs = Math.max(opened.lifetimeMs, lifetimeMs);
      opened.installed = runLine(this.#nft, this.#install(opened.lifetimeMs)).then((reply) => {
        if (errorIn(reply) !== null) opened.installed = null;
        return errorIn(reply);
      });
    }
    return opened;
  }

  #join({ groups, membership }: Opened, group: string, link: string): Promise<string | null> {
    const key = `${group} ${link}`;
    const joined = groups.get(key) ?? this.#network.joinGroup(group, link, membership.signal);
    groups.set(key, joined);
    void joined.then((error) => error !== null && groups.delete(key));
    return joined;
  }

  #close(user: object): void {
    const opened = this.#opened;
    if (!opened?.users.delete(user) || opened.users.size > 0) return;
    this.#opened = null;
    opened.membership.abort();
    for (const { table } of FAMILIES)
      void runLine(this.#nft, `delete table ${table} ${this.#name}`);
  }

  /** All who ask while a listing is in flight share it. */
  #list(): Promise<Senders | null> {
    const lines = FAMILIES.map(({ table }) => `list set ${table} ${this.#name} masters`);
    this.#listing ??= Promise.all(lines.map((it) => runLine(this.#nft, it))).then((replies) => {
      this.#listing = null;
      if (replies.some((reply) => errorIn(reply) !== null)) {
        if (this.#opened !== null) this.#opened.installed = null;
        return null;
      }
      const senders = new Map<string, string>();
      for (const [at, reply] of replies.entries()) {
        for (const element of parseTableListing(reply ?? '')
          .sets.get('masters')
          ?.keys() ?? []) {
          const [link, start, sender = ''] = element.split(' . ');
          const id = Number(start) >> 8 === AUTHENTICATED ? 'any' : Number(start) & 0xff;
          senders.set(`${at === 0 ? 4 : 6} ${link} ${id}`, sender);
        }
      }
      return senders;
    });
    return this.#listing;
  }

  #install(lifetimeMs: number): string {
    return FAMILIES.flatMap(({ table: family, type, isVrrp }) => {
      const table = `${family} ${this.#name}`;
      const options = 'size 16384; flags dynamic, timeout;';
      // What other protocols have as their source port is the version and the router id.
      const element = `iifname . th sport . ${family} saddr timeout ${lifetimeMs}ms`;
      return [
        `add table ${table}`,
        `add set ${table} masters { type ifname . inet_service . ${type}; ${options} }`,
        `add chain ${table} masters { type filter hook prerouting priority -500; }`,
        `flush chain ${table} masters`,
        // In one rule with the protocol, the element would make `nft list ruleset` crash (1.0.6).
        `add chain ${table} record`,
        `flush chain ${table} record`,
        `add rule ${table} record update @masters { ${element} }`,
        ...isVrrp.map((it) => `add rule ${table} masters ${it} goto record`),
      ];
    }).join('; ');
  }
}
