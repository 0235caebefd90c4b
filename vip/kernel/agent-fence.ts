import type { Timer } from '../../lib/clock.ts';
import type { Gate, OnOrder } from '../lease/ports.ts';
import { SharedFence } from '../lease/shared-fence.ts';
import type { CommandShell } from './command-shell.ts';
import { addressOfKey, type FencedAddress, fenceKey } from './fence-commands.ts';
import { type FenceListener, type FencePorts, KernelFence } from './kernel-fence.ts';
import type { ProbedFence } from './kernel-health.ts';
import { type FoundFence, removeLeasedAddresses } from './left-fences.ts';
import { SINGLE_ANNOUNCEMENTS } from './neighbour-table.ts';

/** The fence of one unit, as a part of the `AgentFence`. */
export interface UnitFence extends ProbedFence {
  /** See `KernelFence.setPlaced`. */
  setPlaced(state: 'placed' | 'removed'): void;
}

type Unit = { readonly addresses: readonly FencedAddress[]; readonly listener: FenceListener };

type Ports = FencePorts & { readonly random: () => number; readonly ip: CommandShell };

const SWEEP_RETRY_MS = 1000;

/**
 * The one fence of an agent, which its units enter and leave. An address leaves it only after `ip`
 * has confirmed that no interface has it with a limited lifetime: without the fence, it would answer.
 */
export class AgentFence {
  /** Name of its tables. */
  readonly name: string;
  readonly #kernel: KernelFence;
  readonly #shared: SharedFence;
  readonly #units = new Map<string, Unit>();
  readonly #ports: Ports;
  #addressCount = 0;
  /** By `fenceKey`, how often the units have an address. */
  readonly #useCounts = new Map<string, number>();
  /** By `fenceKey`, the addresses of no unit that an interface may still have. */
  readonly #left = new Map<string, FencedAddress>();
  #lastSweep: Promise<void> = Promise.resolve();
  #nextSweep: Promise<void> | null = null;
  #sweepTimer: Timer | null = null;
  #isStopped = false;

  constructor(
    tables: { readonly name: string; readonly predecessors: readonly FoundFence[] },
    ports: Ports,
  ) {
    const listeners = (): FenceListener[] => [...this.#units.values()].map((it) => it.listener);
    this.name = tables.name;
    this.#ports = ports;
    this.#kernel = new KernelFence(tables, ports, {
      onRepaired: () => {
        this.#shared.onRepaired();
        for (const listener of listeners()) listener.onRepaired();
      },
      onRefused: () => {
        for (const listener of listeners()) listener.onRefused();
      },
      onInherited: (keys) => {
        const left = keys.filter((key) => !this.#useCounts.has(key));
        for (const key of left) this.#left.set(key, addressOfKey(key));
        this.#kernel.setPlaced(left, 'placed');
        // An installation before the end of the take-over would close the inherited addresses.
        if (left.length > 0) this.#shared.fenceOf([]).prepare(() => void this.#sweep());
      },
    });
    const firstPermit = Math.floor(ports.random() * 2 ** 32);
    this.#shared = new SharedFence({ filter: this.#kernel, clock: ports.clock }, firstPermit);
  }

  get announcesIpv4(): boolean {
    return this.#kernel.announcesIpv4;
  }

  /** Returns a new gate. It works once a unit that is added afterwards is prepared. */
  addGate(): Gate {
    return this.#shared.gateOf(this.#kernel.addGate());
  }

  /** Adds a unit, or replaces the one of this name. */
  add(name: string, addresses: readonly FencedAddress[], listener: FenceListener): UnitFence {
    const kernel = this.#kernel;
    this.#set(name, { addresses, listener });
    const keys = [...new Set(addresses.map(fenceKey))];
    const hasIpv6 = addresses.some(({ family }) => family === 6);
    const probe = (onResult: OnOrder): void => this.#shared.probe(onResult);
    return {
      ...this.#shared.fenceOf(keys),
      get failure() {
        return kernel.failure;
      },
      probe: (onDone) => {
        const onWorking = (): void => onDone(hasIpv6 ? kernel.announcementRefusal : null);
        // A failed transaction installs the tables again, so only the second failure is a fault.
        probe((isDone) => {
          if (isDone) onWorking();
          else probe((isDone) => (isDone ? onWorking() : onDone(kernel.failure)));
        });
      },
      setPlaced: (state) => kernel.setPlaced(keys, state),
    };
  }

  /** Stops fencing the addresses of a unit, once they are not on the interfaces any more. */
  remove(name: string, onDone: () => void): void {
    if (!this.#units.has(name)) {
      onDone();
      return;
    }
    this.#set(name, null);
    void this.#sweep().then(onDone);
  }

  /** Stops fencing the addresses with which a unit goes on under `@okapi fence none`. */
  exempt(name: string, addresses: readonly FencedAddress[]): void {
    this.remove(name, () => {});
    for (const address of addresses) this.#left.delete(fenceKey(address));
  }

  findRivals(): Promise<ReadonlyMap<string, readonly string[]>> {
    return this.#kernel.findRivals();
  }

  /** Stops looking after the tables, which stay if an address could not be removed. */
  stop(): void {
    this.#isStopped = true;
    this.#sweepTimer?.cancel();
    this.#kernel.stop();
  }

  #set(name: string, unit: Unit | null): void {
    const before = this.#units.get(name)?.addresses ?? [];
    const after = unit?.addresses ?? [];
    this.#addressCount += after.length - before.length;
    if (unit === null) this.#units.delete(name);
    else this.#units.set(name, unit);
    for (const key of after.map(fenceKey)) {
      this.#useCounts.set(key, (this.#useCounts.get(key) ?? 0) + 1);
      this.#left.delete(key);
    }
    for (const address of before) {
      const key = fenceKey(address);
      const count = this.#useCounts.get(key)! - 1;
      if (count > 0) this.#useCounts.set(key, count);
      else {
        this.#useCounts.delete(key);
        this.#left.set(key, { ...address });
        void this.#sweep();
      }
    }
    this.#kernel.configure(
      () => [...[...this.#units.values()].flatMap((it) => it.addresses), ...this.#left.values()],
      { announcesIpv4: this.#addressCount > SINGLE_ANNOUNCEMENTS },
    );
  }

  /** Removes the left addresses, and then their fence. All who ask during a sweep share the next. */
  #sweep(): Promise<void> {
    this.#nextSweep ??= this.#lastSweep.then(async () => {
      this.#nextSweep = null;
      this.#sweepTimer?.cancel();
      const left = new Map(this.#left);
      // A unit may take an address, and leave it again, in the meantime.
      const isLeft = (key: string): boolean =>
        left.has(key) && left.get(key) === this.#left.get(key);
      const { ip, clock } = this.#ports;
      const isGone =
        left.size === 0 || (await removeLeasedAddresses((it) => isLeft(fenceKey(it)), ip)) !== null;
      if (this.#isStopped) return;
      if (!isGone) {
        this.#sweepTimer = clock.setTimer(SWEEP_RETRY_MS, () => void this.#sweep());
        return;
      }
      for (const key of left.keys()) if (isLeft(key)) this.#left.delete(key);
      await new Promise<void>((resolve) => {
        if (this.#units.size + this.#left.size === 0) this.#kernel.remove(resolve);
        else this.#kernel.install(resolve);
      });
    });
    this.#lastSweep = this.#nextSweep;
    return this.#nextSweep;
  }
}
