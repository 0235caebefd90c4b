import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { leadWithoutWatermarks } from '../ensemble/mixed-releases.ts';
import { mustReach, runSeeds } from '../runner.ts';
import { HARMLESS, PHASES, SICKNESSES } from './plan.ts';
import { sickRun } from './sick-run.ts';

const SEEDS = usualOrFull(50, 200);

test(`one sick member stops no other one, in any phase (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => sickRun({ seed }).run());
  mustReach(total, [...PHASES, ...SICKNESSES, ...HARMLESS, 'leader', 'learner', 'successor']);
});

for (const [what, seeds] of [
  ['a restarted follower joins while the election port of the other one drops packets', [86]],
  ['an observer that is promoted while a follower is sick needs no second election', [466, 513]],
  ['a new leader waits for a promoted observer that connects again', [733485815]],
  ['a leader restarts in time although its successor is frozen', [1501070872]],
  ['a leader is replaced while the promotion of an observer is pending', [255]],
  ['a leader-elect that can send and not receive steps down', [95, 197]],
  ['a leader-elect that was frozen joins its successor', [286, 497]],
  ['a successor that was frozen joins the leader that has replaced it', [1357375950]],
  ['a leader does not wait for its successor to leave if that is cut off', [234, 386]],
  ['an observer leaves a silent leader that has announced a negative limit', [934301307]],
  ['a learner does not wait for a leader-elect that cannot hear it', [934301898]],
  ['a learner counts the first limit that it hears in short steps', [482116074]],
  ['a leader-elect does not wait for a vote that a restart has lost', [179508938]],
  ['a leader that is stopping is not elected again when its successor fails', [1340537064]],
  ['a leader-elect gives up at the first step after it has become replaceable', [1340538308]],
  ['a quorum commits while a voter cannot reach the election port of its leader', [179508872]],
] as const) {
  test(what, async () => {
    await runSeeds(seeds, (seed) => sickRun({ seed }).run());
  });
}

test('a leader-elect does not wait for a voter that has restarted with its epoch', async () => {
  await runSeeds([179508938], (seed) => sickRun({ seed, sabotage: leadWithoutWatermarks }).run());
});
