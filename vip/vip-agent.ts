import { AgentServices, type ServicePorts, type VipFacts } from './agent-services.ts';
import { ipsOf, ownServices, settingsKey, type VipConfig } from './config/model.ts';
import { canAskPeers } from './config/okapi-settings.ts';
import { fenceTable } from './kernel/fence-commands.ts';
import { fencedAddressesOf } from './kernel/fenced-addresses.ts';
import type { FoundFence } from './kernel/left-fences.ts';
import { SharedKernel } from './kernel/shared-kernel.ts';
import { freeRecords } from './lease/free-records.ts';
import type { LeaseState } from './lease/lease-events.ts';
import { leasePath, requestPath } from './lease/lease-paths.ts';
import type { LeaseSettings } from './lease/lease-settings.ts';
import { NamedLease } from './lease/named-lease.ts';
import type { PeerEvents, Peers } from './lease/ports.ts';
import { LeaseGroups } from './lease-groups.ts';
import { type LeaseUnit, leaseMsOf, leaseUnitsOf, routerIdOf } from './lease-unit.ts';
import { reportPath } from './report/machine-report.ts';
import { StaticNetwork } from './routing/static-network.ts';
import type { UnitStart } from './start-report.ts';
import { UnitAgent, type UnitPlan, type UnitPorts } from './unit-agent.ts';

export type VipAgentPorts = Omit<UnitPorts, 'ensemble' | 'openPeers' | 'machine' | 'shared'> &
  ServicePorts & {
    readonly openPeers: (unit: LeaseUnit, settings: LeaseSettings, events: PeerEvents) => Peers;
    /** Admits machines with another password to nodes, instead of those with the old one. */
    readonly changePassword: (
      config: VipConfig,
      passwords: { readonly from: string | null; readonly to: string | null },
      nodes: readonly string[],
    ) => Promise<void>;
  };

type RunningUnit = {
  readonly unit: LeaseUnit;
  readonly config: VipConfig;
  /** Everything that its agent depends on, to compare it after a reload. */
  readonly key: string;
  /** Nodes of its addresses. */
  readonly paths: readonly string[];
  /** Null unless a router id separates its lease, see `routerIdOf`. */
  readonly named: NamedLease | null;
  readonly agent: UnitAgent;
  isHolder: boolean;
};

type NextUnit = UnitPlan & { readonly start: () => void };

/** keepalived's words for the states, for rules that match them in its log. */
const LOG_TEXTS: Readonly<Record<LeaseState['state'], string>> = {
  master: 'Entering MASTER STATE',
  backup: 'Entering BACKUP STATE',
  fault: 'Entering FAULT STATE',
  stopped: 'Stopped',
};

/** Holds the addresses of a configuration, as far as this machine has their leases. */
export class VipAgent {
  readonly #self: Pick<LeaseSettings, 'machine' | 'name'>;
  readonly #ports: VipAgentPorts;
  readonly #services: AgentServices;
  readonly #static: StaticNetwork;
  readonly #groups: LeaseGroups;
  readonly #predecessors: readonly FoundFence[];
  /** Null until a configuration has an instance. */
  #kernel: SharedKernel | null = null;
  readonly #running = new Map<string, RunningUnit>();
  /** Units that start when a predecessor with other addresses has stopped. */
  readonly #next = new Map<string, () => void>();
  #onStopped: (() => void) | null = null;
  /** Number of configurations so far. */
  #configCount = 0;
  /** Upper limit in ms of the startup delay. */
  #delayMs = 0;

  /** @param predecessors see `removeLeftFences` */
  constructor(
    self: Pick<LeaseSettings, 'machine' | 'name'>,
    ports: VipAgentPorts,
    predecessors: readonly FoundFence[] = [],
  ) {
    const run = Math.floor(ports.random() * 2 ** 48).toString(16);
    this.#predecessors = predecessors;
    this.#groups = new LeaseGroups(
      { name: self.name, owner: `${self.machine} ${run}` },
      {
        clock: ports.clock,
        openEnsemble: ports.openEnsemble,
        addGate: () => this.#kernel!.fence.addGate(),
        onEarlierAgents: () => this.#allowHeartbeats(),
      },
    );
    this.#self = self;
    this.#ports = ports;
    this.#static = new StaticNetwork(ports);
    this.#services = new AgentServices({ machine: self.name, run }, ports, (unit, health) =>
      this.#running.get(unit)?.agent.setHealth(health),
    );
  }

  /**
   * Starts a configuration, or changes to it. What has not changed is left alone.
   *
   * @param diagnostics mistakes in the configuration, as text
   */
  apply(config: VipConfig, diagnostics: readonly string[]): void {
    this.#configCount += 1;
    this.#delayMs = Math.max(config.global.startupDelayMs, config.global.delayAfterBootMs);
    this.#static.apply(config.static);
    this.#services.apply(config, diagnostics);
    const units = leaseUnitsOf(config);
    const own = ownServices(config, this.#ports.localAddresses());
    const table = fenceTableOf(units);
    if (table !== null) {
      const tables = { name: table, predecessors: this.#predecessors };
      this.#kernel ??= new SharedKernel(tables, this.#ports);
    }
    this.#kernel?.apply(config);
    this.#groups.apply(config, units);
    this.#next.clear();
    const names = new Set(units.map(({ name }) => name));
    for (const [name, { agent }] of this.#running) if (!names.has(name)) agent.lease.leave();
    const peerNames = peerNamesOf(units, config);
    for (const unit of units) {
      const settings = { ...unitSettings(unit, config, this.#self), ...peerNames.get(unit) };
      const ips = ipsOf(unit.instances);
      const served = own.filter(({ ip }) => ips.includes(ip));
      const { global, okapi } = config;
      const fenced = fencedAddressesOf(unit, config, served);
      const ports = fenced.map(({ served, accepted }) =>
        [served, accepted].map((all) => all?.map((it) => [it.protocol, it.port, it.fwmark])),
      );
      const key = settingsKey({ unit, settings, global, okapi, ports });
      const before = this.#running.get(unit.name);
      if (before?.key === key) continue;
      const plan = { unit, settings, config, fenced };
      const start = (): void => this.#start(plan, key);
      if (before === undefined) start();
      else if (before.paths.join() === settings.paths.join()) {
        this.#replace(before, { ...plan, start });
      } else if (before.isHolder && before.paths.some((path) => settings.paths.includes(path))) {
        void this.#changeAddresses(before, { ...plan, start });
      } else {
        this.#next.set(unit.name, start);
        before.agent.lease.leave();
      }
    }
    this.#allowHeartbeats();
  }

  /** Name of the tables of the fence; null before there is one. */
  get fenceTable(): string | null {
    return this.#kernel?.fence.name ?? null;
  }

  /** The units that run, also those that are stopping. */
  get units(): readonly LeaseUnit[] {
    return [...this.#running.values()].map(({ unit }) => unit);
  }

  get facts(): VipFacts {
    return this.#services.facts;
  }

  /** What decides for each unit whether it has started. */
  get starts(): readonly UnitStart[] {
    const units = new Map(this.facts.units.map((it) => [it.instances[0], it]));
    return [...this.#running.values()].map(({ unit, agent }) => {
      const facts = units.get(unit.instances[0]!.name);
      return {
        name: unit.name,
        nodes: this.#services.reporterOf(unit.name)?.report.addresses ?? unit.nodes,
        leaseMs: leaseMsOf(unit),
        delayMs: this.#delayMs,
        state: facts?.state ?? null,
        hasKernelFault: (facts?.kernelFault ?? null) !== null,
        hasFailedCheck: this.#services.healthOf(unit.name)?.isFaulty === true,
        hasConflict: agent.hasConflict,
        problem: agent.problem,
      };
    });
  }

  /** Reports what is wrong with the ensemble, or null when that is solved. */
  setEnsembleProblem(problem: string | null): void {
    this.#ports.log(problem ?? 'the ensemble has a spare server');
    this.#services.onEnsembleProblem(problem);
  }

  /** Hands everything over. Calls `onStopped` when nothing is left on this machine. */
  stop(onStopped: () => void): void {
    this.#next.clear();
    this.#onStopped = () => {
      this.#groups.stop();
      this.#kernel?.fence.stop();
      this.#services.stop(() => this.#static.stop(onStopped));
    };
    for (const { agent } of this.#running.values()) agent.lease.leave();
    if (this.#running.size === 0) this.#onStopped();
  }

  #allowHeartbeats(): void {
    for (const { unit, config, agent } of this.#running.values()) {
      agent.lease.allowHeartbeat(!this.#groups.hasEarlierAgent(unit, config));
    }
  }

  /**
   * Goes on with other settings. The holder takes its nodes along to another password, so that its
   * lease continues; the other machines are admitted again when they have that password, too.
   */
  #replace(before: RunningUnit, { unit, settings, config, start }: NextUnit): void {
    const count = this.#configCount;
    const kept = unit.instances.flatMap(({ addresses }) => addresses);
    const replace = (): void =>
      before.agent.keepOnly(kept, () => {
        // Another reload may have replaced it in the meantime.
        if (this.#running.get(unit.name) === before) start();
        if (this.#onStopped !== null) this.#running.get(unit.name)?.agent.lease.leave();
      });
    const from = before.unit.instances[0]!.password;
    const to = unit.instances[0]!.password;
    if (from === to) {
      replace();
      return;
    }
    const report = reportPath(config.okapi.site, { machine: this.#self.name, unit: unit.name });
    const leases = before.isHolder ? (before.named?.ownedPaths ?? settings.paths) : [];
    const nodes = [report, ...leases.flatMap((path) => [path, requestPath(path)])];
    void this.#ports.changePassword(config, { from, to }, nodes).then(() => {
      // A later configuration, or a stop, has taken care of it.
      if (count === this.#configCount && this.#onStopped === null) replace();
    });
  }

  /** Goes on with other addresses. Those that stay do not move. */
  async #changeAddresses(before: RunningUnit, next: NextUnit): Promise<void> {
    const { unit, settings, config } = next;
    const { clock, openEnsemble } = this.#ports;
    const count = this.#configCount;
    const added = settings.paths.filter((path) => !before.paths.includes(path));
    const ensemble = openEnsemble(config, unit.instances[0]!.password);
    await freeRecords(added, settings.leaseMs, { ensemble, clock });
    // A later configuration, or a stop, has taken care of it.
    if (count !== this.#configCount || this.#onStopped !== null) return;
    this.#replace(before, next);
  }

  #start({ unit, settings, config, fenced }: UnitPlan, key: string): void {
    const { openEnsemble, openPeers, log, ...ports } = this.#ports;
    const [first] = unit.instances;
    const ensemble = openEnsemble(config, first!.password);
    const { paths, leaseMs, machine } = settings;
    const routerId = routerIdOf(unit);
    const onPlace = (path: string): void => {
      const node = path.slice(path.lastIndexOf('/') + 1);
      if (path !== paths[0])
        log(`(${unit.name}) another virtual_router_id uses this name: the lease is ${node}`);
      this.#services.reporterOf(unit.name)?.setNode(node);
    };
    const named =
      routerId === null
        ? null
        : new NamedLease(
            { path: paths[0]!, routerId, leaseMs, machine, onWriteDue: () => agent.lease.renew() },
            ensemble,
            onPlace,
          );
    const agent: UnitAgent = new UnitAgent(
      { unit, settings, config, fenced },
      {
        ...ports,
        machine: this.#kernel!,
        shared: this.#groups.sharedBy(unit, config),
        ensemble: named ?? ensemble,
        openPeers: (events) => openPeers(unit, settings, events),
      },
      {
        onState: (state) => this.#onState(unit, agent, state),
        onProblem: (problem) => {
          log(`(${unit.name}) ${problem ?? 'the problem is solved'}`);
          this.#services.onProblem(unit.name, problem);
        },
        onKernelFault: (cause) => this.#services.onKernelFault(unit.name, cause),
        onNotice: (text) => log(`(${unit.name}) ${text}`),
        onConflict: () => {
          if (config.okapi.notify === 'once') return;
          log(`(${unit.name}) conflict with another machine; running the notify scripts again`);
          this.#services.noticesOf(unit.name)?.repeat();
        },
      },
    );
    this.#running.set(unit.name, { unit, config, key, paths, named, agent, isHolder: false });
    agent.lease.allowHeartbeat(!this.#groups.hasEarlierAgent(unit, config));
    agent.lease.start();
    const health = this.#services.healthOf(unit.name);
    if (health !== null) agent.setHealth(health);
  }

  #onState(unit: LeaseUnit, agent: UnitAgent, change: LeaseState): void {
    const { state, why, epoch } = change;
    for (const { name } of unit.instances) {
      this.#ports.log(`(${name}) ${LOG_TEXTS[state]}`);
      this.#ports.log(`(${name}) reason: ${why}; epoch ${epoch}`);
    }
    if (unit.group !== null && state !== 'stopped') {
      this.#ports.log(`VRRP_Group(${unit.name}) Syncing instances to ${state.toUpperCase()} state`);
    }
    const running = this.#running.get(unit.name);
    if (running?.agent === agent) running.isHolder = state === 'master';
    this.#services.onState(unit, change, { restarts: this.#next.has(unit.name) });
    if (change.isLate) {
      this.#services.noticesOf(unit.name)?.scripts.whenIdle(() => agent.lease.setToldLate());
    }
    if (state !== 'stopped') return;
    agent.cleanUp(() => {
      this.#running.delete(unit.name);
      const next = this.#next.get(unit.name);
      this.#next.delete(unit.name);
      next?.();
      if (this.#running.size === 0) this.#onStopped?.();
    });
  }
}

/** Returns the name of the tables of an agent that starts with these units; null without one. */
export function fenceTableOf([first]: readonly LeaseUnit[]): string | null {
  return first === undefined ? null : fenceTable(first.instances[0]!.name);
}

/**
 * Names the units that have one `unicast_src_ip` and router id, as on different VLANs. Otherwise a
 * grant for one of them could count for another.
 */
function peerNamesOf(
  units: readonly LeaseUnit[],
  { okapi }: VipConfig,
): ReadonlyMap<LeaseUnit, { readonly peerName: string }> {
  const asking = units.filter(
    (it) => okapi.onEnsembleLoss === 'ask_peers' && canAskPeers(it.instances[0]!),
  );
  const ids = asking.map(({ instances: [it] }) => `${it!.unicastSourceIp} ${it!.virtualRouterId}`);
  const shared = asking.filter((_, at) => ids.indexOf(ids[at]!) !== ids.lastIndexOf(ids[at]!));
  return new Map(shared.map((unit) => [unit, { peerName: `node ${unit.nodes.toSorted()[0]}` }]));
}

/** Returns the settings of a unit's lease for the machine `self`. */
function unitSettings(
  unit: LeaseUnit,
  { okapi }: VipConfig,
  self: Pick<LeaseSettings, 'machine' | 'name'>,
): LeaseSettings {
  const { instances } = unit;
  const [first] = instances;
  return {
    ...self,
    paths: unit.nodes.map((node) => leasePath(okapi.site, node)),
    leaseMs: leaseMsOf(unit),
    startsAsMaster: instances.some(({ startsAsMaster }) => startsAsMaster),
    nopreempt: instances.some(({ nopreempt }) => nopreempt),
    preemptDelayMs: Math.max(...instances.map(({ preemptDelayMs }) => preemptDelayMs)),
    onEnsembleLoss:
      okapi.onEnsembleLoss === 'ask_peers' && canAskPeers(first!) ? 'askPeers' : 'release',
    self: first!.unicastSourceIp ?? '',
    peers: first!.unicastPeers,
  };
}
