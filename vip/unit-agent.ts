import type { MonotonicClock } from '../lib/clock.ts';
import type { VipConfig, VirtualAddress } from './config/model.ts';
import { AddressConflictProbe } from './kernel/address-conflict-probe.ts';
import type { UnitFence } from './kernel/agent-fence.ts';
import { Announcer } from './kernel/announcer.ts';
import { type AddressConflict, conflictText } from './kernel/conflict-policy.ts';
import { type FencedAddress, fenceKey } from './kernel/fence-commands.ts';
import { addressFence, KernelAddresses } from './kernel/kernel-addresses.ts';
import { type KernelFault, KernelHealth } from './kernel/kernel-health.ts';
import type { Network } from './kernel/network.ts';
import { RivalDamper } from './kernel/rival-damper.ts';
import type { KernelPorts, SharedKernel } from './kernel/shared-kernel.ts';
import { avoidedAsSource } from './kernel/source-selection.ts';
import { LeaseDriver, type LeasePorts } from './lease/lease-driver.ts';
import type { Health, LeaseProblem, LeaseState } from './lease/lease-events.ts';
import type { LeaseSettings } from './lease/lease-settings.ts';
import type { Ensemble, PeerEvents, Peers } from './lease/ports.ts';
import { type LeaseUnit, routerIdOf } from './lease-unit.ts';
import type { KernelRouting } from './routing/kernel-routing.ts';
import { RoutedAddresses } from './routing/routed-addresses.ts';

export type UnitPlan = {
  readonly unit: LeaseUnit;
  readonly settings: LeaseSettings;
  readonly config: VipConfig;
  readonly fenced: readonly FencedAddress[];
};

export type UnitPorts = KernelPorts & {
  readonly machine: SharedKernel;
  readonly ensemble: Ensemble;
  readonly shared: Pick<NonNullable<LeasePorts['shared']>, 'heartbeat' | 'terms'>;
  readonly routing: KernelRouting;
  readonly openPeers: (events: PeerEvents) => Peers;
};

export type UnitListener = {
  onState(state: LeaseState): void;
  /** Called with what keeps the unit from its work, and with null when that is solved. */
  onProblem(problem: string | null): void;
  /** Called with the cause while the kernel keeps the unit in FAULT, and with null afterwards. */
  onKernelFault(cause: KernelFault['cause'] | null): void;
  /**
   * Called after another machine may have undone what the programs of this one, the holder, did.
   */
  onConflict(): void;
  /** Called with a line for the log about something that does not keep the unit from its work. */
  onNotice(text: string): void;
};

const LEASE_PROBLEMS: Readonly<Record<LeaseProblem, string>> = {
  password:
    'another auth_pass protects the addresses in the ensemble; use the same on all machines, or, ' +
    'after a restart of all with a new one, okapi vip password OLD',
  'not a member': 'the holder does not list this machine; add it to unicast_peer there',
};

const STOP_KEEPALIVED = 'stop keepalived there';
/** Real servers for direct routing have the address on `lo`, and by default answer ARP for it. */
const SILENCE_SERVER =
  'if it is a real server, set net.ipv4.conf.all.arp_ignore=1 and arp_announce=2 there';

/** Joins the lease of a unit with the kernel of this machine. */
export class UnitAgent {
  readonly #driver: LeaseDriver;
  readonly #name: string;
  readonly #machine: SharedKernel;
  /** Null with `@okapi fence none`. */
  readonly #fence: UnitFence | null;
  readonly #virtual: readonly VirtualAddress[];
  readonly #addresses: KernelAddresses;
  readonly #routed: RoutedAddresses;
  readonly #kernel: KernelHealth;
  readonly #announcer: Announcer;
  readonly #conflictProbe: AddressConflictProbe;
  readonly #listener: UnitListener;
  readonly #clock: MonotonicClock;
  readonly #network: Network;
  /** Ends the checks of a holder; null while this machine has no lease. */
  #endChecks: (() => void) | null = null;
  /** What to do about a machine that answers without a lease. */
  readonly #remedy: string;
  readonly #rivalDamper = new RivalDamper();
  readonly #ipv4Devices: ReadonlySet<string>;
  /** Sources of the notices so far. Each is logged once. */
  readonly #noticed = new Set<string>();
  #isFaulty = false;
  /** Problems that persist, by their source. */
  readonly #problems = new Map<string, string>();

  constructor(
    { unit, settings, config, fenced }: UnitPlan,
    ports: UnitPorts,
    listener: UnitListener,
  ) {
    const { clock, random, ensemble, ip, network, machine } = ports;
    const addresses = unit.instances.flatMap((instance) => instance.addresses);
    this.#name = unit.name;
    this.#machine = machine;
    this.#virtual = addresses;
    this.#listener = listener;
    this.#clock = clock;
    this.#network = network;
    this.#announcer = new Announcer(
      announcedAddresses(unit, config),
      { clock, network, random, machine },
      (problem) => this.#setProblem('announcement', problem),
    );
    this.#ipv4Devices = new Set(addresses.filter((it) => it.family === 4).map((it) => it.device));
    this.#addresses = new KernelAddresses(
      addresses,
      { ip, list: machine.addresses },
      {
        onAdded: () => {
          this.#promoteSecondaries();
          this.#announcer.start();
        },
        onPlacement: (state) => this.#fence?.setPlaced(state),
      },
      (address) => avoidedAsSource(address, machine.ownNetworksOf(address.device)),
    );
    this.#routed = new RoutedAddresses(
      { owner: unit.name, entries: unit.instances.flatMap(({ routing }) => routing) },
      { addresses: this.#addresses, routing: ports.routing },
      (problem) => this.#setProblem('routing', problem),
    );
    this.#fence =
      config.okapi.fence === 'none'
        ? null
        : machine.fence.add(unit.name, fenced, {
            onRepaired: () => {
              this.#driver.onFenceRepaired();
              listener.onNotice('another program has changed the fence: it is installed again');
            },
            onRefused: () => this.#kernel.probe(),
          });
    if (this.#fence === null) machine.fence.exempt(unit.name, fenced);
    this.#kernel = new KernelHealth(
      { clock, fence: this.#fence ?? addressFence(this.#addresses), addresses: this.#routed },
      {
        onHealth: (health) => this.#driver.setHealth(health),
        onFault: (fault) => {
          listener.onKernelFault(fault?.cause ?? null);
          this.#setProblem('kernel', fault?.problem ?? null);
        },
        onProbation: (text) => this.#setProblem('probation', text),
      },
    );
    const isRouted = config.virtualServers.some(({ ip, realServers }) => {
      const hasAddress = addresses.some((address) => address.ip === ip);
      return hasAddress && realServers.some(({ forwarding }) => forwarding === 'DR');
    });
    this.#remedy = isRouted ? `${SILENCE_SERVER}; elsewhere, ${STOP_KEEPALIVED}` : STOP_KEEPALIVED;
    const { paths } = settings;
    this.#conflictProbe = new AddressConflictProbe(
      { instances: unit.instances, paths, waitMs: config.okapi.conflictWaitMs },
      ports,
      (conflict) => this.#onAddressConflict(conflict),
    );
    const peers = ports.openPeers({
      onAsked: (peer, request) => this.#driver.onAsked(peer, request),
      onGranted: (peer, round) => this.#driver.onGranted(peer, round),
    });
    this.#driver = new LeaseDriver(
      { settings, nonce: Math.floor(random() * 2 ** 32) },
      {
        clock,
        ensemble: this.#conflictProbe.listenTo(ensemble),
        fence: this.#kernel.fence,
        addresses: this.#kernel.addresses,
        peers,
        shared: { ...ports.shared, addresses: fenced.map(fenceKey), random },
      },
      {
        onState: (state) => this.#onState(state),
        onProblem: (problem) =>
          this.#setProblem('lease', problem === null ? null : leaseProblemText(problem, unit)),
        onRepeat: () => listener.onConflict(),
      },
    );
    // Until it is known who answers.
    this.#driver.setOccupied(addresses.length > 0);
  }

  /** Whether a machine without a lease answers for an address. */
  get hasConflict(): boolean {
    return this.#problems.has('conflict');
  }

  /** The cause of a FAULT of the kernel, or else the newest problem that persists, or null. */
  get problem(): string | null {
    return this.#problems.get('kernel') ?? [...this.#problems.values()].at(-1) ?? null;
  }

  /** The calls of the lease that do not concern the kernel. */
  get lease(): Pick<LeaseDriver, 'start' | 'renew' | 'leave' | 'setToldLate' | 'allowHeartbeat'> {
    return this.#driver;
  }

  /** Reports the results of the checks. Nothing is taken before the first call. */
  setHealth(health: Health): void {
    // While a link was down, the probe has seen no conflict.
    const hasRecovered = this.#isFaulty && !health.isFaulty;
    if (hasRecovered && this.#conflictProbe.distrust()) this.#driver.setOccupied(true);
    this.#isFaulty = health.isFaulty;
    this.#kernel.setChecks(health);
  }

  /** Stops without handing over: another agent continues the lease with other settings. */
  abandon(): void {
    this.#driver.abandon();
    this.#retire();
    this.#stopWatching();
    // The next agent finds out for itself.
    this.#listener.onKernelFault(null);
    for (const source of ['probation', 'kernel']) this.#setProblem(source, null);
  }

  /** Ends, and removes the addresses that another agent will not continue. */
  keepOnly(addresses: readonly VirtualAddress[], onDone: () => void): void {
    this.abandon();
    if (this.#addresses.areAmong(addresses)) onDone();
    else this.#addresses.remove(onDone, addresses);
  }

  /** Removes all traces from the kernel, after the state `stopped`. */
  cleanUp(onDone: () => void): void {
    const onRemoved = (): void => this.#machine.fence.remove(this.#name, onDone);
    this.#routed.removeEntries(() => this.#addresses.remove(onRemoved));
  }

  #onState(state: LeaseState): void {
    if (state.state !== 'master') this.#retire();
    else {
      this.#promoteSecondaries();
      if (!this.#announcer.isRunning) this.#announcer.start();
      this.#startChecks();
    }
    if (state.state === 'stopped') this.#stopWatching();
    this.#listener.onState(state);
  }

  #stopWatching(): void {
    this.#conflictProbe.stop();
    this.#kernel.stop();
  }

  #onAddressConflict(conflict: AddressConflict | null): void {
    const isIgnored = conflict?.kind === 'ignored';
    const text = conflict === null ? null : conflictText(conflict, this.#remedy);
    if (isIgnored) this.#notice('conflict', text);
    this.#setProblem('conflict', isIgnored ? null : text);
    this.#driver.setOccupied(conflict !== null && !isIgnored);
  }

  /**
   * By default, Linux removes all addresses of a subnet together with the first one. deviates:
   * keepalived prevents that only with `promote_secondaries`. The setting stays after the end,
   * because the address of a killed agent expires later.
   */
  #promoteSecondaries(): void {
    for (const device of this.#ipv4Devices) {
      const error = this.#network.promoteSecondaries(device);
      if (error === null) continue;
      this.#notice(
        `promote_secondaries ${device}`,
        `cannot keep other addresses of a subnet when one leaves ${device}: ${error}; ` +
          'set net.ipv4.conf.all.promote_secondaries=1',
      );
    }
  }

  #notice(source: string, text: string | null): void {
    if (text === null || this.#noticed.has(source)) return;
    this.#noticed.add(source);
    this.#listener.onNotice(text);
  }

  /** Ends what only a holder does. */
  #retire(): void {
    this.#announcer.stop();
    this.#endChecks?.();
    this.#endChecks = null;
    this.#setProblem('rival', null);
  }

  #startChecks(): void {
    if (this.#fence === null) return;
    this.#endChecks ??= this.#machine.addHolder({
      addresses: this.#virtual,
      onClaim: (claimant) => this.#onClaim(claimant),
      onMissing: () => this.#driver.keepAddresses(),
    });
  }

  /** Announces the addresses again whenever another machine claims one of them. */
  #onClaim(claimant: string | null): void {
    if (claimant === null && !this.#problems.has('rival')) return;
    if (claimant !== null) this.#announcer.start();
    const rival = this.#rivalDamper.report(this.#clock.monotonicMs(), claimant);
    const problem = `${rival} claims an address that this machine holds; ${this.#remedy}`;
    if (rival === null) this.#listener.onConflict();
    this.#setProblem('rival', rival === null ? null : problem);
  }

  #setProblem(source: string, problem: string | null): void {
    if ((this.#problems.get(source) ?? null) === problem) return;
    if (problem === null) this.#problems.delete(source);
    else this.#problems.set(source, problem);
    if (source === 'kernel' || !this.#problems.has('kernel')) {
      this.#listener.onProblem(this.problem);
    }
  }
}

function announcedAddresses({ instances }: LeaseUnit, { global }: VipConfig) {
  const pauseOf = ({ family }: VirtualAddress): number =>
    family === 4 ? global.garpIntervalMs : global.gnaIntervalMs;
  return instances.flatMap(({ addresses, announcements }) =>
    addresses.map((address) => ({ address, announcements, pauseMs: pauseOf(address) })),
  );
}

function leaseProblemText(problem: LeaseProblem, unit: LeaseUnit): string {
  const text = LEASE_PROBLEMS[problem];
  if (problem !== 'password' || routerIdOf(unit) === null) return text;
  return `${text}; if an unrelated pair has this name, wait until it has an upgraded MASTER, or give this pair its own @okapi site`;
}
