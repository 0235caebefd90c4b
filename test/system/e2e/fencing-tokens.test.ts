/** The two moves of "Fencing tokens" in docs/znodes.md. */
import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { Lock } from '../../../client/recipes/locks/lock.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { okapiOutput, runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';

const addressOf = ({ port }: TestServer): string => `127.0.0.1:${port}`;

async function tokenOf(server: TestServer): Promise<number> {
  const client = await connect(addressOf(server));
  try {
    return (await new Lock(client, '/app/lock').acquire()).fencingToken;
  } finally {
    await client.close();
  }
}

test('tokens rise after a move to a new ensemble, and to one that has other data', async (t) => {
  const temp = await makeTempDir('tokens');
  const servers: TestServer[] = [];
  t.after(async () => {
    for (const server of servers) await server.stop();
    await temp.remove();
  });
  const at = (name: string): string => join(temp.path, name);
  const start = async (name: string): Promise<TestServer> => {
    servers.push(await startOkapi({ dataDir: at(name) }));
    return servers.at(-1)!;
  };
  const old = await start('old');
  await okapiOutput(['create', '/app', 'kept', '-s', addressOf(old)]);
  const first = await tokenOf(old);
  await okapiOutput(['backup', old.configFile, at('old-backup')]);
  await okapiOutput([
    'restore',
    at('old-backup'),
    at('new'),
    '--path',
    '/app',
    '--myid',
    '1',
    '--clients-stopped',
  ]);
  const source = await start('new');
  const second = await tokenOf(source);
  assert(second > first);

  const copyTo = async (server: TestServer): Promise<string> => {
    const run = await runOkapi([
      'cp',
      '-r',
      '/app',
      `${addressOf(server)}/app`,
      '-s',
      addressOf(source),
    ]);
    assert.equal(run.exitCode, 0, run.stderr);
    return run.stderr;
  };
  const shared = await start('shared');
  await okapiOutput(['create', '/other', 'kept', '-s', addressOf(shared)]);
  const [, epoch] = /of epoch (\d+)\), so fencing tokens fall/.exec(await copyTo(shared))!;
  assert((await tokenOf(shared)) < second);
  await shared.stop();
  await okapiOutput(['backup', at('shared'), at('shared-backup'), '--allow-stale']);
  await rename(at('shared/version-2'), at('replaced'));
  await okapiOutput([
    'restore',
    at('shared-backup'),
    at('shared'),
    '--after-epoch',
    epoch!,
    '--clients-stopped',
  ]);
  const restored = await start('shared');
  assert((await tokenOf(restored)) > second);
  for (const path of ['/app', '/other'])
    assert.equal(await okapiOutput(['get', path, '-s', addressOf(restored)]), 'kept');
  assert.doesNotMatch(await copyTo(restored), /token/);
});

test('after the eleventh restore, okapi lock fails with a remedy, and runs nothing', async (t) => {
  const temp = await makeTempDir('tokens');
  const servers = [await startOkapi({ dataDir: join(temp.path, 'old') })];
  t.after(async () => {
    for (const server of servers) await server.stop();
    await temp.remove();
  });
  await okapiOutput(['create', '/app', '-s', addressOf(servers[0]!)]);
  const dataDir = join(temp.path, 'new');
  await okapiOutput([
    'restore',
    servers[0]!.configFile,
    dataDir,
    '--after-epoch',
    '2000000',
    '--clients-stopped',
  ]);
  servers.push(await startOkapi({ dataDir }));
  const address = ['-s', addressOf(servers[1]!)];
  const { exitCode, stdout, stderr } = await runOkapi([
    'lock',
    ...address,
    '/l',
    '--',
    'echo',
    'a',
  ]);
  assert.match(stderr, /^okapi lock: no fencing token: .* new ensemble with okapi cp, .*\n$/);
  assert.deepEqual([exitCode, stdout], [1, '']);
  assert.equal(await okapiOutput(['ls', '/', ...address]), 'app\nzookeeper\n');
});
