import type { Timer } from '../../lib/clock.ts';
import { ipsOf, type VipConfig, type VirtualAddress, type VrrpInstance } from '../config/model.ts';
import { AddressList } from './address-list.ts';
import { AgentFence } from './agent-fence.ts';
import type { CommandShell } from './command-shell.ts';
import { RIVAL_INTERVAL_MS } from './fence-commands.ts';
import type { FencePorts } from './kernel-fence.ts';
import type { FoundFence } from './left-fences.ts';
import { type NeighbourPorts, NeighbourTable, SINGLE_ANNOUNCEMENTS } from './neighbour-table.ts';
import type { Network } from './network.ts';
import { SharedVrrpWatch } from './shared-vrrp-watch.ts';
import { type MasterWatch, VrrpWatch } from './vrrp-watch.ts';

export type KernelPorts = FencePorts &
  NeighbourPorts & {
    readonly random: () => number;
    /** `ip -batch -`, see `AddressCommands`. */
    readonly ip: CommandShell;
    readonly network: Network;
  };

/** A unit while it holds its addresses. */
export type Holder = {
  readonly addresses: readonly VirtualAddress[];
  /** Called each second with another machine that claims an address, or with null. */
  readonly onClaim: (hardwareAddress: string | null) => void;
  /** Called when an interface lacks one of the addresses. */
  readonly onMissing: () => void;
};

/** Number of instances up to which each has its own rules that look for keepalived. */
const SINGLE_WATCHES = 8;

/** Up to this number, the turns in which addresses are extended find a missing one soon enough. */
const UNLISTED_ADDRESSES = 32;
/** Number of addresses that are listed in a second, on average. */
const LISTED_ADDRESSES = 200;

/** What the units of an agent do in the kernel together, so that its cost does not add up. */
export class SharedKernel {
  readonly fence: AgentFence;
  readonly addresses: AddressList;
  readonly neighbours: NeighbourTable;
  readonly #ports: KernelPorts;
  readonly #masters: SharedVrrpWatch;
  #virtualIps: ReadonlySet<string> = new Set();
  #addressCount = 0;
  #instanceCount = 0;
  #hasFence = true;
  /** By interface, the last result of `ownNetworksOf` with its source. */
  readonly #ownNetworks = new Map<string, Record<'all' | 'own', readonly string[]>>();
  readonly #holders = new Set<Holder>();
  #timer: Timer | null = null;
  #roundCount = 0;

  constructor(
    tables: { readonly name: string; readonly predecessors: readonly FoundFence[] },
    ports: KernelPorts,
  ) {
    this.#ports = ports;
    this.fence = new AgentFence(tables, ports);
    this.addresses = new AddressList(ports.ip);
    this.neighbours = new NeighbourTable(ports);
    this.#masters = new SharedVrrpWatch(tables.name, ports);
  }

  /** Number of addresses of all instances. */
  get addressCount(): number {
    return this.#addressCount;
  }

  apply({ instances, okapi }: VipConfig): void {
    const ips = ipsOf(instances);
    this.#virtualIps = new Set(ips);
    this.#addressCount = ips.length;
    this.#instanceCount = instances.length;
    this.#hasFence = okapi.fence !== 'none';
    this.#ownNetworks.clear();
  }

  /** Returns the addresses of an interface that are not virtual, as in `10.0.0.5/24`. */
  ownNetworksOf(device: string): readonly string[] {
    const all = this.#ports.network.networksOf(device);
    const known = this.#ownNetworks.get(device);
    if (known?.all === all) return known.own;
    const own = all.filter((it) => !this.#virtualIps.has(it.split('/')[0]!));
    this.#ownNetworks.set(device, { all, own });
    return own;
  }

  async announcesInBulk(family: 4 | 6): Promise<boolean> {
    if (!this.#hasFence || this.#addressCount <= SINGLE_ANNOUNCEMENTS) return false;
    return family === 6 || (this.fence.announcesIpv4 && this.neighbours.canAsk());
  }

  watchMasters(instances: readonly VrrpInstance[]): MasterWatch {
    if (this.#instanceCount > SINGLE_WATCHES) return this.#masters.watchOf(instances);
    return new VrrpWatch(instances, this.#ports);
  }

  /** Looks after the addresses of a holder. Returns the function that ends this. */
  addHolder(holder: Holder): () => void {
    this.#holders.add(holder);
    this.#timer ??= this.#ports.clock.setTimer(RIVAL_INTERVAL_MS, () => this.#onTimer());
    return () => {
      if (!this.#holders.delete(holder) || this.#holders.size > 0) return;
      this.#timer?.cancel();
      this.#timer = null;
    };
  }

  #onTimer(): void {
    this.#timer = this.#ports.clock.setTimer(RIVAL_INTERVAL_MS, () => this.#onTimer());
    void this.#findRivals();
    this.#roundCount += 1;
    const count = this.#addressCount;
    if (count <= UNLISTED_ADDRESSES || this.#roundCount * LISTED_ADDRESSES < count) return;
    this.#roundCount = 0;
    void this.#findMissing();
  }

  async #findRivals(): Promise<void> {
    const rivals = await this.fence.findRivals();
    // A second interface in the same network receives the announcements of this machine.
    const own = new Set(rivals.size === 0 ? [] : this.#ports.network.hardwareAddresses());
    for (const { addresses, onClaim } of this.#holders) {
      const claims = rivals.size === 0 ? [] : addresses.flatMap(({ ip }) => rivals.get(ip) ?? []);
      onClaim(claims.find((it) => !own.has(it)) ?? null);
    }
  }

  async #findMissing(): Promise<void> {
    const listing = await this.addresses.read();
    if (listing === null) return;
    for (const { addresses, onMissing } of this.#holders) {
      if (!addresses.every((it) => listing.find(it))) onMissing();
    }
  }
}
