import { CreateMode } from '../../../protocol/create-mode.ts';
import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import {
  type Applications,
  EnsembleRun,
  type EnsembleRunOptions,
} from '../ensemble/ensemble-run.ts';
import { BURST_PATHS, Burst } from './burst.ts';
import { Leadership } from './checkers/leadership.ts';
import { Liveness, PROBE_PATH } from './checkers/liveness.ts';
import { Queues } from './checkers/queues.ts';
import { StatusTruth } from './checkers/status-truth.ts';
import { drawOverload, type OverloadProfile, toEnsembleProfile } from './overload-profile.ts';
import { Stage } from './stage.ts';
import { causeTrouble } from './troubles.ts';

export type OverloadRunOptions = Pick<
  EnsembleRunOptions,
  'seed' | 'sabotage' | 'narrativeLines'
> & {
  /** Settings that replace those of the seed. */
  readonly profile?: Partial<OverloadProfile>;
};

/** Returns a run of an ensemble with a burst of large writes, and with slow or sick machines. */
export function overloadRun(options: OverloadRunOptions): EnsembleRun {
  const { seed } = options;
  const profile = { ...drawOverload(seed, new Random(seed).fork()), ...options.profile };
  return new EnsembleRun({
    ...options,
    profile: toEnsembleProfile(profile),
    applications: (run) => new Overload(new Stage(run, profile)),
  });
}

const CHECK_MS = 100;
const START_MS = 30_000;

class Overload implements Applications {
  readonly filter = 'overload';
  readonly hosts = [];
  readonly #stage: Stage;

  constructor(stage: Stage) {
    this.#stage = stage;
  }

  start(): void {
    this.#stage.world.count(this.#stage.profile.trouble);
  }

  async runFaults(): Promise<void> {
    const { world, profile } = this.#stage;
    const queues = new Queues(this.#stage);
    try {
      await this.#createNodes();
      await this.#overload(queues);
    } finally {
      queues.end();
      world.tell('world', `the profile was ${JSON.stringify(profile)}`);
    }
  }

  endFaults(): void {
    this.#stage.end();
  }

  async finish(): Promise<void> {}

  async #createNodes(): Promise<void> {
    const { all, serves } = this.#stage.machines;
    await this.#until('the members do not serve', () => all.every(serves));
    const client = this.#stage.addClient(all[0]!.name);
    await this.#until('there is no session', () => client.isConnected);
    for (const path of [PROBE_PATH, ...BURST_PATHS]) {
      client.send({ kind: 'create', path, data: path, mode: CreateMode.PERSISTENT });
    }
    await this.#until('no writes go through', () => client.sentCount === 0);
  }

  async #overload(queues: Queues): Promise<void> {
    const stage = this.#stage;
    const { world, machines, profile, clients } = stage;
    const burst = new Burst(stage);
    const leadership = new Leadership(stage);
    const checkers = [leadership, queues, new Liveness(stage, burst, leadership)];
    const status = new StatusTruth(stage);
    stage.every(CHECK_MS, () => {
      for (const checker of checkers) checker.check();
    });
    stage.every(profile.tickTimeMs, () => {
      status.check().catch((error) => world.fail(error));
    });
    await this.#until('there is no session', () => clients.every((it) => it.isConnected));
    await world.run(world.random.below(2 * profile.tickTimeMs));
    await causeTrouble(stage, burst, leadership);
    // `Liveness` limits the time of the burst.
    await world.runUntil(() => burst.isDone || !machines.hasWorkingMajority, Infinity);
    // Timeouts that the burst has started may still strike.
    await world.run(machines.syncLimitMs);
    machines.set(machines.all, 'well');
    await world.runUntil(() => burst.isDone && world.nowMs > machines.settledAtMs, Infinity);
    await world.run(2 * profile.tickTimeMs);
  }

  async #until(problem: string, isSo: () => boolean): Promise<void> {
    if (!(await this.#stage.world.runUntil(isSo, START_MS)))
      throw new Violation('Convergence', problem);
  }
}
