import type { Timer } from '../../lib/clock.ts';
import type { VipConfig, VirtualServer } from '../config/model.ts';
import { ownServices } from '../config/own-services.ts';
import type { KernelTable } from './kernel-table.ts';
import { type Service, serverName } from './service.ts';
import { type MonitorPorts, ServiceMonitor } from './service-monitor.ts';
import type { ServiceReport } from './service-report.ts';

export type BalancerPorts = MonitorPorts & {
  /** Finds out what the kernel can do. Called once, when there is a virtual server. */
  readonly openTable: () => Promise<KernelTable>;
  readonly localAddresses: () => readonly string[];
};

/**
 * Time that the checks have for their first results before the kernel's table is written. Meanwhile
 * the table of an agent that was killed goes on.
 */
const FIRST_RESULTS_MS = 1000;

/** Limits of the interval between inspections of the kernel's table, which follows `delay_loop`. */
const ROUND = { minMs: 1000, maxMs: 5000 };

/** Largest share of the time that inspections may take, for tables with hundreds of servers. */
const MAX_SHARE = 0.02;

const FENCED_SERVER =
  'this machine is a real server, but drops packets to a virtual address while another machine ' +
  'holds it; write the address and the port instead of fwmark';

/** Divides the connections of virtual servers among their real servers, through the kernel. */
export class Balancer {
  readonly #ports: BalancerPorts;
  readonly #onChange: () => void;
  readonly #monitors = new Map<string, ServiceMonitor>();
  #config: Pick<VipConfig, 'instances' | 'virtualServers'> = { instances: [], virtualServers: [] };
  /** Virtual addresses that this machine holds. */
  #held: ReadonlySet<string> = new Set();
  #table: KernelTable | null = null;
  /** What the kernel does otherwise than the configuration says. */
  #differences: readonly string[] = [];
  #problem: string | null = null;
  /** Ends the time for the first results; null when it has ended. */
  #patience: Timer | null = null;
  #round: Timer | null = null;
  /** Changes of the table that are being made; null if there are none. */
  #work: Promise<void> | null = null;
  #isStale = false;
  #isStopped = false;

  /** @param onChange called when `reports` or `problems` may return something else */
  constructor(ports: BalancerPorts, onChange: () => void) {
    this.#ports = ports;
    this.#onChange = onChange;
  }

  /** Serves these virtual servers from now on. What has not changed is left alone. */
  apply(config: VipConfig): void {
    const isFirst = this.#monitors.size === 0;
    const before = new Map(this.#monitors);
    this.#config = config;
    this.#monitors.clear();
    for (const server of this.#config.virtualServers) {
      const key = keyOf(server);
      const monitor =
        before.get(key) ??
        new ServiceMonitor(this.#ports, {
          onResult: () => this.#update(),
          onProblems: this.#onChange,
        });
      before.delete(key);
      this.#monitors.set(key, monitor);
      monitor.apply(server, config);
    }
    for (const monitor of before.values()) monitor.stop('removal', () => {});
    if (isFirst && this.#monitors.size > 0) {
      this.#patience = this.#ports.clock.setTimer(FIRST_RESULTS_MS, () => this.#begin());
    }
    if (this.#table !== null) this.#compareWithConfig(this.#table);
    this.#update();
  }

  /** Says which virtual addresses this machine holds from now on. */
  setHeld(ips: ReadonlySet<string>): void {
    this.#held = ips;
    this.#sync();
  }

  /** What people want to know about each virtual server. */
  get reports(): readonly ServiceReport[] {
    return [...this.#monitors.values()].map(({ report }) => report);
  }

  /** Description of the problems of the kernel's table and the notify scripts. */
  get problems(): readonly string[] {
    const scripts = [...this.#monitors.values()].flatMap(({ problems }) => problems);
    return [...(this.#problem === null ? [] : [this.#problem]), ...this.#differences, ...scripts];
  }

  /** Ends the checks, and removes the virtual servers from the kernel, as keepalived does. */
  stop(onStopped: () => void): void {
    this.#isStopped = true;
    this.#patience?.cancel();
    this.#round?.cancel();
    const ends = [...this.#monitors.values()].map(
      (monitor) => new Promise<void>((resolve) => monitor.stop('shutdown', resolve)),
    );
    const cleared = Promise.resolve(this.#work).then(() => this.#table?.clear());
    void Promise.all([cleared, ...ends]).then(onStopped);
  }

  #begin(): void {
    this.#patience?.cancel();
    this.#patience = null;
    this.#update();
  }

  #update(): void {
    const monitors = [...this.#monitors.values()];
    if (this.#patience !== null) {
      if (monitors.every(({ isKnown }) => isKnown)) this.#begin();
      return;
    }
    for (const monitor of monitors) monitor.update();
    this.#onChange();
    this.#sync();
  }

  /** Writes the services to the kernel, and schedules the next inspection of its table. */
  #sync(): void {
    this.#isStale = true;
    const isIdle = this.#config.virtualServers.length === 0 && this.#table === null;
    if (this.#isStopped || isIdle || this.#patience !== null) return;
    this.#work ??= this.#syncAll();
  }

  async #syncAll(): Promise<void> {
    this.#round?.cancel();
    if (this.#table === null) {
      this.#table = await this.#ports.openTable();
      this.#compareWithConfig(this.#table);
    }
    const { clock } = this.#ports;
    let takenMs = 0;
    while (this.#isStale && !this.#isStopped) {
      const startMs = clock.monotonicMs();
      this.#isStale = false;
      const { problem, isRepaired } = await this.#table.sync(this.#services);
      if (isRepaired) this.#ports.log('virtual servers: repaired what another program had changed');
      this.#setProblem(problem);
      takenMs = clock.monotonicMs() - startMs;
    }
    this.#work = null;
    if (this.#isStopped || this.#config.virtualServers.length === 0) return;
    const delayMs = Math.max(this.#roundMs, takenMs / MAX_SHARE);
    this.#round = clock.setTimer(delayMs, () => this.#sync());
  }

  /**
   * The virtual servers for the kernel. While another machine holds the address and this one is a
   * real server behind it, packets must not be divided again.
   */
  get #services(): readonly Service[] {
    const own = ownServices(this.#config, this.#ports.localAddresses());
    const leased = this.#config.instances.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
    const isReceiver = (server: VirtualServer): boolean =>
      own.includes(server) && leased.includes(server.ip) && !this.#held.has(server.ip);
    const receivers = new Set(this.#config.virtualServers.filter(isReceiver).map(keyOf));
    return [...this.#monitors].flatMap(([key, { service }]) => (receivers.has(key) ? [] : service));
  }

  /**
   * Interval of the most frequent check, within limits: a firewall that starts deletes all rules.
   */
  get #roundMs(): number {
    const checks = this.#config.virtualServers.flatMap(({ realServers }) =>
      realServers.flatMap((it) => it.checks),
    );
    const shortest = Math.min(ROUND.maxMs, ...checks.map(({ intervalMs }) => intervalMs));
    return Math.max(ROUND.minMs, shortest);
  }

  #compareWithConfig(table: KernelTable): void {
    const before = this.#differences;
    // The fence opens the ports of such a server on a backup, but a mark names no port.
    const fenced = ownServices(this.#config, this.#ports.localAddresses())
      .filter(({ fwmark }) => fwmark !== undefined && this.#config.instances.length > 0)
      .map((it) => `${serverName(it, it)}: ${FENCED_SERVER}`);
    this.#differences = [...table.differences(this.#config.virtualServers), ...fenced];
    for (const line of this.#differences) if (!before.includes(line)) this.#ports.log(line);
    this.#onChange();
  }

  #setProblem(problem: string | null): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    this.#ports.log(`virtual servers: ${problem ?? 'the problem is solved'}`);
    this.#onChange();
  }
}

function keyOf(server: VirtualServer): string {
  return serverName(server, server);
}
