import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCli } from '../../../../support/in-process-cli.ts';

test('a script goes on after an error of a command of zkCli', async (t) => {
  const { okapi } = await startCli(t);
  const { exitCode, err, lines } = await okapi('shell', { input: 'get /nothing\nls /' });
  assert.deepEqual([exitCode, err], [0, 'Node does not exist: /nothing']);
  assert.equal(lines.at(-1), '[zookeeper]');
});

test('a script has a working directory, and ends if cd fails', async (t) => {
  const { okapi, client } = await startCli(t);
  const input = 'cd /zookeeper\npwd\nls\ncd /no\ncreate /never\n';
  const { exitCode, out, err } = await okapi('shell', { input });
  assert.match(out, /\n\/zookeeper\n\[config, quota\]$/);
  assert.deepEqual([exitCode, err], [1, 'Node does not exist: /no']);
  assert.equal(await client.exists('/never'), null);
});
