import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import type { StaticSettings, VirtualAddress } from '../config/model.ts';
import { addressCommands, ipError, isAssigned } from '../kernel/address-commands.ts';
import { type CommandShell, runLine } from '../kernel/command-shell.ts';
import { avoidedAsSource } from '../kernel/source-selection.ts';
import type { KernelRouting } from './kernel-routing.ts';

/** Owner of the static routes and rules; no instance has an empty name. */
export const STATIC_OWNER = '';

const REPAIR_INTERVAL_MS = 2000;
/** The lifetime that the kernel takes for `forever`. */
const FOREVER_SECONDS = 2 ** 32 - 1;

type StaticPorts = {
  readonly clock: MonotonicClock;
  readonly ip: CommandShell;
  readonly routing: KernelRouting;
  readonly log: (line: string) => void;
};

/** Keeps `static_ipaddress`, `static_routes` and `static_rules` set while the agent runs. */
export class StaticNetwork {
  readonly #ports: StaticPorts;
  #settings: StaticSettings = { addresses: [], routing: [] };
  /** Commands that delete the addresses which this process has added, and only these. */
  readonly #removals = new Set<string>();
  #problem: string | null = null;
  #timer: Timer | null = null;
  #work: Promise<void> = Promise.resolve();

  constructor(ports: StaticPorts) {
    this.#ports = ports;
  }

  /** Sets these from now on, and removes the earlier ones. */
  apply(settings: StaticSettings): void {
    if (isEmpty(settings) && isEmpty(this.#settings)) return;
    this.#settings = settings;
    this.#work = this.#work.then(() => this.#sync());
  }

  /** Removes all, as keepalived does at its end. */
  stop(onStopped: () => void): void {
    this.apply({ addresses: [], routing: [] });
    void this.#work.then(onStopped);
  }

  async #sync(): Promise<void> {
    const { clock, routing, log } = this.#ports;
    const settings = this.#settings;
    this.#timer?.cancel();
    const wanted = settings.addresses.map((it) => addressCommands(it).remove);
    for (const removal of this.#removals) {
      if (wanted.includes(removal)) continue;
      this.#removals.delete(removal);
      await runLine(this.#ports.ip, removal);
    }
    const problems: (string | null)[] = [];
    for (const address of settings.addresses) problems.push(await this.#add(address));
    problems.push(await routing.keep(STATIC_OWNER, settings.routing));
    const problem = problems.find((it) => it !== null) ?? null;
    if (problem !== this.#problem) log(`static network: ${problem ?? 'the problem is solved'}`);
    this.#problem = problem;
    if (isEmpty(settings)) return;
    this.#timer = clock.setTimer(REPAIR_INTERVAL_MS, () => this.apply(this.#settings));
  }

  async #add(address: VirtualAddress): Promise<string | null> {
    const preferredLifetime = avoidedAsSource(address, []).preferredLifetime ?? 'forever';
    const commands = addressCommands({ ...address, preferredLifetime });
    const reply = await runLine(this.#ports.ip, commands.add(FOREVER_SECONDS));
    const error = reply === null ? 'ip has ended' : ipError(reply);
    if (error === null) this.#removals.add(commands.remove);
    if (error === null || isAssigned(error)) return null;
    return `cannot add ${address.ip}: ${error}; correct the line or the network`;
  }
}

function isEmpty({ addresses, routing }: StaticSettings): boolean {
  return addresses.length === 0 && routing.length === 0;
}
