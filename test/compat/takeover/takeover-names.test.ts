/**
 * Apache ZooKeeper may store the data of `dataDir=…/zürich` in a directory with another name. Okapi
 * must not start empty beside it.
 */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

test('Okapi names the directory of Apache ZooKeeper when Java has changed characters of its name', {
  skip: skipWithoutApache() || skipWithoutOkapi(),
}, async (t) => {
  const temp = await makeTempDir('names');
  t.after(() => temp.remove());
  const dataDir = path.join(temp.path, 'zürich');
  // Without a locale for such characters, releases from 3.6 on do not start. Earlier ones use
  // question marks.
  process.env['LC_ALL'] = 'C.UTF-8';
  const apache = await startApache({ dataDir });
  t.after(() => apache.stop());
  const before = await connect({ servers: `127.0.0.1:${apache.port}` });
  await before.create('/a', Buffer.from('data'));
  await before.close();
  await apache.kill('SIGTERM');
  assert.deepEqual((await readdir(temp.path)).toSorted(), ['zÃ¼rich', 'zürich']);

  const remedy = /the newest data is in .*; write dataDir=(.*z\\u00c3\\u00bcrich),/;
  await assert.rejects(startOkapi({ dataDir }), remedy);
  const okapi = await startOkapi({ dataDir: path.join(temp.path, 'z\\u00c3\\u00bcrich') });
  t.after(() => okapi.stop());
  const after = await connect({ servers: `127.0.0.1:${okapi.port}` });
  t.after(() => after.close());
  assert.equal((await after.getData('/a')).data?.toString(), 'data');
  assert.deepEqual(await readdir(dataDir), [], 'nothing is made under the other name');
});
