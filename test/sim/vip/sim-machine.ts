import { KernelHealth, type ProbedFence } from '../../../vip/kernel/kernel-health.ts';
import { EnsembleSessions } from '../../../vip/lease/ensemble-sessions.ts';
import { Heartbeat } from '../../../vip/lease/heartbeat.ts';
import { decodeHeartbeat, encodeHeartbeat } from '../../../vip/lease/heartbeat-node.ts';
import { LeaseDriver } from '../../../vip/lease/lease-driver.ts';
import type { Health, LeaseState } from '../../../vip/lease/lease-events.ts';
import { decodeRecord, encodeRecord, newRecord } from '../../../vip/lease/lease-record.ts';
import type { LeaseSettings } from '../../../vip/lease/lease-settings.ts';
import { sharesHeartbeat } from '../../../vip/lease/lease-timing.ts';
import { NamedLease } from '../../../vip/lease/named-lease.ts';
import type { Clock, Ensemble, Gate, NodeChange } from '../../../vip/lease/ports.ts';
import { connectionLimits, type OpenConnection } from '../../../vip/lease/server-connection.ts';
import { SharedFence } from '../../../vip/lease/shared-fence.ts';
import { TermWatch } from '../../../vip/lease/term-watch.ts';
import type { Random } from '../../support/random.ts';
import type { SimClock } from '../clock.ts';
import type { Sabotage } from './sabotage.ts';
import { SimConnection } from './sim-connection.ts';
import { SERVER_COUNT, type SimEnsemble } from './sim-ensemble.ts';
import { SimKernel } from './sim-kernel.ts';
import { SimProcess } from './sim-process.ts';

/** Beginning of the paths of heartbeats. */
export const HEARTBEATS = '/beats/';

export type MachineSettings = Omit<LeaseSettings, 'machine'> & {
  readonly priority: number;
  /** Only for an instance without addresses. Machines with the same one are a pair. */
  readonly routerId?: number;
  readonly password?: string;
  /** Further instances, as far as they differ from the first. */
  readonly others?: readonly Pick<MachineSettings, 'paths' | 'priority'>[];
};

/** An instance of a running agent. The nodes of its lease stand for its addresses. */
type Unit = { readonly driver: LeaseDriver; readonly kernel: KernelHealth };

type Agent = {
  readonly process: SimProcess;
  /** Null for one that has stopped. */
  readonly units: (Unit | null)[];
  readonly startUnit: (index: number) => void;
  isLeaving: boolean;
};

export type MachinePorts = {
  readonly clock: SimClock;
  readonly random: Random;
  readonly ensemble: SimEnsemble;
  /** Sends a datagram to the machine of this name. */
  readonly sendTo: (from: string, to: string, deliver: (to: SimMachine) => void) => void;
  readonly sabotage: Sabotage | null;
  readonly tell: (what: string) => void;
  readonly onOpen: (machine: SimMachine, addresses: readonly string[]) => void;
  readonly onState: (machine: SimMachine, state: LeaseState) => void;
};

/** A machine: a kernel, and an agent that can be stopped, killed and started again. */
export class SimMachine {
  readonly settings: MachineSettings;
  readonly kernel: SimKernel;
  readonly #ports: MachinePorts;
  readonly #rate: number;
  #bootCount = 1;
  #agent: Agent | null = null;
  readonly instances: readonly Pick<MachineSettings, 'paths' | 'priority'>[];
  readonly healths: Health[];
  /** State that each instance reported last; null after a start. */
  readonly states: (LeaseState['state'] | null)[] = [];
  /** Whether the next agent is of release 0.5.0, which knows no heartbeat. */
  isEarlier = false;
  #allowsHeartbeat = true;
  /** Number of timers that agents have set for their leases. */
  timerCount = 0;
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
    this.instances = [settings, ...(settings.others ?? [])];
    this.healths = this.instances.map(({ priority }) => {
      return { priority, hasLostPoints: false, isFaulty: false };
    });
    this.#ports = ports;
    this.#rate = rate;
    const onOpen = (addresses: readonly string[]): void => ports.onOpen(this, addresses);
    this.kernel = new SimKernel({ clock, random, rate, sabotage, onOpen });
  }

  get name(): string {
    return this.settings.name;
  }

  get process(): SimProcess | null {
    return this.#agent?.process ?? null;
  }

  /** That of the first instance. */
  get driver(): LeaseDriver | null {
    return this.driverOf(0);
  }

  get health(): Health {
    return this.healths[0]!;
  }

  get state(): LeaseState['state'] | null {
    return this.states[0] ?? null;
  }

  driverOf(index: number): LeaseDriver | null {
    return this.#agent?.units[index]?.driver ?? null;
  }

  start(): void {
    if (this.#agent !== null) return;
    const { clock, random, sabotage } = this.#ports;
    const process = new SimProcess(clock, random);
    process.freezePercent = this.freezePercent;
    // The mistake to count from the answer, seen from outside: the agent's clock is late by the
    // time that the last write took.
    let tookMs = 0;
    const agentClock = this.#clockOf(process, () =>
      sabotage === 'count from the answer' ? tookMs : 0,
    );
    const afterWrite: (() => void)[] = [];
    const { direct, ensemble } = this.#connect(process, (ms) => {
      tookMs = ms;
      this.lastWrittenMs = clock.monotonicMs();
      for (const run of afterWrite.splice(0)) run();
    });
    const filter = this.kernel.filterFor(process, () => {
      fence.onRepaired();
      for (const unit of agent.units) unit?.driver.onFenceRepaired();
    });
    const fence = new SharedFence({ filter, clock: agentClock }, random.next());
    const gate = fence.gateOf('g1');
    const lateGate: Gate = {
      open: (plan, onDone) =>
        gate.open(() => ({ ...plan(), endMs: plan().endMs + tookMs }), onDone),
    };
    const heartbeat = new Heartbeat(
      {
        path: `${HEARTBEATS}${this.name}`,
        owner: `${random.next()}`,
        leaseMs: this.settings.leaseMs,
      },
      {
        clock: agentClock,
        ensemble: direct,
        gate: sabotage === 'count a beat from the answer' ? lateGate : gate,
      },
    );
    const terms = this.#termWatch({ clock: agentClock, ensemble: direct });
    const shared = this.isEarlier ? null : { heartbeat, terms };
    const startUnit = (index: number): void => {
      const parts = { agent, clock: agentClock, ensemble, shared };
      const unitFence = this.#fenceOf(process, fence, { index, afterWrite });
      agent.units[index] = this.#unit(index, { ...parts, fence: unitFence });
    };
    const agent: Agent = { process, units: [], startUnit, isLeaving: false };
    this.#agent = agent;
    const nodeCount = this.instances.flatMap(({ paths }) => paths).length;
    if (sharesHeartbeat(this.instances.length, nodeCount))
      shared?.heartbeat.setNodeCount(nodeCount);
    for (const index of this.instances.keys()) startUnit(index);
  }

  /** Hands all instances over, and stops. */
  leave(): void {
    const agent = this.#agent;
    agent?.process.receive(() => {
      agent.isLeaving = true;
      for (const unit of agent.units) unit?.driver.leave();
    });
  }

  /** Replaces the agent of an instance, as after a change of its settings. */
  reload(index: number): void {
    const agent = this.#agent;
    agent?.process.receive(() => {
      if (agent.isLeaving) return;
      agent.units[index]?.driver.abandon();
      agent.units[index]?.kernel.stop();
      agent.startUnit(index);
    });
  }

  /** Tells the agent whether it has found none of release 0.5.0. */
  allowHeartbeat(isAllowed: boolean): void {
    this.#allowsHeartbeat = isAllowed;
    const agent = this.#agent;
    agent?.process.receive(() => {
      for (const unit of agent.units) unit?.driver.allowHeartbeat(isAllowed);
    });
  }

  /** Ends the agent without notice. The kernel keeps its timeouts. */
  kill(): void {
    this.#agent?.process.kill();
    for (const unit of this.#agent?.units ?? []) unit?.driver.abandon();
    this.#agent = null;
  }

  reboot(): void {
    this.kill();
    this.kernel.reboot();
    this.#bootCount += 1;
  }

  setHealth(health: Health, index = 0): void {
    this.healths[index] = health;
    const agent = this.#agent;
    agent?.process.receive(() => agent.units[index]?.kernel.setChecks(health));
  }

  #unit(
    index: number,
    parts: {
      readonly agent: Agent;
      readonly clock: Clock;
      readonly ensemble: Ensemble;
      readonly fence: ProbedFence;
      readonly shared: { readonly heartbeat: Heartbeat; readonly terms: TermWatch } | null;
    },
  ): Unit {
    const { clock, random, sendTo, sabotage, tell } = this.#ports;
    const { agent, fence, shared } = parts;
    const { process } = agent;
    const { paths } = this.instances[index]!;
    const name = index === 0 ? this.name : `${this.name}/${index}`;
    const addresses = this.kernel.addressesFor(process, paths);
    const kernel: KernelHealth = new KernelHealth(
      { clock: parts.clock, fence, addresses },
      {
        onHealth: (health) => driver.setHealth(health),
        onFault: (fault) => tell(`${name}: ${fault?.problem ?? 'the kernel works'}`),
        onProbation: (text) => {
          tell(`${name} ${text ?? 'preempts again'}`);
          if (text === null) this.probationEndMs = clock.monotonicMs();
        },
      },
    );
    const send = (from: string, to: string, run: (driver: LeaseDriver) => void): void =>
      sendTo(from, to, (machine) => {
        const receiver = machine.driverOf(index);
        if (receiver !== null) machine.process?.receive(() => run(receiver));
      });
    const self = this.name;
    const driver = new LeaseDriver(
      {
        settings: { ...this.settings, paths, machine: `${self}-${this.#bootCount}` },
        nonce: random.next(),
      },
      {
        clock: parts.clock,
        ensemble: parts.ensemble,
        fence: kernel.fence,
        addresses: kernel.addresses,
        peers: {
          ask: (request) => {
            for (const peer of this.settings.peers) {
              process.send(() => {
                if (sabotage !== 'break a grant')
                  send(self, peer, (to) => to.onAsked(self, request));
                else send(peer, self, (to) => to.onGranted(peer, request.round));
              });
            }
          },
          grant: (peer, round) =>
            process.send(() => send(self, peer, (to) => to.onGranted(self, round))),
        },
        ...(shared && {
          shared: { ...shared, addresses: paths, random: () => random.next() / 2 ** 32 },
        }),
      },
      {
        onState: (state) => {
          tell(`${name} is ${state.state}, epoch ${state.epoch}: ${state.why}`);
          this.states[index] = state.state;
          if (state.state === 'stopped') {
            kernel.stop();
            agent.units[index] = null;
            if (agent.units.every((it) => it === null)) {
              shared?.heartbeat.setNodeCount(0);
              this.kill();
            }
          }
          this.#ports.onState(this, state);
        },
        onProblem: (problem) => tell(`${name} has a problem: ${problem}`),
        onRepeat: () => tell(`${name} runs its programs again`),
      },
    );
    this.states[index] = null;
    driver.allowHeartbeat(this.#allowsHeartbeat);
    driver.start();
    kernel.setChecks(this.healths[index]!);
    return { driver, kernel };
  }

  #termWatch(ports: { readonly clock: Clock; readonly ensemble: Ensemble }): TermWatch {
    const terms = new TermWatch(ports);
    if (this.#ports.sabotage !== 'end a term as soon as a later one is seen') return terms;
    terms.watch = (watched, onOver) => {
      const read: Ensemble['read'] = (path, onResult, onChanged) => {
        const revoked: typeof onResult = (result) => {
          const node = result.kind === 'node' ? decodeHeartbeat(result.data) : null;
          if (node === null || node.term <= watched.term) return onResult(result);
          const data = encodeHeartbeat({ ...node, term: watched.term, isRevoked: true });
          onResult({ kind: 'node', version: 0, data });
        };
        ports.ensemble.read(path, revoked, onChanged);
      };
      return new TermWatch({ ...ports, ensemble: { ...ports.ensemble, read } }).watch(
        watched,
        onOver,
      );
    };
    return terms;
  }

  #clockOf(process: SimProcess, lateMs: () => number): Clock {
    const { clock } = this.#ports;
    return {
      monotonicMs: () => (clock.monotonicMs() - lateMs()) * this.#rate,
      setTimer: (delayMs, fire) => {
        this.timerCount += 1;
        return process.setTimer(delayMs / this.#rate, fire);
      },
    };
  }

  /**
   * Returns the agent's own code for requests, on simulated connections: `direct`, and as the
   * leases see it.
   *
   * @param onWritten called when a write is confirmed, with the time since it was sent
   */
  #connect(
    process: SimProcess,
    onWritten: (tookMs: number) => void,
  ): Record<'direct' | 'ensemble', Ensemble> {
    const { clock, random, ensemble, sabotage } = this.#ports;
    const limits = connectionLimits(this.settings.leaseMs);
    const requestTimeoutMs =
      sabotage === 'close a connection after 500 ms' ? 500 : limits.sessionTimeoutMs;
    const { password, isEarlier } = this;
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
      read: (path, onResult, onChanged) => {
        // Release 0.5.0 does not know the field.
        const report: typeof onResult = (result) => {
          const found = isEarlier && result.kind === 'node' && decodeRecord(result.data, 0);
          if (!found || found.heartbeat === undefined) return onResult(result);
          const { heartbeat, ...record } = found;
          const isShort = sabotage === 'give agents of 0.5.0 the short lease time';
          const { leaseMs } = isShort ? heartbeat : record;
          onResult({ ...result, data: encodeRecord({ ...record, leaseMs }) });
        };
        sessions.read(path, report, onChanged);
      },
      create: (...args) => sessions.create(...args),
      write: (changes, onResult) => {
        const sentMs = clock.monotonicMs();
        const send = (asSent: typeof changes): void =>
          sessions.write(asSent, (result) => {
            if (result.kind === 'written') onWritten(clock.monotonicMs() - sentMs);
            onResult(result);
          });
        const isRevocation = decodeHeartbeat(changes[0]!.data).isRevoked;
        const mistake = isRevocation ? 'revoke a term in' : 'renew on';
        if (sabotage !== `${mistake} the version seen last`) send(changes);
        else process.send(() => send(changes.map(withLatestVersion)));
      },
    };
    const { routerId, paths, leaseMs } = this.settings;
    if (routerId === undefined || this.lacksRouterId) return { direct, ensemble: direct };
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
    const named = new NamedLease(options, { ...direct, write }, (path) =>
      this.#ports.tell(`${this.name} finds its lease in ${path}`),
    );
    return { direct, ensemble: named };
  }

  /** @param afterWrite what runs after the next successful write */
  #fenceOf(
    process: SimProcess,
    shared: SharedFence,
    { index, afterWrite }: { readonly index: number; readonly afterWrite: (() => void)[] },
  ): ProbedFence {
    const failure = 'the kernel refuses the fence';
    const attempt = (onWorking: () => void, onFailed: () => void): void =>
      shared.probe((isDone) => (isDone ? onWorking() : onFailed()));
    const fence: ProbedFence = {
      ...shared.fenceOf(this.instances[index]!.paths),
      failure,
      probe: (onDone) => {
        const onWorking = (): void => onDone(null);
        attempt(onWorking, () => attempt(onWorking, () => onDone(failure)));
      },
    };
    if (this.#ports.sabotage !== 'free the record before silence') return fence;
    return {
      ...fence,
      silence: (onDone) => {
        process.setTimer(0, () => onDone(true));
        afterWrite.push(() => fence.silence(() => {}));
      },
    };
  }
}
