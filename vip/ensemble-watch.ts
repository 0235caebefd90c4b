import type { MonotonicClock, Timer } from '../lib/clock.ts';
import { RetryDelay } from '../lib/retry-delay.ts';
import type { VipConfig } from './config/model.ts';
import { toleratedLatencyMs } from './lease/lease-timing.ts';
import { type EnsembleFacts, leaderChangeMs, outagesOf, spareVoterCount } from './lease/outages.ts';
import { leaseMsOf, leaseUnitsOf } from './lease-unit.ts';

/** Number of servers of the ensemble in the configuration, and of those that reply. */
export type ServerCounts = { readonly total: number; readonly connected: number };

export type EnsembleWatchPorts = {
  readonly clock: MonotonicClock;
  /** Rejects if no server replies. */
  readonly readFacts: (config: VipConfig) => Promise<EnsembleFacts>;
  readonly countServers: () => ServerCounts;
  /** Returns the time that the last writes to the ensemble have taken. */
  readonly writeLatencyMs: () => number;
  readonly log: (line: string) => void;
};

/** Time between two counts. A server that starts again is not missed for so long. */
const INTERVAL_MS = 10_000;
/** Time that sessions with all servers need at the start, or after this process was paused. */
const CONNECT_MS = 2000;
/** Part of the tolerated latency from which an ensemble is called slow. */
const SLOW_FRACTION = 0.2;
const SPEEDS = { fast: 'fast again', slow: 'slow', tooSlow: 'too slow' } as const;
const RETRY = { firstMs: 1000, maxMs: 60_000 };
/** Priority of the machine that takes over, which is unknown. */
const LOWEST_PRIORITY = 1;

/**
 * Logs the longest outage for each kind of failure, warns as long as the next failure of a server
 * would stop the ensemble, and logs a slow ensemble.
 */
export class EnsembleWatch {
  readonly #ports: EnsembleWatchPorts;
  readonly #onWarning: (warning: string | null) => void;
  readonly #delay = new RetryDelay(RETRY);
  #facts: EnsembleFacts | null = null;
  #warning: string | null = null;
  /** Whether the last check has found a reason to warn, which may be transient. */
  #isSuspicious = false;
  /** Highest latency of writes that all leases tolerate. */
  #toleratedMs = 0;
  #speed: keyof typeof SPEEDS = 'fast';
  #timer: Timer | null = null;
  /** Grows with each configuration and each stop. */
  #configCount = 0;
  #hasSharedName = false;

  /** @param onWarning called with each new warning, and with null when it has lost its reason */
  constructor(ports: EnsembleWatchPorts, onWarning: (warning: string | null) => void) {
    this.#ports = ports;
    this.#onWarning = onWarning;
  }

  /** Number of voters that may still fail; null if it is unknown. */
  get spareCount(): number | null {
    if (this.#facts === null) return null;
    const { total, connected } = this.serverCounts;
    const { voterCount } = this.#facts;
    return spareVoterCount(voterCount, voterCount - (total - connected));
  }

  /** Watches the ensemble of a configuration from now on. */
  apply(config: VipConfig): void {
    this.stop();
    this.#facts = null;
    this.#hasSharedName = false;
    const leasesMs = config.instances.map(({ leaseMs }) => leaseMs);
    this.#toleratedMs = toleratedLatencyMs(Math.min(...leasesMs));
    this.#delay.reset();
    void this.#learn(config, this.#configCount);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#configCount += 1;
  }

  async #learn(config: VipConfig, count: number): Promise<void> {
    const facts = await this.#ports.readFacts(config).catch((error: Error) => {
      const isNew = count === this.#configCount && this.#warning === null;
      if (isNew) this.#ports.log(`cannot reach the ensemble: ${error.cause ?? error.message}`);
      return null;
    });
    if (count !== this.#configCount) return;
    if (facts === null) {
      this.#warn('no server of the ensemble replies, so that nobody can take an address');
      const { clock } = this.#ports;
      this.#timer = clock.setTimer(this.#delay.next(), () => void this.#learn(config, count));
      return;
    }
    this.#facts = facts;
    for (const line of outageLines(config, facts)) this.#ports.log(line);
    this.#timer = this.#ports.clock.setTimer(CONNECT_MS, () => this.#look());
  }

  #look(): void {
    this.#logSpeed();
    const warning = this.#findWarning();
    const isNew = warning !== null && this.#warning === null;
    const isFirst = isNew && !this.#isSuspicious;
    this.#isSuspicious = isNew;
    const delayMs = isFirst ? CONNECT_MS : INTERVAL_MS;
    this.#timer = this.#ports.clock.setTimer(delayMs, () => this.#look());
    if (!isFirst) this.#warn(warning);
  }

  #logSpeed(): void {
    const latencyMs = Math.round(this.#ports.writeLatencyMs());
    // Half the threshold on the way back, so that a latency near it does not fill the log.
    const slowMs = this.#toleratedMs * (this.#speed === 'fast' ? SLOW_FRACTION : SLOW_FRACTION / 2);
    let speed: keyof typeof SPEEDS = latencyMs > slowMs ? 'slow' : 'fast';
    if (latencyMs > this.#toleratedMs) speed = 'tooSlow';
    if (speed === this.#speed) return;
    this.#speed = speed;
    const remedy =
      `, and the leases tolerate ${Math.round(this.#toleratedMs)} ms; check the disks of its ` +
      'servers and the network, or raise advert_int';
    const facts = `a write takes ${latencyMs} ms${speed === 'fast' ? '' : remedy}`;
    this.#ports.log(`the ensemble is ${SPEEDS[speed]}: ${facts}`);
  }

  #findWarning(): string | null {
    const { total, connected } = this.serverCounts;
    if (connected === 0) return 'no server of the ensemble replies';
    if ((this.spareCount ?? 0) > 0) return null;
    return `no spare server: ${connected} of ${total} reply, and the next failure ends all leases`;
  }

  get serverCounts(): ServerCounts {
    const { total, connected } = this.#ports.countServers();
    // More servers than entries reply if a name stands for the whole ensemble.
    this.#hasSharedName ||= connected > total;
    const voterCount = this.#facts?.voterCount ?? 0;
    return { total: this.#hasSharedName ? Math.max(voterCount, connected) : total, connected };
  }

  #warn(warning: string | null): void {
    if (warning === this.#warning) return;
    this.#warning = warning;
    this.#onWarning(warning);
  }
}

/** Returns a line for each lease time of a configuration. */
function outageLines(config: VipConfig, facts: EnsembleFacts): readonly string[] {
  const units = leaseUnitsOf(config);
  return [...new Set(units.map(leaseMsOf))].map((leaseMs) => {
    const names = units.filter((unit) => leaseMsOf(unit) === leaseMs).map(({ name }) => name);
    const outages = outagesOf({
      leaseMs,
      priority: LOWEST_PRIORITY,
      leaderChangeMs: leaderChangeMs(facts),
    });
    const seconds = (ms: number): string => `${(Math.ceil(ms / 100) / 10).toFixed(1)} s`;
    return (
      `${names.join(', ')}: nobody answers for up to ${seconds(outages.handOver)} if the holder ` +
      `stops, ${seconds(outages.agent)} if its process is killed, ${seconds(outages.machine)} if ` +
      `its machine fails, ${seconds(outages.leader)} if the leader of the ensemble fails, and ` +
      `${seconds(outages.machineAndLeader)} if both machines fail together`
    );
  });
}
