/**
 * Runs of `okapi lock` that start no command. The others are in `system/e2e/lock-command.test.ts`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Lock, ReadWriteLock } from '../../../../../client/recipes/index.ts';
import { startCli } from '../../../../support/in-process-cli.ts';
import { needsPosix } from '../../../../support/platform.ts';

test('a conflict and an invalid line have their exit code, and leave no znode', {
  skip: needsPosix('okapi lock'),
}, async (t) => {
  const { okapi, client } = await startCli(t);
  const held = await new ReadWriteLock(client, '/codes/read').read.acquire();
  for (const [args, code, message] of [
    [['-n', '/codes/read', '--', 'true'], 1, /cannot acquire \/codes\/read at once/],
    [['-w', '0.1', '-E', '9', '/codes/read', '--', 'true'], 9, /within 0.1/],
    [['/codes//free', '--', 'true'], 2, /must be a path/],
    [['/codes/free', '--lock-delay', '2d', '--', 'true'], 2, /expected 0s to 1d/],
  ] as const) {
    const { exitCode, err } = await okapi(['lock', ...args]);
    assert.equal(exitCode, code, err);
    assert.match(err, message);
  }
  const left = await new Lock(client, '/codes/read').contenders();
  assert.deepEqual(
    left.map(({ path }) => path),
    [held.sequencer],
  );
  assert.equal(await new Lock(client, '/codes/free').holder(), null);
});
