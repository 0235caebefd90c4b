/** What the commands that remove things must leave alone. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { after, before, test } from 'node:test';
import { parseAcl } from '../../../cli/data/node/acl-operand.ts';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';

const SWEEPER = resolve(import.meta.dirname, '../../../cli/run/temporary/io/sweeper-process.js');

let server: TestServer;
let client: OkapiClient;

before(async () => {
  server = await startOkapi({});
  client = await connect({ servers: `127.0.0.1:${server.port}` });
});
after(async () => {
  await client?.close();
  await server?.stop();
});

test('delete --recursive stops at a znode that may not be read', async () => {
  await client.create('/d');
  await client.create('/d/secret', null, { acl: parseAcl('ip:10.0.0.1:cdrwa') });
  const line = ['delete', '--recursive', '/d', '-s', `127.0.0.1:${server.port}`];
  const { exitCode, stderr } = await runOkapi(line);
  assert.match(stderr, /\/d\/secret: not permitted by the ACL/);
  assert.equal(exitCode, 1);
  assert.deepEqual(await client.getChildren('/d'), ['secret']);
});

test('the removal of a temporary ensemble follows no link to another server', async () => {
  const folder = await makeTempDir();
  after(() => folder.remove());
  await symlink(server.dataDir, join(folder.path, 'link'));
  assert.equal(spawnSync(process.execPath, [SWEEPER, folder.path], { input: '' }).status, 0);
  assert.equal(existsSync(folder.path), false);
  assert.match(await fourLetterWord(server.port, 'srvr'), /Mode: standalone/);
});
