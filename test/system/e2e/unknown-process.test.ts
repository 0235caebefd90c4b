/** A process that cannot be checked never counts as ended. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PidFile } from '../../../cli/run/control/io/pid-file.ts';
import { SWEEP_REFUSED } from '../../../cli/run/temporary/sweep-refused.ts';
import { mayBeKeepalived, mayKeepalivedRun } from '../../../cli/vip/io/keepalived-process.ts';
import { DirectoryLock } from '../../../storage/io/directory-lock.ts';
import { SystemObserver } from '../../../vip/io/system-observer.ts';
import { failReads } from '../../support/fail-reads.ts';
import { SKIP_LOCK, start } from '../../support/lock-run.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { makeFolder } from '../../support/temp-dir.ts';

/** Returns a data directory whose pid file names a running process. */
async function makeSite(t: TestContext) {
  const dataDir = makeFolder('unknown');
  const configFile = `${dataDir}/zoo.cfg`;
  writeFileSync(configFile, `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
  const pidFile = new PidFile({ configFile, dataDir, dataLogDir: dataDir });
  const { child, ended } = start(t, 'cat', []);
  await pidFile.write(child.pid!);
  return { dataDir, configFile, pidFile, child, ended };
}

describe('a process that cannot be checked', { skip: SKIP_LOCK }, () => {
  for (const code of ['ENOENT', 'EPERM', 'EMFILE']) {
    test(`may be a server or keepalived until it ends, if /proc gives ${code}`, async (t) => {
      const { pidFile, child, ended } = await makeSite(t);
      const look = async () => [(await pidFile.state()).kind, await mayBeKeepalived(child.pid!)];
      assert.deepEqual(await look(), ['stale', false]);
      failReads(t, /^\/proc\/\d/, code);
      assert.deepEqual(await look(), ['unknown', true]);
      if (code === 'EMFILE') await assert.rejects(mayKeepalivedRun(), { code });
      else assert.equal(await mayKeepalivedRun(), true);
      child.kill();
      await ended;
      assert.deepEqual(await look(), ['stale', false]);
    });
  }

  test('fails start, stop and restart without ps, and keeps its pid file', async (t) => {
    const { dataDir, configFile, pidFile } = await makeSite(t);
    const preload = `${dataDir}/mac.cjs`;
    writeFileSync(
      preload,
      `Object.defineProperty(process, 'platform', { value: 'darwin' }); process.env.PATH = __dirname;`,
    );
    for (const command of ['stop', 'start', 'restart']) {
      const run = start(t, process.execPath, ['-r', preload, OKAPI_MAIN, command, configFile]);
      const { code, errors } = await run.ended;
      assert.match(errors, /cannot be examined: spawn ps ENOENT; run kill/);
      assert.deepEqual([code, existsSync(pidFile.path)], [1, true]);
    }
  });

  test('still uses the directory that it has locked', async (t) => {
    const { dataDir, pidFile } = await makeSite(t);
    mkdirSync(`${dataDir}/version-2`);
    const module = JSON.stringify(
      new URL('../../../storage/io/directory-lock.js', import.meta.url),
    );
    const script = `await (await import(${module})).DirectoryLock.acquire(process.argv[1]);
      console.log('locked'); process.kill(process.pid, 'SIGSTOP');`;
    await start(t, process.execPath, [
      '--input-type=module',
      '-e',
      script,
      `${dataDir}/version-2`,
    ]).printed(/locked/);
    failReads(t, /^\/proc\/\d+\/fd/, 'EACCES');
    await assert.rejects(pidFile.lockHolder(), /cannot identify the process that uses/);
    assert.equal((await pidFile.state()).kind, 'unknown');
  });

  test('fails the search for Apache ZooKeeper', async (t) => {
    failReads(t, /^\/proc$/, 'EMFILE');
    await assert.rejects(DirectoryLock.acquire(makeFolder('unknown')), { code: 'EMFILE' });
  });

  test('gives vrrp_track_process no count', async (t) => {
    failReads(t, /^\/proc\/\d/, 'EMFILE');
    await assert.rejects(new SystemObserver().processes(), { code: 'EMFILE' });
  });

  test('keeps the directory of a temporary ensemble', async (t) => {
    const folder = makeFolder('unknown');
    mkdirSync(`${folder}/1`);
    // The check of the lock fails with ELOOP.
    symlinkSync('version-2', `${folder}/1/version-2`);
    const script = new URL('../../../cli/run/temporary/io/sweeper-process.js', import.meta.url);
    const { child, ended } = start(t, process.execPath, [fileURLToPath(script), folder]);
    child.stdin.end();
    assert.deepEqual([(await ended).code, existsSync(folder)], [SWEEP_REFUSED, true]);
  });
});
