import { KernelHealth, type ProbedFence } from '../../../vip/kernel/kernel-health.ts';
import { EnsembleSessions } from '../../../vip/lease/ensemble-sessions.ts';
import { LeaseDriver } from '../../../vip/lease/lease-driver.ts';
import type { Health, LeaseState } from '../../../vip/lease/lease-events.ts';
import { encodeRecord, newRecord } from '../../../vip/lease/lease-record.ts';
import type { LeaseSettings } from '../../../vip/lease/lease-settings.ts';
import { NamedLease } from '../../../vip/lease/named-lease.ts';
import type { Clock, Ensemble, GrantRequest, NodeChange } from '../../../vip/lease/ports.ts';
import { connectionLimits, type OpenConnection } from '../../../vip/lease/server-connection.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';
import type { Sabotage } from './sabotage.ts';
import { SimConnection } from './sim-connection.ts';
import { SERVER_COUNT, type SimEnsemble } from './sim-ensemble.ts';
import { SimKernel } from './sim-kernel.ts';
import { SimProcess } from './sim-process.ts';

export type MachineSettings = Omit<LeaseSettings, 'machine'> & {
  readonly priority: number;
  /** Only for an instance without addresses. Machines with the same one are a pair. */
  readonly routerId?: number;
  readonly password?: string;
};

export type MachinePorts = {
  readonly clock: SimClock;
  readonly random: Random;
  readonly ensemble: SimEnsemble;
  /** Sends a datagram to the machine of this name. */
  readonly sendTo: (from: string, to: string, deliver: (to: SimMachine) => void) => void;
  readonly sabotage: Sabotage | null;
  readonly tell: (what: string) => void;
  readonly onOpen: (machine: SimMachine) => void;
  readonly onState: (machine: SimMachine, state: LeaseState) => void;
};

/** A machine: a kernel, and an agent that can be stopped, killed and started again. */
export class SimMachine {
  readonly settings: MachineSettings;
  readonly kernel: SimKernel;
  readonly #ports: MachinePorts;
  readonly #rate: number;
  #bootCount = 1;
  #agent: {
    readonly process: SimProcess;
    readonly driver: LeaseDriver;
    readonly kernel: KernelHealth;
  } | null = null;
  health: Health;
  /** State that the agent reported last; null after a start. */
  state: LeaseState['state'] | null = null;
  /** Time until which nothing passes between this machine and the ensemble. */
  cutUntilMs = 0;
  latencyMs: readonly [number, number] = [1, 3];
  /** Time of the last successful write. */
  lastWrittenMs = 0;
  freezePercent = 0;
  /** Whether the next agent has no router id in its configuration. */
  lacksRouterId = false;
  /** The `auth_pass` of the next agent. */
  password: string | null;
  /** Time at which the last probation has ended, after which the agent may preempt. */
  probationEndMs: number = Number.NEGATIVE_INFINITY;

  /** @param rate speed of this machine's clock; 1 is real time */
  constructor(settings: MachineSettings, rate: number, ports: MachinePorts) {
    const { clock, random, sabotage } = ports;
    this.settings = settings;
    this.password = settings.password ?? null;
    this.health = { priority: settings.priority, hasLostPoints: false, isFaulty: false };
    this.#ports = ports;
    this.#rate = rate;
    const onOpen = (): void => ports.onOpen(this);
    this.kernel = new SimKernel({ clock, random, rate, sabotage, onOpen });
  }

  get name(): string {
    return this.settings.name;
  }

  get process(): SimProcess | null {
    return this.#agent?.process ?? null;
  }

  get driver(): LeaseDriver | null {
    return this.#agent?.driver ?? null;
  }

  start(): void {
    if (this.#agent !== null) return;
    const { clock, random, sabotage, sendTo, tell } = this.#ports;
    const process = new SimProcess(clock, random);
    process.freezePercent = this.freezePercent;
    const { priority: _, ...settings } = this.settings;
    const name = this.name;
    // The mistake to count from the answer, seen from outside: the agent's clock is late by the
    // time that the last write took.
    let lateMs = 0;
    let onFreed: (() => void) | null = null;
    const fence = this.#fenceOf(process, (run) => {
      onFreed = run;
    });
    const addresses = this.kernel.addressesFor(process);
    const kernel: KernelHealth = new KernelHealth(
      { clock: this.#clockOf(process, () => 0), fence, addresses },
      {
        onHealth: (health) => driver.setHealth(health),
        onFault: (fault) => tell(`${name}: ${fault?.problem ?? 'the kernel works'}`),
        onProbation: (text) => {
          tell(`${name} ${text ?? 'preempts again'}`);
          if (text === null) this.probationEndMs = clock.monotonicMs();
        },
      },
    );
    const driver = new LeaseDriver(
      {
        settings: { ...settings, machine: `${name}-${this.#bootCount}` },
        nonce: random.next(),
      },
      {
        clock: this.#clockOf(process, () => lateMs),
        ensemble: this.#connect(process, (tookMs) => {
          if (sabotage === 'count from the answer') lateMs = tookMs;
          this.lastWrittenMs = clock.monotonicMs();
          onFreed?.();
          onFreed = null;
        }),
        fence: kernel.fence,
        addresses: kernel.addresses,
        peers: {
          ask: (request) => {
            for (const peer of settings.peers) {
              process.send(() => sendTo(name, peer, (to) => to.#onAsked(name, request)));
            }
          },
          grant: (peer, round) =>
            process.send(() => sendTo(name, peer, (to) => to.#onGranted(name, round))),
        },
      },
      {
        onState: (state) => {
          tell(`${name} is ${state.state}, epoch ${state.epoch}: ${state.why}`);
          this.state = state.state;
          if (state.state === 'stopped') {
            kernel.stop();
            this.#agent = null;
          }
          this.#ports.onState(this, state);
        },
        onProblem: (problem) => tell(`${name} has a problem: ${problem}`),
        onRepeat: () => tell(`${name} runs its programs again`),
      },
    );
    this.#agent = { process, driver, kernel };
    this.state = null;
    driver.start();
    kernel.setChecks(this.health);
  }

  /** Ends the agent without notice. The kernel keeps its timeouts. */
  kill(): void {
    this.#agent?.process.kill();
    this.#agent?.driver.abandon();
    this.#agent = null;
  }

  reboot(): void {
    this.kill();
    this.kernel.reboot();
    this.#bootCount += 1;
  }

  setHealth(health: Health): void {
    this.health = health;
    const agent = this.#agent;
    agent?.process.receive(() => agent.kernel.setChecks(health));
  }

  #onAsked(peer: string, request: GrantRequest): void {
    const agent = this.#agent;
    if (this.#ports.sabotage === 'break a grant') {
      this.#ports.sendTo(this.name, peer, (to) => to.#onGranted(this.name, request.round));
      return;
    }
    agent?.process.receive(() => agent.driver.onAsked(peer, request));
  }

  #onGranted(peer: string, round: number): void {
    const agent = this.#agent;
    agent?.process.receive(() => agent.driver.onGranted(peer, round));
  }

  #clockOf(process: SimProcess, lateMs: () => number): Clock {
    const { clock } = this.#ports;
    return {
      monotonicMs: () => (clock.monotonicMs() - lateMs()) * this.#rate,
      setTimer: (delayMs, fire) => process.setTimer(delayMs / this.#rate, fire),
    };
  }

  /**
   * Returns the agent's own code for requests, on simulated connections.
   *
   * @param onWritten called when a write is confirmed, with the time since it was sent
   */
  #connect(process: SimProcess, onWritten: (tookMs: number) => void): Ensemble {
    const { clock, random, ensemble, sabotage } = this.#ports;
    const limits = connectionLimits(this.settings.leaseMs);
    const requestTimeoutMs =
      sabotage === 'close a connection after 500 ms' ? 500 : limits.sessionTimeoutMs;
    const { password } = this;
    const link = { password, clock, random, ensemble, process, limits, requestTimeoutMs };
    const servers = Array.from({ length: SERVER_COUNT }, (_, index): OpenConnection => {
      const cutUntilMs = (): number => Math.max(this.cutUntilMs, ensemble.silentUntilMs[index]!);
      return (onState) =>
        new SimConnection({ ...link, cutUntilMs, latencyMs: () => this.latencyMs }, onState);
    });
    const sessions = new EnsembleSessions(
      servers,
      { chroot: '', password, requestLimitMs: limits.requestLimitMs },
      this.#clockOf(process, () => 0),
    );
    const withLatestVersion = (change: NodeChange): NodeChange => ({
      ...change,
      version: ensemble.versionOf(change.path) ?? change.version,
    });
    const direct: Ensemble = {
      read: (path, onResult, onChanged) => sessions.read(path, onResult, onChanged),
      create: (...args) => sessions.create(...args),
      write: (changes, onResult) => {
        const sentMs = clock.monotonicMs();
        const send = (asSent: typeof changes): void =>
          sessions.write(asSent, (result) => {
            if (result.kind === 'written') onWritten(clock.monotonicMs() - sentMs);
            onResult(result);
          });
        if (sabotage !== 'renew on the version seen last') send(changes);
        else process.send(() => send(changes.map(withLatestVersion)));
      },
    };
    const { routerId, paths, leaseMs } = this.settings;
    if (routerId === undefined || this.lacksRouterId) return direct;
    // The second change of a write retires the common node.
    const unretired = (it: NodeChange, index: number): NodeChange =>
      index === 1 ? { ...it, data: encodeRecord(newRecord(leaseMs)) } : it;
    const write: Ensemble['write'] = (changes, onResult) =>
      direct.write(
        sabotage === 'leave the common node to an agent without a router id'
          ? changes.map(unretired)
          : changes,
        onResult,
      );
    const options = {
      path: paths[0]!,
      routerId,
      leaseMs,
      machine: `${this.name}-${this.#bootCount}`,
    };
    return new NamedLease(options, { ...direct, write }, (path) =>
      this.#ports.tell(`${this.name} finds its lease in ${path}`),
    );
  }

  /** @param afterWrite runs something after the next successful write */
  #fenceOf(process: SimProcess, afterWrite: (run: () => void) => void): ProbedFence {
    const fence = this.kernel.fenceFor(process, () => this.driver?.onFenceRepaired());
    if (this.#ports.sabotage !== 'free the record before silence') return fence;
    return {
      ...fence,
      silence: (onDone) => {
        process.setTimer(0, () => onDone(true));
        afterWrite(() => fence.silence(() => {}));
      },
    };
  }
}
