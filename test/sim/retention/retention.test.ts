import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { mustReach, runSeeds } from '../runner.ts';
import { EVENTS } from './events.ts';
import { retentionRun } from './retention-run.ts';

const SEEDS = usualOrFull(40, 300);
/** The events with which the fixed seeds below have failed. */
const FIRST_EVENTS = EVENTS.slice(0, 13);

test(`clients stay connected through failovers, and each write happens once (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => retentionRun({ seed }).run());
  const outcomes = ['answered from the history', 'closed in the history', 'submitted again'];
  mustReach(total, [...EVENTS, ...outcomes, 'disconnect: isolated', 'abandoned writes']);
});

test('two outages in a row do not merge into one that exceeds the wait of clients', async () => {
  await retentionRun({ seed: 260084874, events: FIRST_EVENTS }).run();
});

test('after an outage, no voter leads alone or finds the leader too late for its clients', async () => {
  for (const seed of [398096706, 398097220, 1293486207]) {
    await retentionRun({ seed, events: FIRST_EVENTS }).run();
  }
});

test('a leader that was frozen does not report a session of its successor as expired', async () => {
  await retentionRun({ seed: 1584687349 }).run();
});

test('a client that sends a request after closeSession is disconnected in a failover', async () => {
  const total = await runSeeds([1337900396], (seed) => retentionRun({ seed }).run());
  mustReach(total, ['disconnect: request after close']);
});
