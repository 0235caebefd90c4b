/**
 * Each server goes on with the other's data folder, in the middle of a run and again: their logs
 * mean the same.
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import { limitsPath } from '../../../storage/tree/quota.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { generate } from './generate/generator.ts';
import { ROOT } from './generate/pools.ts';
import { KNOWN_DIFFERENCES, type KnownDifference } from './known-differences.ts';
import { profileOf } from './profiles.ts';
import { reportFailure } from './report.ts';
import { Runner } from './run-seed.ts';
import { freshPairs } from './server-pair.ts';
import type { Step } from './step.ts';

/** Seed 1 has every feature on, and seed 3 the default configuration. */
const SEEDS = usualOrFull([1, 3], [1, 2, 3]);
/** Steps between two exchanges. */
const STRETCH = 80;
const EXCHANGE: Step = { kind: 'restart', slot: 0, signal: 'SIGKILL' };

test("Apache ZooKeeper goes on with Okapi's data folder and Okapi with Apache ZooKeeper's, twice over", {
  skip: skipWithoutApache() || skipWithoutOkapi(),
}, async (t) => {
  const known = KNOWN_DIFFERENCES.flatMap((entry) => [entry, mirrored(entry)]);
  for (const seed of SEEDS) {
    await t.test(`seed ${seed}`, async () => {
      const pairs = freshPairs({ a: 'apache', b: 'okapi' }, { exchangeData: true });
      const runner = new Runner(pairs, { coverage: undefined, known });
      try {
        const failure = await runner.runSteps(withExchanges(seed), profileOf(seed), seed);
        assert.equal(failure === undefined ? '' : reportFailure(failure), '');
      } finally {
        await runner.stop();
      }
    });
  }
});

/** The seed's own restarts would exchange as well, at a time of their own. */
function withExchanges(seed: number): Step[] {
  const profile = profileOf(seed);
  const steps = generate({ seed, stepCount: 4 * STRETCH, profile }).filter(
    (step) => step.kind !== 'restart' && !setsOuterQuota(step),
  );
  return [0, 1, 2, 3].flatMap((i) => {
    const stretch = steps.slice(i * STRETCH, (i + 1) * STRETCH);
    return i === 3 ? stretch : [...stretch, EXCHANGE];
  });
}

/**
 * The usage of an outer quota depends on the file from which a server starts.
 * `nested-quotas.test.ts` asserts the values of both servers.
 */
function setsOuterQuota(step: Step): boolean {
  if (step.kind !== 'request' || step.request.body.record !== 'Create') return false;
  const { path } = step.request.body.value;
  return [ROOT, `${ROOT}/a`].some((outer) => path === limitsPath(outer));
}

/** After an exchange it is server A that is Okapi. */
function mirrored(entry: KnownDifference): KnownDifference {
  return { ...entry, applies: (step, a, b) => entry.applies(step, b, a) };
}
