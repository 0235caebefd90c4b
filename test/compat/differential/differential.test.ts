/** Okapi and Apache ZooKeeper, side by side, over fixed seeds and a few new ones. */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { Coverage } from './coverage.ts';
import { borderSteps } from './generate/borders.ts';
import { KNOWN_DIFFERENCES } from './known-differences.ts';
import { minimise } from './minimise.ts';
import { PROFILES, profileOf } from './profiles.ts';
import { listSteps, reportFailure } from './report.ts';
import { type Failure, Runner } from './run-seed.ts';
import { freshPairs } from './server-pair.ts';

/** Number of fixed seeds that reach all expected answers. */
const COVERING_SEEDS = 25;
const FIXED_SEEDS = Number(
  process.env['OKAPI_DIFFERENTIAL_SEEDS'] ?? usualOrFull(COVERING_SEEDS, 100),
);
const FRESH_SEEDS = usualOrFull(3, 5);
const STEP_COUNT = 300;
/** Looking for a short series must not make the test run for ever. */
const MINIMISE_MS = 60_000;
/** After so many failures the rest would only repeat them. */
const FAILURE_LIMIT = 3;

/**
 * Answers that the fixed seeds must have met: a generator that no longer reaches them proves
 * nothing. Rarer ones are in the table that the test prints.
 */
const EXPECTED_ANSWERS: Readonly<Record<string, readonly string[]>> = {
  create: [
    'OK',
    'NODEEXISTS',
    'NONODE',
    'BADARGUMENTS',
    'INVALIDACL',
    'NOAUTH',
    'NOCHILDRENFOREPHEMERALS',
    'MARSHALLINGERROR',
    'QUOTAEXCEEDED',
    'UNIMPLEMENTED',
  ],
  create2: ['OK', 'NODEEXISTS', 'NONODE', 'BADARGUMENTS', 'INVALIDACL', 'NOAUTH'],
  createContainer: ['OK', 'NODEEXISTS', 'NONODE', 'BADARGUMENTS'],
  createTTL: ['OK', 'NODEEXISTS', 'BADARGUMENTS', 'UNIMPLEMENTED'],
  delete: ['OK', 'NONODE', 'NOTEMPTY', 'BADVERSION', 'BADARGUMENTS', 'NOAUTH', 'MARSHALLINGERROR'],
  setData: ['OK', 'NONODE', 'BADVERSION', 'BADARGUMENTS', 'NOAUTH', 'MARSHALLINGERROR', 'closed'],
  setACL: ['OK', 'NONODE', 'BADVERSION', 'BADARGUMENTS', 'INVALIDACL', 'NOAUTH'],
  exists: ['OK', 'NONODE', 'NOAUTH', 'BADARGUMENTS', 'MARSHALLINGERROR'],
  getData: ['OK', 'NONODE', 'NOAUTH', 'MARSHALLINGERROR'],
  getChildren: ['OK', 'NONODE', 'NOAUTH'],
  getChildren2: ['OK', 'NONODE', 'NOAUTH'],
  getACL: ['OK', 'NONODE', 'NOAUTH'],
  getAllChildrenNumber: ['OK', 'NONODE', 'NOAUTH'],
  getEphemerals: ['OK'],
  whoAmI: ['OK'],
  sync: ['OK', 'MARSHALLINGERROR'],
  multi: ['OK', 'MARSHALLINGERROR'],
  'multi (inside)': [
    'OK',
    'RUNTIMEINCONSISTENCY',
    'NONODE',
    'NODEEXISTS',
    'BADVERSION',
    'NOTEMPTY',
    'BADARGUMENTS',
    'NOAUTH',
    'INVALIDACL',
  ],
  multiRead: ['OK', 'BADARGUMENTS', 'MARSHALLINGERROR'],
  'multiRead (inside)': ['OK', 'NONODE', 'NOAUTH'],
  reconfig: ['UNIMPLEMENTED', 'RECONFIGDISABLED'],
  check: ['UNIMPLEMENTED', 'closed'],
  addWatch: ['OK', 'MARSHALLINGERROR'],
  checkWatches: ['OK', 'NOWATCHER', 'MARSHALLINGERROR'],
  removeWatches: ['OK', 'NOWATCHER', 'MARSHALLINGERROR'],
  setWatches: ['OK', 'MARSHALLINGERROR'],
  setWatches2: ['OK', 'MARSHALLINGERROR'],
  auth: ['OK', 'AUTHFAILED', 'closed'],
  closeSession: ['OK', 'closed'],
  handshake: ['accepted', 'refused', 'silently closed'],
  event: ['NodeCreated', 'NodeDeleted', 'NodeDataChanged', 'NodeChildrenChanged'],
  stranger: ['closed'],
  garbage: ['closed'],
};

test(`Okapi answers as Apache ZooKeeper 3.10.0 does, over ${FIXED_SEEDS} fixed and ${FRESH_SEEDS} new seeds of ${STEP_COUNT} steps`, {
  skip: skipWithoutApache() || skipWithoutOkapi(),
}, async (t) => {
  const coverage = new Coverage();
  const factory = freshPairs({ a: 'apache', b: 'okapi' });
  const runner = new Runner(factory, { coverage, known: KNOWN_DIFFERENCES });
  const fresh = Math.floor(Date.now() / 1000) * 10;
  const seeds = [
    ...Array.from({ length: FIXED_SEEDS }, (_, i) => i + 1),
    ...Array.from({ length: FRESH_SEEDS }, (_, i) => fresh + i),
  ];
  t.diagnostic(`new seeds: ${seeds.slice(FIXED_SEEDS).join(' ')}`);
  const failures: Failure[] = [];
  try {
    for (const profile of PROFILES) {
      const failure = await runner.runSteps(borderSteps(), profile, 0);
      assert.equal(failure && reportFailure(failure), undefined, 'the steps of borders.ts differ');
    }
    for (const seed of seeds) {
      const failure = await runConfirmed(t, runner, seed);
      if (failure === undefined) continue;
      failures.push(failure);
      t.diagnostic(reportFailure(failure));
      if (failures.length === FAILURE_LIMIT) break;
    }
  } finally {
    await runner.stop();
  }
  for (const line of coverage.table().trimEnd().split('\n')) t.diagnostic(line);
  if (failures[0] !== undefined) await reportShortest(t, failures[0]);
  assert.equal(failures.length, 0, failures.map(reportFailure).join('\n'));
  if (FIXED_SEEDS >= COVERING_SEEDS) assertCovered(coverage);
});

test('Apache ZooKeeper agrees with itself: what is not compared literally is enough to make runs repeatable', {
  skip: skipWithoutApache(),
}, async (t) => {
  const runner = new Runner(freshPairs({ a: 'apache', b: 'apache' }), {
    coverage: undefined,
    known: [],
  });
  try {
    for (const seed of [1001, 1002, 1003, 1010]) {
      const failure = await runConfirmed(t, runner, seed);
      assert.equal(failure === undefined ? '' : reportFailure(failure), '');
    }
  } finally {
    await runner.stop();
  }
});

/**
 * Runs a seed. It runs once more only if it was interrupted by the known race of Apache's server;
 * see `isRaceOfA`. Any other difference counts, also if it would not occur again.
 */
async function runConfirmed(
  t: TestContext,
  runner: Runner,
  seed: number,
): Promise<Failure | undefined> {
  const first = await runner.runSeed(seed, STEP_COUNT, profileOf(seed));
  if (first?.difference.isRaceOfA !== true) return first;
  const second = await runner.runSeed(seed, STEP_COUNT, profileOf(seed));
  if (second === undefined) t.diagnostic(`did not come again: ${reportFailure(first)}`);
  return second;
}

async function reportShortest(t: TestContext, failure: Failure): Promise<void> {
  const runner = new Runner(freshPairs({ a: 'apache', b: 'okapi' }), {
    coverage: undefined,
    known: KNOWN_DIFFERENCES,
  });
  try {
    const shortest = await minimise(runner, failure, { deadlineMs: MINIMISE_MS });
    t.diagnostic(`shortest series found:\n${listSteps(shortest.steps)}${reportFailure(shortest)}`);
  } finally {
    await runner.stop();
  }
}

function assertCovered(coverage: Coverage): void {
  const missing = Object.entries(EXPECTED_ANSWERS).flatMap(([op, answers]) =>
    answers
      .filter((answer) => coverage.count(op, answer) === 0)
      .map((answer) => `${op}: ${answer}`),
  );
  assert.deepEqual(missing, [], 'answers that the seeds no longer reach');
  const unused = KNOWN_DIFFERENCES.filter(({ id }) => coverage.knownCount(id) === 0).map(
    ({ id }) => id,
  );
  assert.deepEqual(unused, [], 'known differences that never occurred: still true?');
}
