import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { usualOrFull } from '../../support/full-run.ts';
import { EVENTS } from './events.ts';
import { retentionRun } from './retention-run.ts';

const SEEDS = usualOrFull(40, 300);
/** The events with which the fixed seeds below have failed. */
const FIRST_EVENTS = EVENTS.slice(0, 13);

test(`clients stay connected through failovers, and each write happens once (${SEEDS} seeds)`, async () => {
  const total = new Map<string, number>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const [what, count] of Object.entries(await retentionRun({ seed }).run())) {
      total.set(what, (total.get(what) ?? 0) + count);
    }
  }
  const outcomes = ['answered from the history', 'closed in the history', 'submitted again'];
  for (const what of [...EVENTS, ...outcomes, 'disconnect: isolated', 'abandoned writes']) {
    ok(total.has(what), `no seed has reached '${what}'`);
  }
});

test('two outages in a row do not merge into one that exceeds the wait of clients', async () => {
  await retentionRun({ seed: 260084874, events: FIRST_EVENTS }).run();
});

test('after an outage, no voter leads alone or finds the leader too late for its clients', async () => {
  for (const seed of [398096706, 398097220, 1293486207]) {
    await retentionRun({ seed, events: FIRST_EVENTS }).run();
  }
});
