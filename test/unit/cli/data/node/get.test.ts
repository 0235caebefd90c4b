import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCli } from '../../../../support/in-process-cli.ts';

test('get prints the data without a line break', async (t) => {
  const { okapi, client } = await startCli(t);
  await client.create('/a', 'one');
  assert.equal(String((await okapi('get /a')).bytes), 'one');
});

test('get prints every byte, and --json marks data that is not text', async (t) => {
  const { okapi } = await startCli(t);
  const bytes = Buffer.from([0, 255, 10, 13, 200]);
  await okapi('create /bytes -', { input: bytes });
  assert.deepEqual((await okapi('get /bytes')).bytes, bytes);
  const { dataBase64, version, dataLength } = JSON.parse((await okapi('get /bytes --json')).out);
  assert.deepEqual([dataBase64, version, dataLength], [bytes.toString('base64'), 0, 5]);
});

test('get reports an invalid command line when a path has no slash', async (t) => {
  const { okapi } = await startCli(t);
  const { exitCode, err } = await okapi('get hello');
  assert.match(err, /a path begins with a slash, as in \/hello/);
  assert.equal(exitCode, 2);
});
