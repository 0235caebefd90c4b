import type { MonotonicClock, Timer } from '../../lib/clock.ts';
import { ipsOf, ownServices, type VipConfig, type VirtualServer } from '../config/model.ts';
import type { KernelTable } from './kernel-table.ts';
import { Pacer } from './pacer.ts';
import { type Service, type ServiceReport, serverName } from './service.ts';
import { type MonitorPorts, ServiceMonitor } from './service-monitor.ts';

export type BalancerPorts = Omit<MonitorPorts, 'clock'> & {
  readonly clock: MonotonicClock;
  /** Finds out what the kernel can do. Called once, when there is a virtual server. */
  readonly openTable: () => Promise<KernelTable>;
  readonly localAddresses: () => readonly string[];
};

/**
 * Time that the checks have for their first results before the kernel's table is written. Meanwhile
 * the table of an agent that was killed goes on.
 */
const FIRST_RESULTS_MS = 1000;

/** Shortest interval between two batches of changes. A change after a longer pause does not wait. */
export const BATCH_MS = 200;

/** Limits of the interval between inspections of the kernel's table, which follows `delay_loop`. */
const ROUND = { minMs: 1000, maxMs: 5000 };

/** Largest share of the time that inspections may take, for tables with many servers. */
const MAX_SHARE = 0.02;

const FENCED_SERVER =
  'this machine is a real server, but drops packets to a virtual address while another machine ' +
  'holds it; write the address and the port instead of fwmark';

/** Divides the connections of virtual servers among their real servers, through the kernel. */
export class Balancer {
  readonly #ports: BalancerPorts & MonitorPorts;
  readonly #onChange: () => void;
  readonly #monitors = new Map<string, ServiceMonitor>();
  /** Monitors with results that they have not notified yet. */
  readonly #changed = new Set<ServiceMonitor>();
  #config: Pick<VipConfig, 'instances' | 'virtualServers'> = { instances: [], virtualServers: [] };
  /** Virtual addresses that this machine holds. */
  #held: ReadonlySet<string> = new Set();
  #table: KernelTable | null = null;
  /** What the kernel does otherwise than the configuration says. */
  #differences: readonly string[] = [];
  #problem: string | null = null;
  /** Ends the time for the first results; null when it has ended. */
  #patience: Timer | null = null;
  #batch: Timer | null = null;
  #nextBatchMs = 0;
  #round: Timer | null = null;
  #roundMs = ROUND.maxMs;
  /** Duration of the last inspection. */
  #inspectionMs = 0;
  /** What `reports` and `problems` return, for each of many instances; null after a change. */
  #status: Pick<Balancer, 'reports' | 'problems'> | null = null;
  /** Changes of the table that are being made; null if there are none. */
  #work: Promise<void> | null = null;
  #isStale = false;
  #isStopped = false;

  /** @param onChange called when `reports` or `problems` may return something else */
  constructor(ports: BalancerPorts, onChange: () => void) {
    this.#ports = { ...ports, clock: new Pacer(ports.clock) };
    this.#onChange = onChange;
  }

  /** Serves these virtual servers from now on. What has not changed is left alone. */
  apply(config: VipConfig): void {
    const isFirst = this.#monitors.size === 0;
    const before = new Map(this.#monitors);
    this.#config = config;
    this.#roundMs = roundMsOf(config.virtualServers);
    this.#status = null;
    this.#monitors.clear();
    this.#changed.clear();
    for (const server of this.#config.virtualServers) {
      const key = keyOf(server);
      const monitor = before.get(key) ?? this.#openMonitor();
      before.delete(key);
      this.#monitors.set(key, monitor);
      this.#changed.add(monitor);
      monitor.apply(server, config);
    }
    for (const monitor of before.values()) monitor.stop('removal', () => {});
    if (isFirst && this.#monitors.size > 0) {
      this.#patience = this.#ports.clock.setTimer(FIRST_RESULTS_MS, () => this.#begin());
    }
    if (this.#table !== null) this.#compareWithConfig(this.#table);
    this.#runBatch();
  }

  /** Says which virtual addresses this machine holds from now on. */
  setHeld(ips: ReadonlySet<string>): void {
    this.#held = ips;
    if (this.#monitors.size > 0) this.#scheduleBatch();
  }

  /** What people want to know about each virtual server. */
  get reports(): readonly ServiceReport[] {
    return this.#readStatus().reports;
  }

  /** Description of the problems of the kernel's table and the notify scripts. */
  get problems(): readonly string[] {
    return this.#readStatus().problems;
  }

  /** Ends the checks, and removes the virtual servers from the kernel, as keepalived does. */
  stop(onStopped: () => void): void {
    this.#isStopped = true;
    for (const timer of [this.#patience, this.#batch, this.#round]) timer?.cancel();
    const ends = [...this.#monitors.values()].map(
      (monitor) => new Promise<void>((resolve) => monitor.stop('shutdown', resolve)),
    );
    this.#ports.clock.removeLimit();
    const cleared = Promise.resolve(this.#work).then(() => this.#table?.clear());
    void Promise.all([cleared, ...ends]).then(onStopped);
  }

  #openMonitor(): ServiceMonitor {
    const monitor = new ServiceMonitor(this.#ports, {
      onResult: () => {
        this.#changed.add(monitor);
        this.#scheduleBatch();
      },
      onProblems: () => {
        this.#status = null;
        this.#scheduleBatch();
      },
    });
    return monitor;
  }

  #readStatus(): Pick<Balancer, 'reports' | 'problems'> {
    if (this.#status !== null) return this.#status;
    const monitors = [...this.#monitors.values()];
    const ofTable = this.#problem === null ? [] : [this.#problem];
    this.#status = {
      reports: monitors.map(({ report }) => report),
      problems: [...ofTable, ...this.#differences, ...monitors.flatMap(({ problems }) => problems)],
    };
    return this.#status;
  }

  #tellChange(): void {
    this.#status = null;
    this.#onChange();
  }

  #begin(): void {
    this.#patience?.cancel();
    this.#patience = null;
    this.#runBatch();
  }

  #scheduleBatch(): void {
    if (this.#isStopped) return;
    const { clock } = this.#ports;
    const delayMs = Math.max(0, this.#nextBatchMs - clock.monotonicMs());
    this.#batch ??= clock.setTimer(delayMs, () => this.#runBatch());
  }

  /** Passes all results since the last batch to the scripts, the reports and the kernel. */
  #runBatch(): void {
    this.#batch?.cancel();
    this.#batch = null;
    if (this.#patience !== null) {
      if ([...this.#monitors.values()].every(({ isKnown }) => isKnown)) this.#begin();
      return;
    }
    this.#nextBatchMs = this.#ports.clock.monotonicMs() + BATCH_MS;
    for (const monitor of this.#changed) monitor.update();
    this.#changed.clear();
    this.#tellChange();
    this.#sync('change');
  }

  /** Writes the services to the kernel, and schedules the next inspection of its table. */
  #sync(cause: 'change' | 'round'): void {
    this.#isStale = true;
    const isIdle = this.#config.virtualServers.length === 0 && this.#table === null;
    if (this.#isStopped || isIdle || this.#patience !== null) return;
    this.#work ??= this.#syncAll(cause);
  }

  async #syncAll(cause: 'change' | 'round'): Promise<void> {
    this.#round?.cancel();
    if (this.#table === null) {
      this.#table = await this.#ports.openTable();
      this.#compareWithConfig(this.#table);
    }
    const { clock } = this.#ports;
    const startMs = clock.monotonicMs();
    for (let count = 0; this.#isStale && !this.#isStopped; count++) {
      this.#isStale = false;
      const { problem, isRepaired } = await this.#table.sync(this.#services);
      if (isRepaired) this.#ports.log('virtual servers: repaired what another program had changed');
      else if (cause === 'round' && count === 0) this.#inspectionMs = clock.monotonicMs() - startMs;
      this.#setProblem(problem);
    }
    this.#work = null;
    if (this.#isStopped || this.#config.virtualServers.length === 0) return;
    const delayMs = Math.max(this.#roundMs, this.#inspectionMs / MAX_SHARE);
    this.#round = clock.setTimer(delayMs, () => this.#sync('round'));
  }

  /**
   * The virtual servers for the kernel. While another machine holds the address and this one is a
   * real server behind it, packets must not be divided again.
   */
  get #services(): readonly Service[] {
    const leased = new Set(ipsOf(this.#config.instances));
    const own = ownServices(this.#config, this.#ports.localAddresses());
    const receivers = new Set(
      own.filter(({ ip }) => leased.has(ip) && !this.#held.has(ip)).map(keyOf),
    );
    return [...this.#monitors].flatMap(([key, { service }]) => (receivers.has(key) ? [] : service));
  }

  #compareWithConfig(table: KernelTable): void {
    const before = new Set(this.#differences);
    // The fence opens the ports of such a server on a backup, but a mark names no port.
    const fenced = ownServices(this.#config, this.#ports.localAddresses())
      .filter(({ fwmark }) => fwmark !== undefined && this.#config.instances.length > 0)
      .map((it) => `${serverName(it, it)}: ${FENCED_SERVER}`);
    this.#differences = [...table.differences(this.#config.virtualServers), ...fenced];
    for (const line of this.#differences) if (!before.has(line)) this.#ports.log(line);
    this.#tellChange();
  }

  #setProblem(problem: string | null): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    this.#ports.log(`virtual servers: ${problem ?? 'the problem is solved'}`);
    this.#tellChange();
  }
}

function keyOf(server: VirtualServer): string {
  return serverName(server, server);
}

/** Interval of the most frequent check, within limits: a firewall that starts deletes all rules. */
function roundMsOf(servers: readonly VirtualServer[]): number {
  const checks = servers.flatMap(({ realServers }) => realServers.flatMap((it) => it.checks));
  const shortest = checks.reduce((least, it) => Math.min(least, it.intervalMs), ROUND.maxMs);
  return Math.max(ROUND.minMs, shortest);
}
