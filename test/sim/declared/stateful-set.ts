import type { Random } from '../../support/random.ts';
import type { Ensemble } from '../ensemble/ensemble.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { World } from '../ensemble/world.ts';

/** What a pod runs: `declaredSize`, or a number of static server lines; one means standalone. */
export type Template = 'declared' | number;

export type StatefulSetOptions = {
  /** Maximum time from the creation of a pod to the start of its server, in ms. */
  readonly startMs: number;
  /** Time from SIGTERM to SIGKILL, in ms. */
  readonly graceMs: number;
  /** Whether a name is unknown while it has no pod. Otherwise connections are refused. */
  readonly hidesNames: boolean;
  /** Maximum time for which a new pod finds no other host, and none finds it, in ms. */
  readonly lookupMs: number;
  /** Whether a pod refuses new connections from SIGTERM on, as behind a service mesh's proxy. */
  readonly hasSidecar: boolean;
};

type Pod = {
  readonly template: Template;
  /** When a server that is not running starts. */
  startAtMs: number;
  /** When its name lookups begin to work. */
  readonly knownAtMs: number;
  /** End of the grace period; null unless the pod is being deleted. */
  killAtMs: number | null;
};

/** Interval of the controller's loop, in ms. */
const RECONCILE_MS = 50;
/** Time after which a server that has ended is restarted, in ms. */
const RESTART_MS = 2000;

/**
 * A StatefulSet with `podManagementPolicy: Parallel`, and its kubelets. It keeps pods for the first
 * `size` servers, deletes all others at once, and replaces outdated ones from the last to the
 * first. A deletion cannot be cancelled. Volumes are kept.
 */
export class StatefulSet {
  options: StatefulSetOptions;
  template: Template = 'declared';
  /** Servers that do not start, as if their pods could not be scheduled. */
  readonly pending: Set<number> = new Set();
  readonly #world: World;
  readonly #ensemble: Ensemble;
  readonly #random: Random;
  readonly #pods = new Map<SimMember, Pod>();
  readonly #sizes = [{ fromMs: -Infinity, size: 0 }];

  constructor(options: StatefulSetOptions, world: World, ensemble: Ensemble) {
    this.options = options;
    this.#world = world;
    this.#ensemble = ensemble;
    this.#random = world.random.fork();
    for (const member of ensemble.members) this.#remove(member);
    this.#reconcile();
  }

  get size(): number {
    return this.#sizes.at(-1)!.size;
  }

  sizeAt(ms: number): number {
    return this.#sizes.findLast(({ fromMs }) => fromMs <= ms)!.size;
  }

  scale(size: number): void {
    this.#world.tell('operator', `scales from ${this.size} to ${size}`);
    this.#sizes.push({ fromMs: this.#world.nowMs, size });
  }

  get declared(): readonly SimMember[] {
    return this.#ensemble.members.slice(0, this.size);
  }

  /** The servers that have a pod, also one that is being deleted. */
  get present(): readonly SimMember[] {
    return [...this.#pods.keys()];
  }

  /** The endpoints of the Service. */
  get ready(): readonly SimMember[] {
    return this.present.filter((member) => this.#isReady(member));
  }

  /** Whether exactly the declared pods exist, and all are up to date and ready. */
  get isRolledOut(): boolean {
    const isDone = (member: SimMember): boolean =>
      this.templateOf(member) === this.template && this.#isReady(member);
    return this.#pods.size === this.size && this.declared.every(isDone);
  }

  /** Returns undefined for a server without a pod. */
  templateOf(member: SimMember): Template | undefined {
    return this.#pods.get(member)?.template;
  }

  /** Deletes a pod gracefully. A declared one is created again. */
  delete(member: SimMember): void {
    const pod = this.#pods.get(member);
    if (pod === undefined || pod.killAtMs !== null) return;
    pod.killAtMs = this.#world.nowMs + this.options.graceMs;
    member.isDisabled = true;
    if (this.options.hasSidecar) this.#ensemble.network.setNewConnections(member.name, 'refused');
  }

  /** Deletes a pod at once, as when its machine is gone. */
  destroy(member: SimMember): void {
    member.stop('crash');
    this.#remove(member);
  }

  #isReady(member: SimMember): boolean {
    const { peer, ops } = member;
    if (peer?.mode == null || this.#pods.get(member)?.killAtMs !== null) return false;
    return !member.isPaused && ops!.http.readiness().every(({ problem }) => problem === null);
  }

  #reconcile(): void {
    for (const member of this.#ensemble.members) {
      if (member.sid > this.size || member.isStopping) this.delete(member);
      const pod = this.#pods.get(member);
      if (pod !== undefined && this.#world.nowMs >= pod.knownAtMs) {
        this.#ensemble.network.setLookups(member.name, 'current');
      }
      if (pod === undefined) {
        if (member.sid <= this.size) this.#create(member);
      } else if (pod.killAtMs === null) this.#keepRunning(member, pod);
      else this.#terminate(member, pod.killAtMs);
    }
    const outdated = this.declared.findLast((it) => this.templateOf(it) !== this.template);
    if (outdated && this.declared.slice(outdated.sid).every((it) => this.#isReady(it))) {
      this.delete(outdated);
    }
    this.#world.in(RECONCILE_MS, () => this.#reconcile());
  }

  #create(member: SimMember): void {
    const { template } = this;
    const lines = this.#ensemble.initialMembers.split('\n');
    const own =
      template === 'declared'
        ? [...lines, 'declaredSize=statefulset/zk']
        : lines.slice(0, template === 1 ? 0 : template);
    member.configure(this.#ensemble.configOf(own));
    const startAtMs = this.#world.nowMs + this.#random.between(0, this.options.startMs);
    const { lookupMs } = this.options;
    const knownAtMs = lookupMs === 0 ? 0 : startAtMs + this.#random.between(lookupMs / 2, lookupMs);
    if (lookupMs > 0) this.#ensemble.network.setLookups(member.name, 'lagging');
    this.#pods.set(member, { template, startAtMs, knownAtMs, killAtMs: null });
  }

  #keepRunning(member: SimMember, pod: Pod): void {
    const { nowMs } = this.#world;
    if (!member.isUp && nowMs >= pod.startAtMs && !this.pending.has(member.sid)) {
      this.#ensemble.network.setResolvable(member.name, true);
      member.isDisabled = false;
      member.start();
    }
    if (member.isUp) pod.startAtMs = nowMs + RESTART_MS;
  }

  #terminate(member: SimMember, killAtMs: number): void {
    if (!member.isUp) {
      this.#remove(member);
    } else if (this.#world.nowMs >= killAtMs) {
      this.#world.count('killed after the grace period');
      member.stop('kill');
    } else if (!member.isStopping && !member.isPaused) {
      member.shutDown();
    }
  }

  #remove(member: SimMember): void {
    this.#pods.delete(member);
    this.#ensemble.network.setNewConnections(member.name, 'accepted');
    member.isDisabled = true;
    if (this.options.hidesNames) this.#ensemble.network.setResolvable(member.name, false);
  }
}
