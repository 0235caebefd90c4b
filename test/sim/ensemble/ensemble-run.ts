import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { compareInt64, equalInt64, int64Key } from '../../../protocol/int64.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { type Counts, RunFailure } from '../runner.ts';
import { ClientLoad, type NextOperation } from './client-load.ts';
import { Ensemble } from './ensemble.ts';
import { EnsembleCheckers } from './ensemble-checkers.ts';
import { endEpochsAfter } from './epoch-end.ts';
import { Faults } from './faults.ts';
import { HandOvers } from './hand-overs.ts';
import { KeeperKeys } from './keeper-keys.ts';
import { KeeperWorkload } from './keeper-workload.ts';
import { MemberChanges } from './member-changes.ts';
import { MixedReleases } from './mixed-releases.ts';
import { completeProfile, drawProfile, type Profile, ZAB } from './profile.ts';
import { SessionEnds } from './session-ends.ts';
import type { SimMember } from './sim-member.ts';
import { VolumeFaults } from './volume-faults.ts';
import { Workload } from './workload.ts';
import { World } from './world.ts';

export type EnsembleRunOptions = {
  readonly seed: number;
  /** Settings that replace those of the seed. */
  readonly profile?: Partial<Profile>;
  /** Injects a bug into a server after its recovery and before its start. */
  readonly sabotage?: Sabotage;
  /** Maximum number of lines in the narrative. */
  readonly narrativeLines?: number;
  /** Creates programs that use the ensemble beside the clients of the run. */
  readonly applications?: (run: EnsembleRun) => Applications;
};

/** Programs with their own clients and checkers, which are exposed to the faults of a run. */
export interface Applications {
  /** Value of `--filter` that repeats the run. */
  readonly filter: string;
  /** Hosts on which the programs run at present. */
  readonly hosts: readonly { readonly name: string }[];
  start(): void;
  /** Runs the phase with faults, if its length is not `faultyMs`. */
  runFaults?(): Promise<void>;
  /** Called at the end of the phase with faults. */
  endFaults(): void;
  /** Checks progress in the recovered ensemble, and closes all sessions of the programs. */
  finish(): Promise<void>;
}

export type Sabotage = (peer: QuorumPeer, member: SimMember) => void;

/** Time in which an ensemble without faults must recover, in ms. */
const CONVERGENCE_MS = 30_000;

/**
 * Simulates an ensemble with clients, determined by one seed. During a phase with faults, no
 * guarantee may be violated. After it, everything must work again.
 */
export class EnsembleRun {
  readonly world: World;
  readonly checkers: EnsembleCheckers;
  readonly ensemble: Ensemble;
  readonly load: ClientLoad;
  readonly #seed: number;
  /** Value of `--filter` that repeats this run. */
  readonly #filter: string;
  readonly #profile: Profile;
  readonly #workload: Workload;
  readonly #faults: Faults;
  readonly #volumeFaults: VolumeFaults;
  readonly #memberChanges: MemberChanges | null;
  readonly #handOvers: HandOvers | null;
  readonly #sessionEnds: SessionEnds | null;
  readonly #keeperWorkload: KeeperWorkload | null;
  readonly #keeperKeys: KeeperKeys | null;
  readonly #applications: Applications | null;

  constructor({ seed, profile, sabotage, narrativeLines, applications }: EnsembleRunOptions) {
    const random = new Random(seed);
    this.#seed = seed;
    this.#profile = completeProfile({ ...drawProfile(random.fork()), ...profile });
    this.world = new World(random, narrativeLines);
    const { epochTxnCount, mixesReleases = false } = this.#profile;
    const releases = mixesReleases ? new MixedReleases(this.world, random.fork()) : null;
    this.checkers = new EnsembleCheckers(this.world, (peer, member) => {
      if (epochTxnCount !== null) endEpochsAfter(epochTxnCount, peer);
      releases?.onRecovered(member, peer);
      sabotage?.(peer, member);
    });
    if (this.#profile.volumeFaults.length === 0)
      this.checkers.checkPromises(this.#profile.ensemble);
    this.ensemble = new Ensemble(this.#profile.ensemble, this.world, this.checkers);
    this.load = new ClientLoad({
      world: this.world,
      network: this.ensemble.network,
      observer: this.checkers,
      profile: this.#profile,
      servers: () => this.ensemble.members.map(({ name }) => name),
    });
    this.#workload = new Workload(random.fork(), this.#profile.maxValueBytes);
    this.#volumeFaults = new VolumeFaults({
      world: this.world,
      ensemble: this.ensemble,
      checkers: this.checkers,
      kinds: this.#profile.volumeFaults,
    });
    this.#faults = new Faults({
      world: this.world,
      ensemble: this.ensemble,
      profile: this.#profile,
      isLeading: (member) => this.checkers.probeOf(member)?.isLeading === true,
      onProposal: (listener) => this.checkers.proposals.listen(listener),
      onCommitted: (listener) => this.checkers.onCommitted(listener),
      clients: () => [...this.load.clients, ...(this.#applications?.hosts ?? [])],
      onFault: (fault) => this.world.count(fault),
    });
    const changes = {
      world: this.world,
      ensemble: this.ensemble,
      checkers: this.checkers,
      clients: () => this.load.clients,
    };
    // Without changes, no random numbers are drawn for them, so that these seeds remain the same.
    this.#memberChanges = this.#profile.changesMembers ? new MemberChanges(changes) : null;
    this.#handOvers = this.#profile.handsOver ? new HandOvers(this.world, this.ensemble) : null;
    this.#sessionEnds = this.#profile.endsSessions ? new SessionEnds(changes) : null;
    const { hasKeeper } = this.#profile;
    const { world, ensemble, checkers } = this;
    checkers.flags.start(ensemble.members, ensemble.initialMembers);
    this.#keeperWorkload = hasKeeper
      ? new KeeperWorkload(random.fork(), this.#workload, checkers)
      : null;
    this.#keeperKeys = hasKeeper && random.chance(70) ? new KeeperKeys(world, ensemble) : null;
    this.#applications = applications?.(this) ?? null;
    const filter = profile === ZAB ? 'zab' : 'ensemble';
    this.#filter = this.#applications?.filter ?? (hasKeeper ? 'keeper' : filter);
  }

  /** @throws RunFailure */
  async run(): Promise<Counts> {
    try {
      await this.#run();
      return this.counts;
    } catch (error) {
      const narrative = this.world.narrative.lines;
      throw new RunFailure({ seed: this.#seed, filter: this.#filter, narrative }, error);
    }
  }

  async #run(): Promise<void> {
    const onRejection = (reason: unknown): void => this.world.fail(reason);
    process.on('unhandledRejection', onRejection);
    try {
      const workload = this.#workload;
      const next: NextOperation = (client) => this.#keeperWorkload?.next(client) ?? workload.next();
      this.#keeperKeys?.start();
      this.ensemble.start();
      for (let i = 0; i < this.#profile.clientCount; i++) this.load.add(next);
      this.load.add(({ sessionId }) => workload.nextOfHolder(sessionId));
      await this.#volumeFaults.start();
      this.#memberChanges?.start();
      this.#handOvers?.start();
      this.#sessionEnds?.start();
      this.#faults.start();
      this.#applications?.start();
      await (this.#applications?.runFaults?.() ?? this.world.run(this.#profile.faultyMs));
      this.#volumeFaults.end();
      this.#memberChanges?.end();
      this.#handOvers?.end();
      this.#sessionEnds?.end();
      this.#keeperKeys?.end();
      this.#applications?.endFaults();
      this.#faults.healAll();
      this.load.phase = 'calm';
      await this.#converge();
    } finally {
      process.off('unhandledRejection', onRejection);
    }
  }

  get counts(): Counts {
    const { order, proposals, watches, life, owners } = this.checkers;
    return {
      'virtual seconds': Math.round(this.world.nowMs / 1000),
      epochs: proposals.epochCount,
      committed: proposals.committed.length,
      acknowledged: order.acknowledgedCount,
      reads: order.readCount,
      'sessions confirmed': owners.confirmedCount,
      ...this.world.counts,
      events: watches.eventCount,
      'histories restorable': this.checkers.replaced.count,
      'sessions expired': life.expiredCount,
    };
  }

  async #converge(): Promise<void> {
    const { members, options } = this.ensemble;
    const { world, checkers } = this;
    const isServing = (): boolean =>
      members.every((member) => checkers.probeOf(member)?.service != null);
    // A successor that was frozen during its hand-over waits `initLimit` if no voter looks for it.
    const servingMs = Math.max(CONVERGENCE_MS, (options.initLimitTicks + 1) * options.tickTimeMs);
    if (!(await world.runUntil(isServing, servingMs))) {
      const missing = members.filter((member) => checkers.probeOf(member)?.service == null);
      throw new Violation('Convergence', `${missing.map(({ name }) => name)} do not serve`);
    }
    // A client that was disconnected until now may still lose its session.
    const { sessionTimeoutMs, sparesSessions = false } = this.#profile;
    const settleMs = sparesSessions ? 500 : 2 * sessionTimeoutMs;
    await world.run(settleMs);
    checkers.life.allIsWell();
    checkers.flags.allIsWell();
    this.load.phase = 'well';
    await world.run(settleMs);
    const before = checkers.order.acknowledgedCount;
    const hasWritten = (): boolean => checkers.order.acknowledgedCount > before + 10;
    if (!(await world.runUntil(hasWritten, CONVERGENCE_MS))) {
      throw new Violation('Convergence', 'no writes go through');
    }
    this.load.phase = 'over';
    await this.#applications?.finish();
    const last = (): boolean => this.#difference() === null;
    if (!(await world.runUntil(last, CONVERGENCE_MS))) {
      throw new Violation('Convergence', this.#difference() ?? '');
    }
  }

  /** Returns a difference between the servers; null if there is none. */
  #difference(): string | null {
    const last = this.checkers.proposals.committed.at(-1);
    if (last === undefined) return 'nothing was committed';
    const members = QuorumConfig.parse(this.checkers.tree.members ?? this.ensemble.initialMembers);
    let leaders = 0;
    for (const member of this.ensemble.members) {
      const probe = this.checkers.probeOf(member);
      if (probe?.service == null) return `${member.name} does not serve`;
      if (member.isWitness) continue;
      const { tree, lastProcessedZxid } = probe.service.database;
      // A new epoch may have started since, without a transaction.
      const isEpochStart =
        lastProcessedZxid.lo === 0 && compareInt64(lastProcessedZxid, last.zxid) > 0;
      if (!isEpochStart && !equalInt64(lastProcessedZxid, last.zxid)) {
        return `${member.name} is at ${zxidToString(lastProcessedZxid)}, not ${zxidToString(last.zxid)}`;
      }
      if (last.digest !== null && !equalInt64(tree.digest, last.digest)) {
        throw new Violation('Digests', `${member.name} has another tree in the end`);
      }
      if (probe.isLeading && !members.voters.has(member.sid)) return `${member.name} leads others`;
      if (probe.isLeading) leaders += 1;
    }
    if (leaders !== 1) return `there are ${leaders} leaders`;
    // Without changes, each server keeps the version in its own files.
    if (this.#profile.changesMembers) {
      const configs = new Set(
        this.ensemble.members.map(({ peer }) => peer?.member?.membership.committed.text),
      );
      if (configs.size > 1) return `the servers have ${configs.size} configurations`;
    }
    const living = new Set(this.load.clients.map(({ sessionId }) => int64Key(sessionId)));
    for (const key of this.checkers.tree.sessions.keys()) {
      if (!living.has(key)) return `session ${key} lives, and its client does not`;
    }
    return null;
  }
}
