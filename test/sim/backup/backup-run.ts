import { Random } from '../../support/random.ts';
import { Violation } from '../checkers/violation.ts';
import { World } from '../ensemble/world.ts';
import { type Counts, RunFailure } from '../runner.ts';
import { type BackupProfile, drawBackupProfile } from './backup-profile.ts';
import { Operator } from './operator.ts';
import { Site } from './site.ts';

export type BackupRunOptions = {
  readonly seed: number;
  /** Settings that replace those of the seed. */
  readonly profile?: Partial<BackupProfile>;
  readonly narrativeLines?: number;
};

const LIMIT_MS = 900_000;

/** Simulates servers with clients, a backup job and an operator, determined by one seed. */
export class BackupRun {
  readonly site: Site;
  readonly #seed: number;

  constructor({ seed, profile, narrativeLines }: BackupRunOptions) {
    const random = new Random(seed);
    const drawn = drawBackupProfile(random.fork());
    this.#seed = seed;
    this.site = new Site(new World(random, narrativeLines), { ...drawn, ...profile });
  }

  /** @throws RunFailure */
  async run(): Promise<Counts> {
    const { world } = this.site;
    const fail = (error: unknown): void => world.fail(error);
    let isDone = false;
    process.on('unhandledRejection', fail);
    try {
      new Operator(this.site).work().then(() => {
        isDone = true;
      }, fail);
      if (!(await world.runUntil(() => isDone, LIMIT_MS))) {
        throw new Violation('CommandsEnd', 'the operator is still waiting');
      }
      return { ...world.counts, 'virtual seconds': Math.round(world.nowMs / 1000) };
    } catch (error) {
      const narrative = world.narrative.lines;
      throw new RunFailure({ seed: this.#seed, filter: 'backup', narrative }, error);
    } finally {
      process.off('unhandledRejection', fail);
    }
  }
}
