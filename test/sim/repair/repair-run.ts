import { comparePositions } from '../../../storage/metadata/witness-files.ts';
import { Random } from '../../support/random.ts';
import type { Sabotage } from '../ensemble/ensemble-run.ts';
import { Faults } from '../ensemble/faults.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { type Counts, RunFailure } from '../runner.ts';
import { checkReasons } from './checkers/reasons.ts';
import { DamageFaults, DETECTABLE } from './damage-faults.ts';
import { drawRepairProfile, type RepairProfile } from './repair-profile.ts';
import { positionOf, Site } from './site.ts';

export type RepairRunOptions = {
  readonly seed: number;
  readonly sabotage?: Sabotage;
  readonly narrativeLines?: number;
};

/**
 * Simulates damaged volumes, determined by one seed. While a minority is damaged under other
 * faults, no guarantee may be violated. Afterwards each member must return without an operator.
 */
export class RepairRun {
  readonly site: Site;
  readonly profile: RepairProfile;
  readonly #seed: number;
  readonly #random: Random;
  readonly #damages: DamageFaults;

  constructor({ seed, sabotage, narrativeLines }: RepairRunOptions) {
    this.#seed = seed;
    this.profile = drawRepairProfile(new Random(seed).fork());
    const { layout, ensemble, interruptedPercent } = this.profile;
    this.site = new Site({ seed, layout, ensemble, sabotage, narrativeLines });
    this.#random = this.site.world.random.fork();
    this.#damages = new DamageFaults(this.site, interruptedPercent);
  }

  /** @throws RunFailure */
  async run(): Promise<Counts> {
    const { site } = this;
    const { world } = site;
    const { layout } = this.profile;
    const onRejection = (reason: unknown): void => world.fail(reason);
    process.on('unhandledRejection', onRejection);
    try {
      world.tell('world', JSON.stringify(layout));
      world.count(layout.kind);
      await site.start();
      await this.#runFaults();
      await this.#runEnding();
    } catch (error) {
      const narrative = world.narrative.lines;
      throw new RunFailure({ seed: this.#seed, filter: 'repair', narrative }, error);
    } finally {
      process.off('unhandledRejection', onRejection);
    }
    return { acknowledged: site.writer.records.length, ...world.counts };
  }

  async #runFaults(): Promise<void> {
    const { site, profile } = this;
    const { world, ensemble, checkers } = site;
    const faults = new Faults({
      world,
      ensemble,
      profile,
      isLeading: (member) => checkers.probeOf(member)?.isLeading === true,
      onProposal: (listener) => checkers.proposals.listen(listener),
      clients: () => [],
      onFault: () => {},
    });
    faults.start();
    const endMs = world.nowMs + profile.faultyMs;
    while (world.nowMs < endMs) {
      await world.run(this.#random.between(1, profile.damageMs ?? profile.faultyMs));
      if (profile.damageMs !== null) await this.#damages.strikeMinority();
    }
    faults.healAll();
    // The pending ends of faults restart servers, and some traps spring.
    await world.run(2000);
    site.removeTraps();
  }

  async #runEnding(): Promise<void> {
    const { site } = this;
    const { ending } = this.profile;
    await site.converge();
    if (ending === 'outage') await this.#runOutage();
    if (ending === 'damaged majority') await this.#damageMajority();
  }

  /** Members that cannot return say why, and keep their files. */
  async #checkWaiting(): Promise<void> {
    const { site } = this;
    await checkReasons(site);
    for (const member of site.voters) site.damaged.checkFiles(member);
  }

  /**
   * Some voters miss writes. Then all stop, one of the others is damaged, and some stay down, so
   * that the damaged one could complete a quorum that lacks these writes.
   */
  async #runOutage(): Promise<void> {
    const { site } = this;
    const random = this.#random;
    const voters = this.#shuffled(site.voters);
    const minorityCount = (voters.length - 1) / 2;
    const lagging = voters.splice(0, minorityCount);
    site.world.count('outages');
    this.#stop(lagging);
    await site.write();
    this.#stop(voters);
    const victim = voters.pop()!;
    await this.#damages.strike(victim, DETECTABLE);
    this.#start([...lagging, victim, ...voters.filter(() => random.chance(20))]);
    if (random.chance(50)) {
      await site.world.run(random.below(2000));
      this.#stop([victim]);
      this.#start([victim]);
    }
    await checkReasons(site);
    this.#start(site.ensemble.members);
    await site.converge();
  }

  /**
   * All voters stop, and a majority is damaged. One of the longest histories is spared, and the
   * members may wait (docs/guarantees.md#lost-and-damaged-files).
   */
  async #damageMajority(): Promise<void> {
    const { site } = this;
    const { voters, damaged, world } = site;
    this.#stop(voters);
    const spared = await this.#longestOf(voters);
    const others = this.#shuffled(voters.filter((it) => it !== spared));
    for (const member of others.slice(0, (voters.length + 1) / 2)) {
      await this.#damages.strike(member, DETECTABLE);
    }
    const isMajority = 2 * damaged.all.length > voters.length;
    const isStuck = isMajority && voters.some((it) => damaged.lossOf(it) === 'unreadable');
    if (isMajority) world.count(isStuck ? 'majorities that wait' : 'majorities that catch up');
    this.#start(voters);
    return isStuck ? this.#checkWaiting() : site.converge();
  }

  async #longestOf(members: readonly SimMember[]): Promise<SimMember> {
    const histories = [];
    for (const member of members.filter((it) => !it.isWitness)) {
      histories.push({ member, ...(await positionOf(member)) });
    }
    return histories.sort((a, b) => comparePositions(b, a))[0]!.member;
  }

  #stop(members: readonly SimMember[]): void {
    for (const member of members) {
      member.isDisabled = true;
      member.stop(this.#random.pick(['kill', 'kill', 'crash'] as const));
    }
  }

  #start(members: readonly SimMember[]): void {
    for (const member of members) {
      member.isDisabled = false;
      member.start();
    }
  }

  #shuffled(members: readonly SimMember[]): SimMember[] {
    const rest = [...members];
    return members.map(() => rest.splice(this.#random.below(rest.length), 1)[0]!);
  }
}
