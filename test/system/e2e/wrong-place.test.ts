/** Commands must not report success if they are given another server's place. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { freePort } from '../../support/free-port.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';

test('stop fails in another directory than the start, and the doctor for a taken port', async (t) => {
  const temp = await makeTempDir('wrong-place');
  const [home, port] = [`${temp.path}/one`, await freePort()];
  const okapi = (cwd: string, ...args: string[]) => runOkapi(args, { cwd });
  t.after(async () => {
    await okapi(home, 'stop', 'conf/zoo.cfg');
    await temp.remove();
  });
  await mkdir(`${home}/conf`, { recursive: true });
  const client = `clientPort=${port}\nclientPortAddress=127.0.0.1\n`;
  await writeFile(`${home}/conf/zoo.cfg`, `dataDir=./data\n${client}`);
  assert.equal((await okapi(home, 'start', 'conf/zoo.cfg')).exitCode, 0);

  const stop = await okapi(temp.path, 'stop', 'one/conf/zoo.cfg');
  assert.match(stop.stderr, /dataDir is relative, and the server runs in \S+one; run this there/);
  assert.equal(stop.exitCode, 1);

  await writeFile(`${temp.path}/two.cfg`, `dataDir=${temp.path}/two\n${client}`);
  const doctor = await okapi(temp.path, 'doctor', 'two.cfg');
  assert.match(doctor.stdout, /^error +ports: .* is in use by another process/m);
  assert.equal(doctor.exitCode, 1);

  assert.match((await okapi(home, 'stop', 'conf/zoo.cfg')).stdout, /STOPPED/);
  assert.equal((await okapi(temp.path, 'stop', 'one/conf/zoo.cfg')).exitCode, 0);
});
