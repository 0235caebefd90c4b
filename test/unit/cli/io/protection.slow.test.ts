import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePort } from '../../../support/free-port.ts';
import { inRepository } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const MAIN = inRepository('dist/cli/main.js');

/** Asserts that a command fails, and says why. */
async function assertFails(args: readonly string[], JVMFLAGS: string, why: RegExp): Promise<void> {
  const options = { env: { ...process.env, JVMFLAGS }, timeout: 60_000 };
  await assert.rejects(promisify(execFile)(process.execPath, [MAIN, ...args], options), (error) => {
    const { stdout, stderr, killed } = error as { stdout: string; stderr: string; killed: boolean };
    assert.match(stdout + stderr, why, args.join(' '));
    return !killed;
  });
}

test('each command that starts a server, and the doctor, fails without a protection', async (t) => {
  const dir = await makeTempDir('protection');
  t.after(() => dir.remove());
  const file = `${dir.path}/zoo.cfg`;
  const port = await freePort();
  await writeFile(file, `dataDir=${dir.path}\nclientPort=${port}\nclientPortAddress=127.0.0.1\n`);
  const audit = '-Dzookeeper.audit.enable=true';
  for (const command of ['server', 'doctor']) {
    await assertFails([command, file], `${audit} -Dzookeeper.log.dir=${file}`, /the audit log/);
  }
  await assertFails(['doctor', file], '-Dzookeeper.audit.enabled=true', /protects nothing/);
  await assertFails(['start', file], '-Dzookeeper.audit.enable=yes', /is not accepted/);
  await assertFails(['server', `${port}`, dir.path], '-Dzookeeper.audit.enable=1', /not accepted/);
  await assertFails(['service', 'install', '--print', file], audit, /would run without/);
});
