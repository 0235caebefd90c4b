import { equal, notEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { mustReach, runSeeds } from '../runner.ts';
import { ThreadsSimulation } from './threads-simulation.ts';

const SEEDS = 150;

/** Minimum number of occurrences in these seeds. */
const LEAST: Readonly<Record<string, number>> = {
  switches: 15_000,
  filler: 2000,
  'exact wrap-around': 50,
  'position overflows': 100,
  'ring is full': 4000,
  sleep: 5000,
  'record arrives before sleep': 40,
  'record BEHIND': 50,
  'record SENT': 200,
  'record PAUSE': 200,
  'index grows': 3,
  'compaction passes': 300,
  'reads discarded after a change': 30,
  'reads on a socket thread': 2000,
  'reads on the main thread': 5000,
  'reads without permission': 500,
  'record READ_GRANTED': 200,
  'with a digest ACL': 30,
  'with required auth': 100,
  'right after a write': 200,
  'after an event': 400,
  'shortly before the deadline': 5,
  'listing on a socket thread': 200,
  'long name': 100,
  'name beyond ASCII': 100,
  'deep path': 5,
  'large value': 10,
};

const simulation = new ThreadsSimulation();

test('socket threads keep all guarantees in every schedule of the seeds', async () => {
  mustReach(await runSeeds(SEEDS, async (seed) => (await simulation.run(seed)).counts), LEAST);
});

test('the same seed produces the same run, also on new workers', async () => {
  const other = new ThreadsSimulation();
  for (const seed of [3, 2, 1]) {
    equal((await other.run(seed)).digest, (await simulation.run(seed)).digest);
  }
  notEqual((await other.run(1)).digest, (await other.run(2)).digest);
});
