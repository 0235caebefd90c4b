import { type TestContext, test } from 'node:test';
import { FastLeaderElection } from '../../../election/vote/fast-leader-election.ts';
import { Learner } from '../../../election/zab/learner.ts';
import { LearnerHandler } from '../../../election/zab/learner-handler.ts';
import { LeaderSilence } from '../../../election/zab/silence.ts';
import { Resignation } from '../../../server/replica/role/leader/resignation.ts';
import { wrap } from '../checkers/wrap.ts';
import { firstFailure } from '../runner.ts';
import type { Choices } from './plan.ts';
import { sickRun } from './sick-run.ts';

type PlantedBug = Choices & {
  /** Plants the bug in all servers, until the test ends. */
  readonly plant: (t: TestContext) => unknown;
  /** The property that the bug must violate in one of the seeds. */
  readonly property: string;
};

const SEEDS = 20;

const PLANTED: Readonly<Record<string, PlantedBug>> = {
  'keep a leader that is short of disk': {
    plant: (t) => t.after(wrap(Resignation.prototype, 'yieldIfShort', () => {})),
    property: 'OthersCommit',
    sickness: 'short of disk',
    phase: 'steady',
  },
  'elect a leader again that nobody can connect to': {
    plant: (t) =>
      t.after(
        wrap(FastLeaderElection.prototype, 'step', ([, input], original) => {
          if (input.kind === 'look') Object.assign(input, { suspect: undefined });
          return original();
        }),
      ),
    property: 'OthersCommit',
    sickness: 'quorum port dropped',
    phase: 'steady',
  },
  'wait for initLimit for a leader that freezes when it is elected': {
    plant: (t) => t.mock.getter(Learner.prototype, 'startLimitMs', () => null),
    property: 'OthersCommit',
    sickness: 'frozen',
    phase: 'FOLLOWERINFO',
  },
  'stay with a frozen leader although a restarted follower could help to replace it': {
    plant: (t) => t.after(wrap(LeaderSilence.prototype, 'onVoterLooking', () => {})),
    property: 'OthersCommit',
    sickness: 'frozen',
    phase: 'FOLLOWERINFO',
  },
  'take a leader with a slow disk for silent': {
    plant: (t) => t.after(wrap(LearnerHandler.prototype, 'keepAlive', () => {})),
    property: 'NoNeedlessElection',
    sickness: 'slow disk',
    phase: 'FOLLOWERINFO',
  },
};

for (const [bug, { plant, property, ...choices }] of Object.entries(PLANTED)) {
  test(`the checkers find within ${SEEDS} seeds: ${bug}`, async (t) => {
    let lastSeed = 0;
    const run = (seed: number): Promise<unknown> => {
      lastSeed = seed;
      return sickRun({ seed, victim: 'leader', ...choices }).run();
    };
    await t.test('with the bug', async (t) => {
      plant(t);
      t.diagnostic((await firstFailure(SEEDS, run, (it) => it.property === property)).summary);
    });
    await t.test('the same seed passes without it', async () => void (await run(lastSeed)));
  });
}
