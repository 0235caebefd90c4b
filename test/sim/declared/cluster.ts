import type { Zxid } from '../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { wrap } from '../checkers/wrap.ts';
import { Ensemble, type EnsembleOptions, QUIET_ENSEMBLE } from '../ensemble/ensemble.ts';
import { EnsembleCheckers } from '../ensemble/ensemble-checkers.ts';
import type { Sabotage } from '../ensemble/ensemble-run.ts';
import type { SimMember, Volume } from '../ensemble/sim-member.ts';
import { World } from '../ensemble/world.ts';
import { checkKeptWrites } from './checkers/kept-writes.ts';
import { endAtForgottenEpoch, endAtLimit } from './checkers/limits.ts';
import { checkTree } from './checkers/one-tree.ts';
import { Rollbacks } from './checkers/rollbacks.ts';
import { VolumeLedger } from './checkers/volume-ledger.ts';
import { idsOf, Voters } from './checkers/voters.ts';
import { SizeReads } from './size-reads.ts';
import { StatefulSet, type StatefulSetOptions } from './stateful-set.ts';
import { Writer } from './writer.ts';

/** Number of server lines. */
export const MAX_SIZE = 9;

export type ClusterOptions = {
  readonly seed?: number;
  readonly ensemble?: Partial<EnsembleOptions>;
  readonly pods?: Partial<StatefulSetOptions>;
  /** Beginning of the paths of the writer's records. */
  readonly prefix?: string;
  readonly sabotage?: Sabotage | undefined;
  readonly narrativeLines?: number | undefined;
};

/** Data from before the ensemble: some of its znodes, and the zxid up to which it is needed. */
export type Inherited = { readonly paths: readonly string[]; readonly zxid: Zxid };

/** Time in which an expected state must be reached without faults, in ms. */
export const PATIENCE_MS = 90_000;
/** The chart's grace period, in ms. */
export const GRACE_MS = 60_000;
/** Longest pause of writes that a change of the size may cause, in ms. */
const MAX_PAUSE_MS = 2000;

/** Nine machines under a StatefulSet that has no pods yet, with a writer and all checkers. */
export class Cluster {
  readonly world: World;
  readonly checkers: EnsembleCheckers;
  readonly ensemble: Ensemble;
  readonly set: StatefulSet;
  readonly reads: SizeReads;
  readonly ledger: VolumeLedger;
  readonly voters: Voters;
  readonly rollbacks: Rollbacks;
  readonly writer: Writer;
  /** Null if the ensemble begins empty. */
  inherited: Inherited | null = null;
  /** Whether the checkers observe the servers that start from now on. */
  isModelled = true;

  constructor(options: ClusterOptions = {}) {
    const { seed = 1, prefix = '/record-', ensemble, pods, sabotage, narrativeLines } = options;
    const world = new World(new Random(seed), narrativeLines);
    const checkers = new EnsembleCheckers(world, sabotage);
    this.world = world;
    this.checkers = checkers;
    this.ensemble = new Ensemble(
      { ...QUIET_ENSEMBLE, ...ensemble, voterCount: MAX_SIZE, observerCount: 0, hasFiles: true },
      world,
      {
        onRecovered: (member, peer) => this.#watch(member, peer),
        onTurn: (member) => checkers.onTurn(member),
        onEnded: (member) => checkers.onEnded(member),
      },
    );
    const usual = { startMs: 500, graceMs: GRACE_MS, hidesNames: false, lookupMs: 0 };
    this.set = new StatefulSet({ ...usual, hasSidecar: false, ...pods }, world, this.ensemble);
    this.reads = new SizeReads(world, this.set, this.ensemble.members);
    this.ledger = new VolumeLedger(checkers.proposals);
    this.voters = new Voters(this);
    this.rollbacks = new Rollbacks(this);
    this.writer = new Writer({
      world,
      network: this.ensemble.network,
      observer: checkers,
      address: '10.0.1.1',
      prefix,
      servers: () => this.hostsOf(this.set.ready),
    });
    this.writer.start();
  }

  /** The leader of the last epoch; undefined if it leads no more. */
  get leader(): SimMember | undefined {
    return this.ensemble.members.find((member) => {
      const probe = this.checkers.probeOf(member);
      return probe?.isLeading === true && probe.epoch === this.checkers.proposals.lastEpoch;
    });
  }

  /** Whether exactly the declared servers run and vote, all are ready, and none waits. */
  get isSettled(): boolean {
    const { declared } = this.set;
    const wanted = `${declared.map(({ sid }) => sid)}`;
    const agrees = ({ peer }: SimMember): boolean =>
      peer?.member != null &&
      peer.member.joining.waitsFor == null &&
      `${idsOf(peer.member.membership.committed)}` === wanted;
    return `${this.voters.ids}` === wanted && declared.every(agrees) && this.set.isRolledOut;
  }

  /** Returns hosts for observed clients, at least one. The checkers model no standalone server. */
  hostsOf(members: readonly SimMember[]): readonly string[] {
    const hosts = members
      .filter((it) => this.set.templateOf(it) !== 1 && !this.rollbacks.isSuspect(it))
      .map(({ name }) => name);
    return hosts.length > 0 ? hosts : ['no-endpoint'];
  }

  /** Destroys a pod with its volume. The next one gets an empty volume, or `foreign`. */
  loseVolume(member: SimMember, foreign?: Volume): void {
    const kind = foreign === undefined ? 'empty' : 'foreign';
    this.#replace(member, foreign ?? member.emptyVolume());
    this.ledger.onReplaced(member, kind);
    this.rollbacks.onReplaced(member, 'other volume');
    this.voters.onVolumeLost();
    this.world.tell(member.name, `loses its volume; the next one is ${kind}`);
    this.world.count(`${kind} volumes`);
  }

  /** Destroys a pod. The next one gets an earlier copy of its volume. */
  rollBack(member: SimMember, copy: Volume): void {
    this.#replace(member, copy);
    // The ledger learns what the copy has when a server starts on it.
    this.ledger.onReplaced(member, 'empty');
    this.rollbacks.onReplaced(member, 'earlier copy');
    this.world.tell(member.name, 'has its volume rolled back');
    this.world.count('volumes rolled back');
  }

  #replace(member: SimMember, volume: Volume): void {
    // Before the first leader, only the first server can have data.
    this.voters.hasLostOnlyVoter ||= `${member.sid}` === (`${this.voters.ids}` || '1');
    this.set.destroy(member);
    member.mount(volume);
    this.checkers.directories.forget(member);
  }

  /** @throws Violation of Convergence if `isSo` does not become true in time */
  async until(what: string, isSo: () => boolean): Promise<void> {
    if (await this.world.runUntil(isSo, PATIENCE_MS)) return;
    throw new Violation('Convergence', `expected ${what}, but ${this.describe()}`);
  }

  /** Waits until the ensemble is as declared, and has acknowledged further writes. */
  async settle(): Promise<void> {
    await this.until('the declared voters', () => this.isSettled);
    await this.write();
  }

  async resize(size: number): Promise<void> {
    this.set.scale(size);
    await this.settle();
  }

  /** Waits until a write that is sent from now on is acknowledged. */
  async write(): Promise<void> {
    const { records } = this.writer;
    const before = records.length;
    await this.until('writes', () => records.length > before + 1);
  }

  /** Checks WritesGoOn from now on: the writer pauses for less than 2 s. */
  forbidPauses(): void {
    const { pauseMs } = this.writer;
    if (pauseMs < MAX_PAUSE_MS) this.world.in(MAX_PAUSE_MS - pauseMs, () => this.forbidPauses());
    else this.world.fail(new Violation('WritesGoOn', `none for ${pauseMs} ms; ${this.describe()}`));
  }

  /** Returns the state of all pods, for the report of a failure. */
  describe(): string {
    const pods = this.set.present.map((it) => {
      const member = it.peer?.member;
      if (member == null) return `${it.name}: ${it.peer?.mode ?? 'down'}`;
      const { committed, proposed } = member.membership;
      const waits = member.declared === null ? 'static' : member.joining.waitsFor;
      return `${it.name}: ${it.peer?.mode ?? member.state} in [${idsOf(committed)}], next [${idsOf(proposed)}]; ${waits}`;
    });
    return [`size ${this.set.size} has voters [${this.voters.ids}]`, ...pods.sort()].join('\n    ');
  }

  #watch(member: SimMember, peer: QuorumPeer): void {
    if (!this.isModelled) return;
    this.ledger.watch(member, peer);
    if (peer.member === null) return;
    const { rollbacks } = this;
    if (!rollbacks.hasSplitOff(member)) this.checkers.onRecovered(member, peer);
    // The model knows no foreign history, so such a leader is judged when it passes that on.
    for (const method of ['replace', 'append'] as const) {
      wrap(peer.replica, method, (_args, original) => {
        const leader = this.ensemble.member(peer.member!.leaderId!);
        this.#check(() => rollbacks.onSync(member, leader));
        const isForeign = this.ledger.isForeign(leader) && !rollbacks.hasSplitOff(leader);
        if (isForeign && leader.peer !== null) this.#checkLeader(leader);
        return original();
      });
    }
    wrap(peer.member, 'serve', ([{ mode }, epoch], original) => {
      this.#check(() => rollbacks.onServe(member, epoch));
      if (rollbacks.hasSplitOff(member)) return void original();
      if (mode === 'leader') this.#checkLeader(member);
      this.#check(() => checkTree(this, member));
      if (mode === 'leader') this.#check(() => endAtForgottenEpoch(this, epoch));
      original();
      if (mode === 'leader') this.#check(() => this.voters.onLeading(member));
    });
  }

  #checkLeader(leader: SimMember): void {
    this.#check(() => endAtLimit(this, leader));
    this.#check(() => checkKeptWrites(this, leader));
    // Only members have the session keys (docs/guarantees.md#lost-and-damaged-files).
    const voters = this.voters.ids.map((id) => this.ensemble.member(id));
    if (voters.includes(leader) || !voters.every((it) => this.ledger.hasLost(it))) return;
    for (const key of this.checkers.tree.sessions.keys()) this.checkers.keyless.add(key);
  }

  /** A violation fails the run, and not the server in which it is found. */
  #check(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.world.fail(error);
    }
  }
}
