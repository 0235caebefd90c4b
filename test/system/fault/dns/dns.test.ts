import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipUnless } from '../../../support/program.ts';
import { inRepository } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';
import { canIsolate, runIsolated } from '../../../support/test-bed.ts';

/** An unanswered look-up takes 150 s and is not sent again for 30 s, so no test can outwait it. */
const SCRIPT = `
printf 'nameserver 127.0.0.1\\nsearch test\\noptions timeout:30 attempts:5\\n' > resolv.conf
printf '127.0.0.1 localhost\\n127.0.0.9 in-hosts\\n' > hosts
echo 'hosts: files dns' > nsswitch.conf
for file in resolv.conf hosts nsswitch.conf; do mount --bind $file /etc/$file; done
"$@"`;

test('servers, commands and clients work with the real resolver while DNS drops queries', {
  skip: skipUnless(canIsolate(), 'needs root, unshare and iproute2'),
}, async (t) => {
  const temp = await makeTempDir('dns');
  t.after(() => temp.remove());
  const { exitCode, stdout, stderr } = await runIsolated(SCRIPT, {
    args: [
      process.execPath,
      '--test-reporter=spec',
      inRepository('dist/test/system/fault/dns/scenarios.js'),
    ],
    env: { UV_THREADPOOL_SIZE: '1', OKAPI_TEST_OWN_DNS: 'true' },
    cwd: temp.path,
  });
  assert.equal(exitCode, 0, stdout + stderr);
  for (const line of stdout.match(/^✔.*/gm) ?? assert.fail(stdout)) t.diagnostic(line);
});
