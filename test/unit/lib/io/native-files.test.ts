import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { withoutNativeFiles } from '../../../../lib/io/native-files.ts';
import { LmdbCheckpointStore } from '../../../../storage/io/lmdb-checkpoint-store.ts';
import { needsLinux } from '../../../support/platform.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import { apacheData, start } from '../../cli/files/doctor/doctor-fixtures.ts';

const LIST = ['-l', '/proc/self/fd/'];

test('no child process inherits the checkpoint that another thread has opened', {
  skip: needsLinux('/proc'),
}, async (t) => {
  const dataDir = `${makeFolder('native')}/data`;
  await apacheData(dataDir);
  await start(dataDir, { withCheckpoint: true });
  const store = new LmdbCheckpointStore(`${dataDir}/version-2/checkpoint`);
  t.after(() => store.close());
  await store.open();
  assert.match(`${spawnSync('ls', LIST).stdout}`, /data\.mdb/, 'LMDB leaves it inheritable');

  for (const listing of [
    await text(spawn('ls', LIST).stdout),
    await text(spawn('ls', LIST, { stdio: ['ignore', 'pipe', 'ignore', 'ipc'] }).stdout!),
    (await promisify(execFile)('ls', LIST)).stdout,
    `${withoutNativeFiles('pipe', (stdio) => spawnSync('ls', LIST, { stdio })).stdout}`,
  ]) {
    assert.match(listing, / 1 -> /);
    assert.doesNotMatch(listing, /\.mdb/);
  }
});
