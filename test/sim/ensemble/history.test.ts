import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertEqualsModel } from '../../unit/history/files/history-model.ts';
import { forEachSeed } from '../runner.ts';
import { HistoryRun } from './history-run.ts';

test('on each member, each past state and change equals the model or is out of reach', async () => {
  const total = { states: 0, refused: 0, changes: 0 };
  const causes = new Set<string>();
  await forEachSeed(6, async (seed) => {
    const run = await HistoryRun.start(seed);
    for (let round = 0; round < 2; round++) {
      await run.play(100);
      const model = run.model();
      for (const { cause } of model.changes) causes.add(cause);
      for (const sid of run.script.sids) {
        const storedHistory = await run.storedHistory(sid);
        const { from, gaps } = await storedHistory.reach();
        assert.notEqual(from, null);
        assert.deepEqual(gaps, [], 'a member replaces its files when it receives a snapshot');
        const { states, refused, changes } = await assertEqualsModel(
          storedHistory,
          model,
          run.random,
        );
        total.states += states;
        total.refused += refused;
        total.changes += changes;
      }
    }
  });
  assert(total.states > 500 && total.refused > 0 && total.changes > 500, JSON.stringify(total));
  assert.deepEqual([...causes].sort(), ['client', 'container', 'session end', 'ttl']);
});
