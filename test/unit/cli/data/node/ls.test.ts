import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCli } from '../../../../support/in-process-cli.ts';

test('ls prints names unchanged', async (t) => {
  const { okapi, client } = await startCli(t);
  await client.create('/two words');
  assert.deepEqual((await okapi('ls /')).lines, ['two words', 'zookeeper']);
});

test('ls names an option that it does not have', async (t) => {
  const { okapi } = await startCli(t);
  const { exitCode, err } = await okapi('ls / --colour');
  assert.match(err, /--colour/);
  assert.equal(exitCode, 2);
});
