import type { MonotonicClock } from '../lib/clock.ts';
import type { VipConfig } from './config/model.ts';
import { Heartbeat } from './lease/heartbeat.ts';
import { heartbeatPath } from './lease/lease-paths.ts';
import { sharesHeartbeat } from './lease/lease-timing.ts';
import type { Gate, ListedEnsemble } from './lease/ports.ts';
import { TermWatch } from './lease/term-watch.ts';
import { type LeaseUnit, leaseMsOf } from './lease-unit.ts';
import { EarlierAgents } from './report/earlier-agents.ts';

export type GroupPorts = {
  readonly clock: MonotonicClock;
  readonly openEnsemble: (config: VipConfig, password: string | null) => ListedEnsemble;
  readonly addGate: () => Gate;
  /** Called when `hasEarlierAgent` may have changed. */
  readonly onEarlierAgents: () => void;
};

/** What the units with one ensemble, site and password share. */
type Access = {
  readonly ensemble: ListedEnsemble;
  readonly terms: TermWatch;
  readonly earlier: EarlierAgents;
  /** By lease time. */
  readonly heartbeats: Map<number, Heartbeat>;
};

/** Groups the units of an agent by password and lease time, and runs a heartbeat for each group. */
export class LeaseGroups {
  readonly #self: { readonly name: string; readonly owner: string };
  readonly #ports: GroupPorts;
  readonly #accesses = new Map<string, Access>();
  #heartbeatCount = 0;

  /** @param self `owner` differs for each run of an agent, see `HeartbeatNode.owner` */
  constructor(self: { readonly name: string; readonly owner: string }, ports: GroupPorts) {
    this.#self = self;
    this.#ports = ports;
  }

  /** Runs the heartbeats that a configuration needs, and no others. */
  apply(config: VipConfig, units: readonly LeaseUnit[]): void {
    const sizes = new Map<Heartbeat, { units: number; nodes: number }>();
    // Without a fence, each renewal must extend the lifetimes, which are the only protection.
    for (const unit of config.okapi.fence === 'none' ? [] : units) {
      const { heartbeat } = this.sharedBy(unit, config);
      const size = sizes.get(heartbeat) ?? { units: 0, nodes: 0 };
      sizes.set(heartbeat, { units: size.units + 1, nodes: size.nodes + unit.nodes.length });
    }
    for (const { heartbeats, earlier } of this.#accesses.values()) {
      let isBeating = false;
      for (const heartbeat of heartbeats.values()) {
        const { units = 0, nodes = 0 } = sizes.get(heartbeat) ?? {};
        const count = sharesHeartbeat(units, nodes) ? nodes : 0;
        heartbeat.setNodeCount(count);
        isBeating ||= count > 0;
      }
      if (isBeating) earlier.start();
      else earlier.stop();
    }
  }

  sharedBy(unit: LeaseUnit, config: VipConfig): { heartbeat: Heartbeat; terms: TermWatch } {
    const { ensemble, terms, heartbeats } = this.#accessOf(unit, config);
    const { clock, addGate } = this.#ports;
    const { name, owner } = this.#self;
    const leaseMs = leaseMsOf(unit);
    const known = heartbeats.get(leaseMs);
    if (known !== undefined) return { heartbeat: known, terms };
    const isOpen = unit.instances[0]!.password === null;
    const path = heartbeatPath(config.okapi.site, {
      machine: name,
      unit: unit.name,
      leaseMs,
      isOpen,
    });
    const heartbeat = new Heartbeat(
      { path, owner: `${owner} ${++this.#heartbeatCount}`, leaseMs },
      { clock, ensemble, gate: addGate() },
    );
    heartbeats.set(leaseMs, heartbeat);
    return { heartbeat, terms };
  }

  /** Returns whether an agent that watches no heartbeat could have to take a unit over. */
  hasEarlierAgent(unit: LeaseUnit, config: VipConfig): boolean {
    const { earlier } = this.#accessOf(unit, config);
    return unit.nodes.some((node) => earlier.runs(node));
  }

  stop(): void {
    for (const { heartbeats, earlier } of this.#accesses.values()) {
      for (const heartbeat of heartbeats.values()) heartbeat.setNodeCount(0);
      earlier.stop();
    }
  }

  #accessOf({ instances }: LeaseUnit, config: VipConfig): Access {
    const { password } = instances[0]!;
    const { site } = config.okapi;
    const key = JSON.stringify([config.okapi.ensemble, site, password]);
    const known = this.#accesses.get(key);
    if (known !== undefined) return known;
    const { clock, openEnsemble, onEarlierAgents } = this.#ports;
    const ports = { clock, ensemble: openEnsemble(config, password) };
    const access = {
      ensemble: ports.ensemble,
      terms: new TermWatch(ports),
      earlier: new EarlierAgents({ site, self: this.#self.name }, ports, onEarlierAgents),
      heartbeats: new Map(),
    };
    this.#accesses.set(key, access);
    return access;
  }
}
