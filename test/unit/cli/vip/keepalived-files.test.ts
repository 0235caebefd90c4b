import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { lstat, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { dataText, statsText } from '../../../../cli/vip/dump-text.ts';
import { releasePidFile, takePidFile } from '../../../../cli/vip/io/keepalived-pid-file.ts';
import { replaceFile } from '../../../../cli/vip/io/run-vip.ts';
import type { VipFacts } from '../../../../vip/agent-services.ts';
import { loadText } from '../../../support/config-files.ts';
import { needsLinux } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const skip = needsLinux('okapi vip');

test('the dumps have the lines that monitoring scripts look for, and no password', async () => {
  const { config } = await loadText(`vrrp_instance VI_1 {
    interface eth0\n virtual_router_id 51
    authentication {\n auth_type PASS\n auth_pass secret\n }
    virtual_ipaddress {\n 10.0.0.1/24\n }
  }`);
  const changeCounts = new Map([['master', 3]] as const);
  const unit = { instances: ['VI_1'], epoch: 4, priority: 90, problemCount: 0, changeCounts };
  const facts: VipFacts = {
    units: [{ ...unit, state: 'master', kernelFault: null, changedAtMs: 1500 }],
    checks: [],
    virtualServers: [],
  };
  const data = dataText(config, facts, () => 'date');
  assert.match(data, /^ VRRP Instance = VI_1\n {3}State = MASTER\n/m);
  assert.match(data, /Last transition = 1.500000 \(date\).*Effective priority = 90\n/s);
  assert.match(data, /Virtual IP \(1\):\n {5}10.0.0.1\/24 dev eth0 scope global/);
  assert.doesNotMatch(data, /secret/);
  assert.match(
    statsText(facts),
    /^VRRP Instance: VI_1\n.*Became master: 3\n {2}Released master: 2\n/s,
  );
});

test('a dump replaces a link, and leaves its target alone', { skip }, async (context) => {
  const { path: dir, remove } = await makeTempDir('dump');
  context.after(remove);
  await writeFile(`${dir}/target`, 'old');
  await symlink(`${dir}/target`, `${dir}/dump`);
  await replaceFile(`${dir}/dump`, 'new');
  assert.equal(await readFile(`${dir}/target`, 'utf8'), 'old');
  assert.equal((await lstat(`${dir}/dump`)).mode, 0o100600);
  assert.deepEqual((await readdir(dir)).sort(), ['dump', 'target']);
});

test('the pid file of a running keepalived is left alone, and a stale one is taken', {
  skip,
}, async (context) => {
  const { path: dir, remove } = await makeTempDir('pid');
  context.after(remove);
  const keepalived = spawn('cat', { argv0: 'keepalived' });
  context.after(() => keepalived.kill());
  // Its command line is set when it echoes.
  keepalived.stdin.write('x');
  await once(keepalived.stdout, 'data');
  const file = `${dir}/keepalived.pid`;
  await writeFile(file, `${keepalived.pid}\n`);
  assert.match(takePidFile(file)!, new RegExp(`belongs to process ${keepalived.pid}`));
  releasePidFile(file);
  assert.equal(await readFile(file, 'utf8'), `${keepalived.pid}\n`);
  await writeFile(file, `${spawnSync('true').pid}\n`);
  assert.equal(takePidFile(file), null);
  assert.equal(await readFile(file, 'utf8'), `${process.pid}\n`);
  releasePidFile(file);
  assert.deepEqual(await readdir(dir), []);
});
