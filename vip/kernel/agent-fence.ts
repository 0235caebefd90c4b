import type { Gate, OnOrder } from '../lease/ports.ts';
import { SharedFence } from '../lease/shared-fence.ts';
import { type FencedAddress, fenceKey } from './fence-commands.ts';
import { type FenceListener, type FencePorts, KernelFence } from './kernel-fence.ts';
import type { ProbedFence } from './kernel-health.ts';
import type { FoundFence } from './left-fences.ts';
import { SINGLE_ANNOUNCEMENTS } from './neighbour-table.ts';

/** The fence of one unit, as a part of the `AgentFence`. */
export interface UnitFence extends ProbedFence {
  /** See `KernelFence.setPlaced`. */
  setPlaced(state: 'placed' | 'removed'): void;
}

type Unit = { readonly addresses: readonly FencedAddress[]; readonly listener: FenceListener };

/** The one fence of an agent, which its units enter and leave. */
export class AgentFence {
  /** Name of its tables. */
  readonly name: string;
  readonly #kernel: KernelFence;
  readonly #shared: SharedFence;
  readonly #units = new Map<string, Unit>();
  #addressCount = 0;

  constructor(
    tables: { readonly name: string; readonly predecessors: readonly FoundFence[] },
    ports: FencePorts & { readonly random: () => number },
  ) {
    const listeners = (): FenceListener[] => [...this.#units.values()].map((it) => it.listener);
    this.name = tables.name;
    this.#kernel = new KernelFence(tables, ports, {
      onRepaired: () => {
        this.#shared.onRepaired();
        for (const listener of listeners()) listener.onRepaired();
      },
      onRefused: () => {
        for (const listener of listeners()) listener.onRefused();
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

  /** Stops fencing the addresses of a unit. They must not be on the interfaces any more. */
  remove(name: string, onDone: () => void): void {
    if (!this.#units.has(name)) {
      onDone();
      return;
    }
    this.#set(name, null);
    if (this.#units.size === 0) this.#kernel.remove(onDone);
    else this.#kernel.install(onDone);
  }

  findRivals(): Promise<ReadonlyMap<string, readonly string[]>> {
    return this.#kernel.findRivals();
  }

  /** Stops looking after the tables, which stay if a unit could not remove its addresses. */
  stop(): void {
    this.#kernel.stop();
  }

  #set(name: string, unit: Unit | null): void {
    this.#addressCount -= this.#units.get(name)?.addresses.length ?? 0;
    this.#addressCount += unit?.addresses.length ?? 0;
    if (unit === null) this.#units.delete(name);
    else this.#units.set(name, unit);
    this.#kernel.configure(() => [...this.#units.values()].flatMap((it) => it.addresses), {
      announcesIpv4: this.#addressCount > SINGLE_ANNOUNCEMENTS,
    });
  }
}
