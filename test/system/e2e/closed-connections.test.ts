/** A server refuses some logins and requests only by closing the connection. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { Lock } from '../../../client/recipes/index.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import type { ServerOptions, TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

const MISMATCH = /ensemble name mismatch/;

async function start(t: TestContext, name: string, place?: ServerOptions): Promise<TestServer> {
  const config = {
    ensembleAuthName: name,
    'authProvider.1': 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider',
  };
  const server = await startOkapi({ ...place, config, properties: { 'jute.maxbuffer': '4096' } });
  t.after(() => server.stop());
  return server;
}

async function fails(
  { port }: TestServer,
  name: string,
  line: string,
  message: RegExp,
): Promise<void> {
  const [command = '', ...rest] = line.split(' ');
  const options = ['--server', `127.0.0.1:${port}`, '--auth', `ensemble:${name}`];
  const { exitCode, stderr } = await runOkapi([command, ...options, ...rest]);
  assert.match(stderr, message, `${command}: ${stderr}`);
  assert.equal(exitCode, 1, command);
}

test('commands fail on the name of another ensemble', async (t) => {
  const server = await start(t, 'production');
  for (const line of [
    'ls /',
    'watch /',
    'wait /a --timeout 1h',
    'lock /l -- true',
    'bench --yes',
  ]) {
    await fails(server, 'staging', line, MISMATCH);
  }
  await fails(server, 'staging', 'shell ls /', /ConnectionLoss/);
});

test('they give that reason also if another server is down', async (t) => {
  const { port } = await start(t, 'production');
  const servers = `127.0.0.1:${port},127.0.0.1:${await freePort()}`;
  const run = await runOkapi(['ls', '/', '--server', servers, '--auth', 'ensemble:staging']);
  assert.match(run.stderr, MISMATCH);
});

test('commands do not repeat an oversized request for ever', async (t) => {
  const server = await start(t, 'production');
  const path = `/${'x'.repeat(5000)}`;
  for (const line of [`wait ${path}`, `lock ${path} -- true`]) {
    await fails(server, 'production', line, /closed at this request.*jute\.maxbuffer/);
  }
});

test('waiting commands fail if they meet another ensemble at a reconnect', async (t) => {
  const server = await start(t, 'production');
  const { port, dataDir } = server;
  const holder = await connect(`127.0.0.1:${port}`);
  t.after(() => holder.close());
  await new Lock(holder, '/l').acquire();
  const ends = ['watch /a', 'wait /b', 'lock /l -- true'].map((line) =>
    fails(server, 'production', line, MISMATCH),
  );
  await until(async () => {
    const watches = await fourLetterWord(port, 'wchp');
    return (
      /^\/a$/m.test(watches) &&
      /^\/b$/m.test(watches) &&
      (await holder.getChildren('/l')).length === 2
    );
  });
  await server.kill('SIGTERM');
  const renamed = await start(t, 'staging', { port, dataDir });
  await Promise.all(ends);
  await holder.close();
  await renamed.stop();
});
