import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SingleFlight } from '../../../../../../../server/ops/http/api/ensemble/single-flight.ts';

test('an answer is shared, but a rejection is not kept', async () => {
  const answers = new SingleFlight<string>(() => 1000);
  await assert.rejects(
    answers.get('key', () => Promise.reject(new Error('failed'))),
    /failed/,
  );
  assert.equal(await answers.get('key', async () => 'first'), 'first');
  assert.equal(await answers.get('key', async () => 'second'), 'first');
});
