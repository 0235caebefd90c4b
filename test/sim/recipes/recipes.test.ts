import { deepEqual, notDeepEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { quietProfile, RECIPES } from './recipes-profile.ts';
import { type RecipesRunOptions, recipesRun } from './recipes-run.ts';

/** Minimum number of occurrences in all runs. A case that is not reached is not tested. */
const LEAST: Readonly<Record<string, number>> = {
  'hand-over': 50,
  'lock shared': 5,
  'lock lost': 3,
  'run reported a loss': 1,
  'crowd of callers': 2,
  'several locks acquired': 5,
  'holder vanished': 2,
  'fenced write committed': 50,
  'fenced write rejected': 10,
  'reply lost': 10,
  'wait aborted': 20,
  'client saw its session expire': 5,
  'client isolated with its server': 5,
  'item acknowledged': 2,
  'item taken after its delay': 1,
  'znode kept': 3,
  'operator deleted a znode': 3,
  'recipe with a neighbour': 2,
  'recipe in a chroot': 2,
  'recipe with an ACL': 2,
  'counter increased': 5,
  'barrier passed after waiting': 1,
  'double barrier left': 2,
  'cache reports stale': 1,
  'instance registered': 3,
  'recipe at a long name': 1,
  'recipe at a name beyond ASCII': 1,
  'recipe at a deep path': 1,
  'large value': 1,
};

/** Number of seeds in which the cases must be reached. */
const MAX_SEED_COUNT = 6 * RECIPES.length;

test('all recipes keep their guarantees under the faults of servers and clients', async () => {
  await runUntilReached(LEAST, (seed) => ({ seed }));
});

test('holders abort in time if their servers answer without a leader', async () => {
  const profile = quietProfile({
    recipe: 'lock with delay',
    clientFaults: ['client isolated with its server', 'replies delayed'],
    answersWithoutLease: true,
  });
  await runUntilReached({ 'lock lost': 3, 'lock-delay kept': 2 }, (seed) => ({ seed, profile }));
});

test('a candidate leads again after the operator has deleted its znode', async () => {
  const profile = quietProfile({
    recipe: 'election',
    clientFaults: [],
    hasOperator: true,
    processCount: 2,
  });
  await runUntilReached({ 'elected again': 1, 'lock lost': 1 }, (seed) => ({ seed, profile }));
});

test('the same seed produces the same events', async () => {
  const profile = quietProfile({
    recipe: 'semaphore',
    clientFaults: ['reply lost', 'client paused', 'client isolated'],
  });
  const eventsOf = async (seed: number): Promise<readonly string[]> => {
    const run = recipesRun({ seed, profile, narrativeLines: 100_000 });
    await run.run();
    return run.world.narrative.lines;
  };
  const first = await eventsOf(1);
  notDeepEqual(await eventsOf(2), first);
  deepEqual(await eventsOf(1), first);
});

/** Runs one seed after the other, until each case has occurred often enough. */
async function runUntilReached(
  least: Readonly<Record<string, number>>,
  optionsOf: (seed: number) => RecipesRunOptions,
): Promise<void> {
  const missing = new Map(Object.entries(least));
  for (let seed = 0; missing.size > 0; seed++) {
    ok(seed < MAX_SEED_COUNT, `too rare: ${[...missing.keys()].join(', ')}`);
    const counts = await recipesRun(optionsOf(seed)).run();
    for (const [what, count] of missing) {
      const rest = count - (counts[what] ?? 0);
      if (rest > 0) missing.set(what, rest);
      else missing.delete(what);
    }
  }
}
