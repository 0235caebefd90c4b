import { settledInTime } from '../lib/settled-in-time.ts';
import { Balancer, type BalancerPorts } from './balancer/balancer.ts';
import type { ServiceReport } from './balancer/service.ts';
import { type CheckChange, Checks } from './checks/checks.ts';
import { healthOf, notifiedPriority } from './checks/health.ts';
import type { Observer } from './checks/observer.ts';
import { StartupDelay } from './checks/startup-delay.ts';
import type { VipConfig, VrrpInstance } from './config/model.ts';
import { definitionKey } from './config/values/read-trackers.ts';
import type { KernelFault } from './kernel/kernel-health.ts';
import type { Health, LeaseState } from './lease/lease-events.ts';
import type { ListedEnsemble } from './lease/ports.ts';
import { type LeaseUnit, leaseUnitsOf, trackersIn } from './lease-unit.ts';
import type { FifoPorts } from './notify/fifo-channel.ts';
import { type Mailer, MailQueue } from './notify/mail-queue.ts';
import { NotifyFifos } from './notify/notify-fifos.ts';
import { UnitNotices } from './notify/unit-notices.ts';
import { Reporter } from './report/reporter.ts';

export type ServicePorts = Omit<BalancerPorts, 'mails' | 'fifos'> &
  FifoPorts & {
    /** Returns the milliseconds since the boot of the machine. */
    readonly uptimeMs: () => number;
    readonly observer: Observer;
    readonly openMailer: (config: VipConfig) => Mailer;
    /** Returns the ensemble for machines with this password. */
    readonly openEnsemble: (config: VipConfig, password: string | null) => ListedEnsemble;
  };

/** State of an agent, for metrics. */
export type VipFacts = {
  readonly units: readonly UnitFacts[];
  /** Checks that have a result. */
  readonly checks: readonly Pick<CheckChange, 'kind' | 'name' | 'reading'>[];
  readonly virtualServers: readonly ServiceReport[];
};

export type UnitFacts = {
  /** Names of its instances. */
  readonly instances: readonly string[];
  /** Null before the first one. */
  readonly state: LeaseState['state'] | null;
  readonly epoch: number;
  /** Time of the last change of the state in ms since 1970; 0 before the first one. */
  readonly changedAtMs: number;
  /** 0 while a check or the kernel takes it out of service. */
  readonly priority: number;
  readonly problemCount: number;
  /** What the kernel refuses; null if it works. */
  readonly kernelFault: KernelFault['cause'] | null;
  /** Number of changes to each state since the start. */
  readonly changeCounts: ReadonlyMap<LeaseState['state'], number>;
};

type ServedUnit = {
  readonly unit: LeaseUnit;
  readonly notices: UnitNotices;
  readonly reporter: Reporter;
  /** What the reporter depends on. */
  readonly reporterKey: string;
  /** What keeps the lease from its work; null if nothing does. */
  problem: string | null;
  /** Null before each check has a result. */
  health: Health | null;
  /** What the kernel refuses; null if it works. */
  kernelFault: KernelFault['cause'] | null;
  isHolder: boolean;
  /** Number of changes to each state since the start. */
  readonly changeCounts: Map<LeaseState['state'], number>;
};

/** Time that programs, mails and reports have at the end. */
const STOP_LIMIT_MS = 10_000;

/** Number of reports of each password that are repeated, to show that the agent is alive. */
const REPEATED_REPORTS = 16;

/** Number of mistakes of the configuration that are in the report and the mails of each unit. */
const REPORTED_MISTAKES = 10;

/** Runs the health checks, notify scripts, mails and status reports of one machine. */
export class AgentServices {
  readonly #self: { readonly machine: string; readonly run: string };
  readonly #ports: ServicePorts;
  readonly #onHealth: (unit: string, health: Health) => void;
  readonly #checks: Checks;
  readonly #mails: MailQueue;
  readonly #fifos: NotifyFifos;
  readonly #delay: StartupDelay;
  readonly #balancer: Balancer;
  readonly #units = new Map<string, ServedUnit>();
  #settings: { readonly config: VipConfig; readonly diagnostics: readonly string[] } | null = null;
  /** Names of the units of the configuration. */
  #configured: ReadonlySet<string> = new Set();
  /** By `definitionKey`, the names of the units that track a check. */
  #tracking = new Map<string, Set<string>>();
  #isHeldDue = false;
  #mailer: Mailer | null = null;
  /** What is wrong with the ensemble; null if nothing is. */
  #ensembleProblem: string | null = null;

  /**
   * @param self see `MachineReport`
   * @param onHealth called when the checks say something else about a unit
   */
  constructor(
    self: { readonly machine: string; readonly run: string },
    ports: ServicePorts,
    onHealth: (unit: string, health: Health) => void,
  ) {
    this.#self = self;
    this.#ports = ports;
    this.#onHealth = onHealth;
    this.#checks = new Checks(ports, (change) => this.#onCheck(change));
    const mailer: Mailer = { send: async (mail, signal) => this.#mailer?.send(mail, signal) };
    this.#mails = new MailQueue({ clock: ports.clock, mailer }, ({ subject }, reason) =>
      ports.log(`cannot send the mail ${subject}: ${reason}`),
    );
    this.#fifos = new NotifyFifos(ports);
    this.#delay = new StartupDelay(ports, () => {
      for (const served of this.#units.values()) this.#update(served);
    });
    this.#balancer = new Balancer({ ...ports, mails: this.#mails, fifos: this.#fifos }, () => {
      for (const served of this.#units.values()) this.#report(served);
    });
  }

  /** Serves a configuration from now on. @param diagnostics texts of its mistakes */
  apply(config: VipConfig, diagnostics: readonly string[]): void {
    const moreCount = diagnostics.length - REPORTED_MISTAKES;
    const more = moreCount > 0 ? [`${moreCount} more mistakes: see okapi vip lint`] : [];
    this.#settings = { config, diagnostics: [...diagnostics.slice(0, REPORTED_MISTAKES), ...more] };
    this.#mailer = this.#ports.openMailer(config);
    this.#fifos.apply(config.global);
    this.#delay.apply(config.global);
    const units = leaseUnitsOf(config);
    this.#configured = new Set(units.map(({ name }) => name));
    this.#tracking = new Map();
    const counts = new Map<string | null, number>();
    const trackers = units.flatMap((unit) => {
      const { password } = unit.instances[0]!;
      counts.set(password, (counts.get(password) ?? 0) + 1);
      this.#serve(unit, config).setRepeated(counts.get(password)! <= REPEATED_REPORTS);
      const own = unit.instances.flatMap((instance) => trackersIn(unit, instance));
      for (const key of own.map(definitionKey)) {
        this.#tracking.set(key, (this.#tracking.get(key) ?? new Set<string>()).add(unit.name));
      }
      return own;
    });
    const interfaces = trackers.filter(({ kind }) => kind === 'interface').map(({ name }) => name);
    this.#checks.replace(config.checks, interfaces);
    for (const served of this.#units.values()) this.#update(served);
    this.#balancer.apply(config);
  }

  /** Returns what the checks say about a unit; null while a result is missing. */
  healthOf(unit: string): Health | null {
    return this.#units.get(unit)?.health ?? null;
  }

  noticesOf(unit: string): UnitNotices | undefined {
    return this.#units.get(unit)?.notices;
  }

  reporterOf(unit: string): Reporter | undefined {
    return this.#units.get(unit)?.reporter;
  }

  get facts(): VipFacts {
    const units = [...this.#units.values()].map(({ unit, reporter, changeCounts, kernelFault }) => {
      const { changes, priority, problems } = reporter.report;
      const { state = null, epoch = 0, atMs: changedAtMs = 0 } = changes[0] ?? {};
      const instances = unit.instances.map(({ name }) => name);
      return {
        instances,
        state,
        epoch,
        changedAtMs,
        priority,
        problemCount: problems.length,
        changeCounts,
        kernelFault,
      };
    });
    return { units, checks: this.#checks.results, virtualServers: this.#balancer.reports };
  }

  /**
   * Reports a new state to the log, the notify scripts and the ensemble.
   *
   * @param restarts whether a reload starts the unit again when it has stopped
   */
  onState(unit: LeaseUnit, change: LeaseState, { restarts }: { readonly restarts: boolean }): void {
    const served = this.#units.get(unit.name);
    if (served === undefined || this.#settings === null) return;
    served.reporter.addChange(change);
    served.isHolder = change.state === 'master';
    this.#updateHeld();
    served.changeCounts.set(change.state, (served.changeCounts.get(change.state) ?? 0) + 1);
    const priority = served.health?.priority ?? 0;
    const priorityOf = (instance: VrrpInstance): number =>
      notifiedPriority(unit, instance, (tracker) => this.#checks.readingOf(tracker));
    const isConfigured = this.#configured.has(unit.name);
    const fate = restarts ? 'restarted' : isConfigured ? 'kept' : 'removed';
    served.notices.tell(change, { unit, fate, priorityOf, ...this.#settings });
    const standing = { unit, state: change.state, priority, priorityOf };
    if (change.state !== 'stopped' || isConfigured) {
      this.#fifos.onState(standing);
      return;
    }
    this.#fifos.onRemoved(standing);
    this.#units.delete(unit.name);
    served.notices.scripts.close(() => {});
    served.reporter.close(() => {});
  }

  /** Reports what keeps a lease from its work, or null when that is solved. */
  onProblem(unit: string, problem: string | null): void {
    const served = this.#units.get(unit);
    if (served === undefined) return;
    served.problem = problem;
    this.#report(served);
  }

  /** Reports what the kernel refuses to a unit, or null when it works. */
  onKernelFault(unit: string, cause: KernelFault['cause'] | null): void {
    const served = this.#units.get(unit);
    if (served === undefined) return;
    served.kernelFault = cause;
    this.#report(served);
  }

  /** Reports what is wrong with the ensemble, or null when that is solved. */
  onEnsembleProblem(problem: string | null): void {
    this.#ensembleProblem = problem;
    for (const served of this.#units.values()) this.#report(served);
  }

  /** Stops the checks. Calls `onStopped` when all notifications are sent, or after 10 s. */
  stop(onStopped: () => void): void {
    this.#checks.stop();
    this.#delay.stop();
    const ends = [...this.#units.values()].flatMap(({ notices, reporter }) => [
      new Promise<void>((resolve) => notices.scripts.close(resolve)),
      new Promise<void>((resolve) => reporter.close(resolve)),
    ]);
    ends.push(new Promise<void>((resolve) => this.#balancer.stop(resolve)));
    ends.push(this.#fifos.close());
    ends.push(new Promise<void>((resolve) => this.#mails.close(resolve)));
    const done = Promise.all(ends).then(() => {});
    void settledInTime(done, STOP_LIMIT_MS, this.#ports.clock).then(() => onStopped());
  }

  /** Tells the balancer which addresses are held, once for all changes of a turn. */
  #updateHeld(): void {
    if (this.#isHeldDue) return;
    this.#isHeldDue = true;
    queueMicrotask(() => {
      this.#isHeldDue = false;
      const holders = [...this.#units.values()].filter(({ isHolder }) => isHolder);
      this.#balancer.setHeld(new Set(holders.flatMap((it) => it.unit.nodes)));
    });
  }

  #serve(unit: LeaseUnit, config: VipConfig): Reporter {
    const { clock, wallMs, openEnsemble } = this.#ports;
    const before = this.#units.get(unit.name);
    const addresses = unit.nodes;
    const { password } = unit.instances[0]!;
    const reporterKey = JSON.stringify([config.okapi, addresses, password]);
    let reporter = before?.reporter;
    if (reporter === undefined || before?.reporterKey !== reporterKey) {
      reporter?.close(() => {});
      reporter = new Reporter(
        config.okapi.site,
        { ...this.#self, unit: unit.name, addresses },
        { clock, wallMs, ensemble: openEnsemble(config, password) },
      );
    }
    const onProblems = (): void => {
      const served = this.#units.get(unit.name);
      if (served !== undefined) this.#report(served);
    };
    const notices =
      before?.notices ?? new UnitNotices({ ...this.#ports, mails: this.#mails }, onProblems);
    const initial = { problem: null, health: null, kernelFault: null, isHolder: false };
    const state = before ?? { ...initial, changeCounts: new Map() };
    this.#units.set(unit.name, { ...state, unit, notices, reporter, reporterKey });
    return reporter;
  }

  #onCheck({ kind, name, reading, detail }: CheckChange): void {
    // keepalived's words, for rules that match them in the log.
    const result = reading === true ? 'succeeded' : `failed (${detail})`;
    const script = `VRRP_Script(${name}) ${result}`;
    this.#ports.log(kind === 'script' ? script : `${kind} ${name}: ${detail}`);
    for (const unit of this.#tracking.get(definitionKey({ kind, name })) ?? []) {
      const served = this.#units.get(unit);
      if (served !== undefined) this.#update(served);
    }
  }

  #update(served: ServedUnit): void {
    const checked = healthOf(served.unit, (tracker) => this.#checks.readingOf(tracker));
    const health =
      checked !== null && this.#delay.isRunning ? { ...checked, isDelayed: true } : checked;
    if (health !== null && JSON.stringify(health) !== JSON.stringify(served.health)) {
      this.#logPriority(served, health);
      if (!health.isFaulty) this.#fifos.onPriority(served.unit, health.priority);
      served.health = health;
      this.#onHealth(served.unit.name, health);
    }
    this.#report(served);
  }

  #logPriority({ unit, health }: ServedUnit, { priority, isFaulty }: Health): void {
    const before = health?.priority ?? 0;
    if (health === null || health.isFaulty || isFaulty || before === priority) return;
    for (const { name } of unit.instances) {
      this.#ports.log(`(${name}) Changing effective priority from ${before} to ${priority}`);
    }
  }

  #report({ unit, health, kernelFault, problem, reporter, notices }: ServedUnit): void {
    const failed = unit.instances.flatMap((instance) =>
      trackersIn(unit, instance).map((tracker) => this.#checks.problemOf(tracker)),
    );
    // Packets to any address can have a mark.
    const virtualServers = this.#balancer.reports.filter(
      ({ ip, fwmark }) => unit.nodes.includes(ip) || fwmark !== undefined,
    );
    const balancing = virtualServers.length === 0 ? [] : this.#balancer.problems;
    const diagnostics = this.#settings?.diagnostics ?? [];
    const all = [
      problem,
      this.#ensembleProblem,
      ...failed,
      ...notices.scripts.problems,
      ...balancing,
      ...diagnostics,
    ];
    const problems = [...new Set(all.filter((it) => it !== null))];
    const priority = kernelFault === null ? (health?.priority ?? 0) : 0;
    reporter.setStanding({ priority, problems, virtualServers });
  }
}
