import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { ipv4Number, ipv4Text, withZone } from '../config/ip-address.ts';
import type { Announcements, VirtualAddress } from '../config/model.ts';
import { advertisementTarget } from './neighbour-advertisement.ts';
import type { NeighbourTable } from './neighbour-table.ts';
import type { Network } from './network.ts';

export type AnnouncedAddress = {
  readonly address: VirtualAddress;
  readonly announcements: Announcements;
  /** Pause before the next address is announced. */
  readonly pauseMs: number;
};

/** Time between later announcements if the configuration does not say. */
const REFRESH_MS = 60_000;
/** The same for each address of the agent, so that many addresses cost no more. */
const ADDRESS_REFRESH_MS = 600;
/** Neighbours accept a datagram's sender as new only a second after the last change. */
const INTERVAL_MS = 1000;

export type AnnouncerPorts = {
  readonly clock: MonotonicClock;
  readonly network: Pick<Network, 'arping' | 'sendDatagram' | 'isRouter' | 'networksOf'>;
  readonly random: () => number;
  readonly machine?: {
    /** Number of addresses of all instances. */
    readonly addressCount: number;
    readonly neighbours: NeighbourTable;
    /** Resolves with whether the addresses of a family are announced through `neighbours`. */
    announcesInBulk(family: 4 | 6): Promise<boolean>;
  };
};

/**
 * Announces an address to the neighbours: at once, again after a delay, and then periodically, for
 * neighbours that have missed the announcements.
 */
export class Announcer {
  readonly #addresses: readonly AnnouncedAddress[];
  readonly #ports: AnnouncerPorts;
  readonly #onProblem: (problem: string | null) => void;
  /** Why the last announcement of an address has failed. */
  readonly #problems = new Map<VirtualAddress, string>();
  readonly #timers = new Set<Timer>();
  /** Ends the present series; null if there is none. */
  #series: AbortController | null = null;

  /** @param onProblem called with why an announcement fails, and with null when none does */
  constructor(
    addresses: readonly AnnouncedAddress[],
    ports: AnnouncerPorts,
    onProblem: (problem: string | null) => void,
  ) {
    this.#onProblem = onProblem;
    this.#addresses = addresses;
    this.#ports = ports;
  }

  /** Whether more announcements follow. */
  get isRunning(): boolean {
    return this.#series !== null;
  }

  /** Begins with the first announcements, also if it runs already. */
  start(): void {
    this.#endSeries();
    this.#series = new AbortController();
    const { signal } = this.#series;
    for (const device of new Set(this.#addresses.map(({ address }) => address.device))) {
      const addresses = this.#addresses.filter(({ address }) => address.device === device);
      void this.#run(addresses, signal);
    }
  }

  stop(): void {
    this.#endSeries();
    this.#problems.clear();
    this.#onProblem(null);
  }

  #endSeries(): void {
    this.#series?.abort();
    this.#series = null;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }

  async #run(addresses: readonly AnnouncedAddress[], signal: AbortSignal): Promise<void> {
    const { delayMs, repeat, refreshMs, refreshRepeat } = addresses[0]!.announcements;
    await this.#announce(addresses, repeat, signal);
    await this.#pause(delayMs);
    await this.#announce(addresses, repeat, signal);
    while (!signal.aborted) {
      const allMs = ADDRESS_REFRESH_MS * (this.#ports.machine?.addressCount ?? 0);
      await this.#pause(refreshMs === 0 ? Math.max(REFRESH_MS, allMs) : refreshMs);
      await this.#announce(addresses, refreshRepeat, signal);
    }
  }

  /** Begins to announce each address `count` times, a second apart. */
  async #announce(
    addresses: readonly AnnouncedAddress[],
    count: number,
    signal: AbortSignal,
  ): Promise<void> {
    for (const { address, pauseMs } of addresses) {
      if (signal.aborted) return;
      void this.#send(address, count, signal);
      if (pauseMs > 0) await this.#pause(pauseMs);
    }
  }

  async #send(address: VirtualAddress, count: number, signal: AbortSignal): Promise<void> {
    const { network, machine } = this.#ports;
    const table =
      machine && (await machine.announcesInBulk(address.family)) ? machine.neighbours : null;
    if (address.family === 4 && table === null && (await network.arping(address, count, signal))) {
      if (!signal.aborted) this.#report(address, null);
      return;
    }
    for (let sent = 0; sent < count && !signal.aborted; sent++) {
      if (sent > 0) await this.#pause(INTERVAL_MS);
      let error = await this.#solicit(address, table);
      if (error !== null && !signal.aborted) {
        // The first announcement can precede the address on the interface.
        await this.#pause(INTERVAL_MS);
        error = await this.#solicit(address, table);
      }
      if (!signal.aborted) this.#report(address, error);
    }
  }

  /** Makes the kernel resolve an unused neighbour. Resolves with an error and remedy, or null. */
  async #solicit(address: VirtualAddress, table: NeighbourTable | null): Promise<string | null> {
    const { network, random } = this.#ports;
    const { ip, family, device } = address;
    if (family === 4 && table !== null) {
      const error = await table.ask(address);
      return error === null
        ? null
        : `${error}; check the link, and net.ipv4.neigh.default.gc_thresh3`;
    }
    const to =
      family === 6
        ? advertisementTarget(ip, network.isRouter(device) ? 'router' : 'host')
        : unusedNeighbour(address, network.networksOf(device), random);
    if (to === null) return 'arping is missing or fails; install arping';
    const error = await (table?.solicit(address, to) ??
      network.sendDatagram(withZone(address), family === 6 ? `${to}%${device}` : to));
    return error === null
      ? null
      : `${error}; check the link, and that no firewall drops outgoing UDP to port 9`;
  }

  #report(address: VirtualAddress, error: string | null): void {
    if (error === null) this.#problems.delete(address);
    // The text of an error can differ with each attempt, and each change is logged.
    else if (!this.#problems.has(address)) {
      this.#problems.set(address, `cannot announce ${address.ip} on ${address.device}: ${error}`);
    }
    const [first = null] = this.#problems.values();
    this.#onProblem(first);
  }

  /** Waits. After `stop` it never resolves. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#ports.clock.setTimer(ms, () => {
        this.#timers.delete(timer);
        resolve();
      });
      this.#timers.add(timer);
    });
  }
}

/**
 * Returns an address on the network of an IPv4 address which the kernel does not know yet, most
 * likely: to find it, the kernel asks all machines, and they learn who asks. Null if no network of
 * the interface contains the virtual address. For IPv6, see neighbour-advertisement.ts.
 *
 * @param networks those of the interface, as in `10.0.0.5/24`
 * @param random returns a number from 0 to 1, without 1
 */
export function unusedNeighbour(
  { ip, prefixLength }: VirtualAddress,
  networks: readonly string[],
  random: () => number,
): string | null {
  const own = ipv4Number(ip);
  for (const network of [`${ip}/${prefixLength}`, ...networks]) {
    const [base = '', length = ''] = network.split('/');
    const size = 2 ** (32 - Number(length));
    // Neither the address of the network nor that for all machines.
    if (base.includes(':') || size < 4) continue;
    const first = Math.floor(ipv4Number(base) / size) * size;
    if (own < first || own >= first + size) continue;
    const host = first + 1 + Math.floor(random() * (size - 2));
    if (host !== own) return ipv4Text(host);
    return ipv4Text(host === first + 1 ? host + 1 : host - 1);
  }
  return null;
}
