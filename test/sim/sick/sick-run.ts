import { silenceLimitOf } from '../../../election/zab/silence.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import {
  type Applications,
  EnsembleRun,
  type EnsembleRunOptions,
} from '../ensemble/ensemble-run.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import type { Flow } from '../peer-network.ts';
import { boundOf, type Limits, Liveness } from './liveness.ts';
import { ELECTION_PORT, MISSED_BYTES, Phases, QUORUM_PORT, until } from './phases.ts';
import { type Choices, drawPlan, HARMLESS, type Plan } from './plan.ts';

export type SickRunOptions = Choices &
  Pick<EnsembleRunOptions, 'seed' | 'sabotage' | 'narrativeLines'>;

/** Duration of a sickness in some runs. It exceeds `syncLimit`, and the back-offs of a member. */
const LONG_MS = 16_000;
/** Free space of a disk that is below its low-water mark, and not full. */
const LOW_BYTES = 8 << 20;
/** Linux's shortest retransmission timeout. A sender without ACKs sends nothing new after it. */
const RETRANSMIT_MS = 200;

/**
 * Returns a run in which one member falls sick in one phase, and stays so. {@link Liveness} judges
 * the others, beside the checkers of every ensemble.
 */
export function sickRun(options: SickRunOptions): EnsembleRun {
  const plan = drawPlan(new Random(options.seed ^ 0x51c4), options);
  const applications = (run: EnsembleRun): Applications => new SickMember(run, plan);
  return new EnsembleRun({ ...options, profile: plan.profile, applications });
}

class SickMember implements Applications {
  readonly filter = 'sick';
  readonly hosts = [];
  readonly #run: EnsembleRun;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #liveness: Liveness;
  /** Describes the case for a report; empty until the sickness has begun. */
  #what = '';
  #victim: SimMember | null = null;

  constructor(run: EnsembleRun, plan: Plan) {
    this.#run = run;
    this.#plan = plan;
    this.#random = run.world.random.fork();
    this.#liveness = new Liveness(run);
    for (const member of run.ensemble.members) {
      member.compacts = false;
      if (plan.phase !== 'SNAP') continue;
      // zoo.cfg allows no window of less than 500 transactions.
      member.configChanges = { ensemble: { ...member.config.ensemble!, commitLogCount: 30 } };
    }
  }

  start(): void {}

  async runFaults(): Promise<void> {
    const run = this.#run;
    const { world, ensemble } = run;
    const random = this.#random;
    const { phase, sickness } = this.#plan;
    await until(run, 'all members serve', this.#allServe);
    this.#liveness.start();
    await until(run, 'clients connect', () => this.#liveness.isReady);
    await world.run(random.below(600));
    // A member that restarts without znodes waits 2 s for a silent voter, which may have data.
    await until(run, 'the first znode', () =>
      ensemble.members.every((it) => it.isWitness || it.peer!.replica.hasZnodes),
    );
    const phases = new Phases(run, this.#plan);
    const isHarmless = HARMLESS.some((it) => it === sickness);
    await phases.reach(this.#liveness.clientOf(phases.leader), (victim) => {
      // At once, the packet of the phase is lost. A little later, it may have been answered.
      const begin = (): void => this.#begin(victim, phases.stopped);
      if (isHarmless || random.chance(50)) begin();
      else world.in(random.below(2 * ensemble.options.latencyMs[1] + 5), begin);
    });
    await until(run, 'the sickness', () => this.#what !== '');
    const ms = random.chance(20) ? LONG_MS : boundOf(ensemble) + 1000;
    if (isHarmless) await this.#expectCalm(phases.joins);
    else await this.#liveness.watch(this.#what, ms, this.#limitsOf(phases));
    for (const it of [phase, sickness, this.#plan.cause, this.#plan.victim]) world.count(it);
  }

  #limitsOf({ stopped }: Phases): Limits {
    const { phase, sickness } = this.#plan;
    const leads = (it: SimMember | null): boolean => it?.peer?.member?.peerState === 'LEADING';
    return {
      cannotJoin: ({ peer }) =>
        sickness === 'election port dropped' &&
        this.#victim?.peer?.mode === 'leader' &&
        peer?.member?.peerState === 'LOOKING',
      needsSnapshot: () => phase === 'SNAP' && leads(stopped),
    };
  }

  endFaults(): void {
    this.#run.ensemble.network.setFirewall(() => false);
  }

  finish(): Promise<void> {
    return this.#liveness.finish();
  }

  #begin(victim: SimMember, stopped: SimMember | null): void {
    const { world, ensemble } = this.#run;
    const { members, options } = ensemble;
    const { phase, cause, sickness } = this.#plan;
    this.#victim = victim;
    const others = members.filter((it) => it !== victim && it.isUp);
    // Which end of a broken link is the sick one is a matter of opinion, so neither is judged.
    const isLink = sickness.endsWith('dropped') && this.#random.chance(25);
    const peer = isLink ? this.#random.pick(others) : null;
    const how = this.#infect(victim, peer === null ? others : [peer]);
    const witness = members.some((it) => it.isWitness) ? ' with a witness' : '';
    this.#what = [
      `${phase} after ${cause}`,
      `${this.#plan.victim} ${victim.name} ${sickness}${how}${peer ? ` towards ${peer.name}` : ''}`,
      `${options.voterCount}+${options.observerCount} members${witness}`,
      `tickTime ${options.tickTimeMs}`,
    ].join(', ');
    world.tell('world', this.#what);
    if (HARMLESS.some((it) => it === sickness)) return;
    const healthy = others.filter((it) => it !== peer);
    this.#liveness.begin(healthy, stopped);
  }

  /** Returns the details that it has drawn, for a report. */
  #infect(victim: SimMember, peers: readonly SimMember[]): string {
    const { world, ensemble } = this.#run;
    const { network, members, options } = ensemble;
    const silenceMs = silenceLimitOf(options)!;
    const isPeer = (name: string): boolean =>
      peers.length > 1 ? members.some((it) => it.name === name) : peers[0]!.name === name;
    const isIn = ({ from, to }: Flow): boolean => to === victim.name && isPeer(from);
    const isOut = ({ from, to }: Flow): boolean => from === victim.name && isPeer(to);
    const isEither = (flow: Flow): boolean => isIn(flow) || isOut(flow);
    const { sickness } = this.#plan;
    switch (sickness) {
      case 'frozen':
        victim.pause();
        return '';
      case 'inbound dropped':
      case 'outbound dropped':
        return this.#drop(sickness === 'inbound dropped' ? isIn : isOut, isEither);
      case 'quorum port dropped':
      case 'election port dropped': {
        const port = sickness === 'quorum port dropped' ? QUORUM_PORT : ELECTION_PORT;
        const isOwn = this.#random.chance(50);
        const isHit = ({ listener }: Flow): boolean =>
          listener.port === port && (!isOwn || listener.host === victim.name);
        const how = this.#drop(
          (flow) => isHit(flow) && isIn(flow),
          (flow) => isHit(flow) && isEither(flow),
        );
        return `${isOwn ? ' (only its own)' : ''}${how}`;
      }
      case 'short of disk':
      case 'all short of disk':
        for (const { disk } of sickness === 'short of disk' ? [victim] : members) {
          disk.alienBytes = disk.freeBytes - LOW_BYTES;
        }
        return '';
      case 'slow disk':
        victim.isDiskHung = true;
        world.in(1.2 * silenceMs, () => {
          victim.isDiskHung = false;
        });
        return '';
      case 'slow link':
        network.bandwidth!.limit(victim.name, MISSED_BYTES / (3 * silenceMs));
        return '';
    }
  }

  /**
   * Drops one direction of connections. TCP then lacks the ACKs for the other one, which soon
   * stalls too, unless a proxy in between acknowledges the data.
   */
  #drop(isDropped: (flow: Flow) => boolean, isStalled: (flow: Flow) => boolean): string {
    const { world, ensemble } = this.#run;
    ensemble.network.setFirewall(isDropped);
    if (this.#random.chance(50)) return ' (the other direction flows)';
    world.in(RETRANSMIT_MS, () => ensemble.network.setFirewall(isStalled));
    return '';
  }

  /** The converse of the rule: a trouble that is no sickness makes no learner connect again. */
  async #expectCalm(joins: string[]): Promise<void> {
    const { world, ensemble } = this.#run;
    const boundMs = boundOf(ensemble);
    const isShort = this.#plan.sickness === 'all short of disk';
    if (isShort) {
      // The leader may notice it first, and hand over to a member that has not noticed it yet.
      await world.run(boundMs);
      joins.length = 0;
    }
    await world.run(isShort ? LONG_MS : boundMs);
    await until(this.#run, `all members serve: ${this.#what}`, this.#allServe);
    const again = joins.find((name, i) => isShort || joins.indexOf(name) < i);
    if (again === undefined) return;
    throw new Violation('NoNeedlessElection', `${this.#what}: ${again} connects to a leader again`);
  }

  readonly #allServe = (): boolean => {
    const { ensemble, checkers } = this.#run;
    return ensemble.members.every((it) => checkers.probeOf(it)?.service != null);
  };
}
