import { Random } from '../../support/random.ts';
import { ClientLoad } from '../ensemble/client-load.ts';
import { Faults } from '../ensemble/faults.ts';
import { Workload } from '../ensemble/workload.ts';
import { type Counts, RunFailure } from '../runner.ts';
import { converge } from './checkers/convergence.ts';
import { HistoryLost } from './checkers/limits.ts';
import { Cluster } from './cluster.ts';
import { type DeclaredProfile, drawDeclaredProfile } from './declared-profile.ts';
import { beginRestored, beginStandalone, beginStatic } from './origins.ts';
import { PodFaults } from './pod-faults.ts';

export type DeclaredRunOptions = { readonly seed: number; readonly narrativeLines?: number };

/**
 * Simulates an ensemble with `declaredSize`, determined by one seed. While its size changes under
 * faults, no guarantee may be violated. Afterwards it must get the declared members.
 */
export class DeclaredRun {
  readonly cluster: Cluster;
  readonly profile: DeclaredProfile;
  readonly #seed: number;

  constructor({ seed, narrativeLines }: DeclaredRunOptions) {
    this.#seed = seed;
    this.profile = drawDeclaredProfile(new Random(seed).fork());
    const { base, pods } = this.profile;
    this.cluster = new Cluster({ seed, ensemble: base.ensemble, pods, narrativeLines });
  }

  /** @throws RunFailure */
  async run(): Promise<Counts> {
    const { world, checkers } = this.cluster;
    const onRejection = (reason: unknown): void => world.fail(reason);
    process.on('unhandledRejection', onRejection);
    try {
      await this.#begin();
      await this.#runFaults();
      await converge(this.cluster);
      world.count('converged');
    } catch (error) {
      if (!(error instanceof HistoryLost)) {
        const narrative = world.narrative.lines;
        throw new RunFailure({ seed: this.#seed, filter: 'declared', narrative }, error);
      }
      world.count(`ended early: ${error.message}`);
    } finally {
      process.off('unhandledRejection', onRejection);
    }
    return { acknowledged: checkers.order.acknowledgedCount, ...world.counts };
  }

  async #begin(): Promise<void> {
    const { cluster } = this;
    const { set, world } = cluster;
    const { origin, staticSize, size, isCalm } = this.profile;
    world.count(origin);
    if (origin === 'standalone') await beginStandalone(cluster);
    if (origin === 'restore') await beginRestored(cluster);
    if (origin === 'rolling upgrade' || origin === 'upgrade at once') {
      await beginStatic(cluster, staticSize);
    }
    if (origin === 'upgrade at once') for (const member of set.present) set.delete(member);
    set.scale(size);
    if (origin === 'bootstrapped' || isCalm) await converge(cluster);
    if (!isCalm) return;
    world.count('calm runs');
    cluster.forbidPauses();
  }

  async #runFaults(): Promise<void> {
    const { cluster } = this;
    const { world, ensemble, checkers, set } = cluster;
    const { base: profile } = this.profile;
    const workload = new Workload(world.random.fork(), Math.min(profile.maxValueBytes, 4096));
    const load = new ClientLoad({
      world,
      network: ensemble.network,
      observer: checkers,
      profile,
      // Unlike the writer, these clients also reach servers that are not ready.
      servers: () => cluster.hostsOf(set.present),
    });
    for (let i = 0; i < profile.clientCount; i++) load.add(() => workload.next());
    load.add(({ sessionId }) => workload.nextOfHolder(sessionId));
    const faults = new Faults({
      world,
      ensemble,
      profile,
      targets: () => (set.present.length > 0 ? set.present : ensemble.members),
      isLeading: (member) => checkers.probeOf(member)?.isLeading === true,
      onProposal: (listener) => checkers.proposals.listen(listener),
      onCommitted: (listener) => checkers.onCommitted(listener),
      clients: () => load.clients,
      onFault: (fault) => world.count(fault),
    });
    const podFaults = new PodFaults(cluster, this.profile);
    await podFaults.start();
    faults.start();
    await world.run(profile.faultyMs);
    podFaults.end();
    faults.healAll();
    load.phase = 'over';
    for (const client of load.clients) client.die();
  }
}
