import { match } from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MemoryBudget } from '../../../server/clients/connection/memory-budget.ts';
import { SlowReaders } from '../../../server/clients/connection/slow-readers.ts';
import { usualOrFull } from '../../support/full-run.ts';
import { firstFailure, runSeeds } from '../runner.ts';
import { herdRun } from './herd-run.ts';

/** Twelve seeds cover all profiles. */
const SEEDS = usualOrFull(4, 36);

test(`a herd is served within the memory budget (${SEEDS} seeds)`, async () => {
  await runSeeds(SEEDS, (seed) => herdRun(seed).run());
});

const BUGS: Readonly<Record<string, readonly [(t: TestContext) => void, RegExp]>> = {
  'long replies do not wait': [
    (t) => t.mock.getter(MemoryBudget.prototype, 'limitsReplies', () => false),
    /MemoryIsBounded/,
  ],
  'clients that do not read keep the budget': [
    (t) => t.mock.method(SlowReaders.prototype, 'dropStalled', () => false),
    /HerdsComplete/,
  ],
};

for (const [name, [plant, violation]] of Object.entries(BUGS)) {
  test(`the simulation finds that ${name}`, async (t) => {
    plant(t);
    const failure = await firstFailure(1, (seed) => herdRun(seed, { killed: 'none' }).run());
    match(String(failure.cause), violation, failure.message);
  });
}
