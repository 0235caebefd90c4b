import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode, Permission } from '../../../../../client/index.ts';
import { Election, Lock, Semaphore } from '../../../../../client/recipes/index.ts';
import { startCli } from '../../../../support/in-process-cli.ts';
import { until } from '../../../../support/until.ts';
import { sessionOf } from './activity-fixtures.ts';

const OWN_ACL = [{ perms: Permission.ALL, id: { scheme: 'auth', id: '' } }];
const ignore = (): void => {};

test('blame names holder, data and token, from the lock and from its ancestors', async (t) => {
  const { okapi, client } = await startCli(t);
  const { fencingToken } = await new Lock(client, '/jobs/a/report', { data: 'worker-7' }).acquire();
  await new Election(client, '/jobs/leader', { data: 'host-2' }).campaign();
  const row = `holds +${sessionOf(client)} .* ${fencingToken} +worker-7 `;
  for (const path of ['/jobs/a/report', '/jobs/a', '/jobs', '/']) {
    const { exitCode, out } = await okapi(`blame ${path}`);
    assert.equal(exitCode, 0);
    assert.match(out, new RegExp(`^/jobs/a/report: 1 holder.*\n(\nwho .*\n)?${row}`, 'm'));
    const { holders } = JSON.parse((await okapi(`blame ${path} --json`)).out);
    const { lock, data, fencingToken: token } = holders.at(-1);
    assert.deepEqual([lock, data, token], ['/jobs/a/report', { text: 'worker-7' }, fencingToken]);
  }
  assert.match((await okapi('blame /jobs', { columns: 80 })).out, /^holds .* host-2$/m);
});

test('the token shows a protected lock; without it, nothing is shown and blame fails', async (t) => {
  const { okapi, client, port } = await startCli(t);
  await client.addAuth('digest', 'billing:secret');
  await client.create('/app');
  await client.create('/app/open');
  const paths = ['/open', '/closed'];
  for (const path of paths)
    await new Lock(client, `/app${path}`, { data: 'secret-name', acl: OWN_ACL }).acquire();
  const blame = (path: string, more = '') => okapi(`blame ${path} -s ${port.address}/app${more}`);
  for (const path of [...paths, '/']) {
    const { exitCode, out, err } = await blame(path);
    assert.deepEqual([exitCode, err], [0, '']);
    assert.match(out, /^\/(open|closed): 1 holder/m);
    assert.match(out, new RegExp(`^holds +${sessionOf(client)} .* secret-name `, 'm'));
  }
  await port.hideToken();
  for (const path of [...paths, '/']) {
    for (const more of ['', ' --json', ' --auth digest:billing:wrong']) {
      const { exitCode, out, err } = await blame(path, more);
      assert.equal(exitCode, 1);
      assert.doesNotMatch(out + err, /secret-name/);
      assert.match(err, /ACL.*--token-file.*--auth/);
    }
  }
  assert.match((await blame('/closed', ' --auth digest:billing:secret')).out, /secret-name/);
});

test('the token suffices where sessions must log in', async (t) => {
  const config = { 'enforce.auth.enabled': 'true', 'enforce.auth.schemes': 'digest' };
  const { okapi, client, port } = await startCli(t, config);
  await client.addAuth('digest', 'billing:secret');
  await new Lock(client, '/lock', { data: 'worker-7' }).acquire();
  assert.match((await okapi('blame /lock')).out, /^holds .* worker-7 /m);
  await port.hideToken();
  assert.match((await okapi('blame /lock')).err, /log in with --auth/);
});

test('binary and hostile data stays in its cell', async (t) => {
  const { okapi, client } = await startCli(t);
  await client.create('/lock');
  for (const data of ['\u001b[2J\nholds \u202e', Buffer.from([0xff, 10, 27]), 'x'.repeat(500_000)])
    await client.create('/lock/lock-', data, { mode: CreateMode.EPHEMERAL_SEQUENTIAL });
  const { lines } = await okapi('blame /lock');
  assert.match(lines[3]!, /^holds .* \\u001b\[2J\\nholds \\u202e +lock-0+$/);
  assert.match(lines[4]!, /^waits 1 .* \\xff\\n\\x1b +lock-0+1$/);
  assert.match(lines[5]!, /^waits 2 .* x{119}… +lock-0+2$/);
  const { waiters } = JSON.parse((await okapi('blame /lock --json')).out);
  assert.deepEqual([waiters[0].data, waiters[1].dataLength], [{ base64: '/wob' }, 500_000]);
});

test('nobody holds a lock during its lock-delay', async (t) => {
  const { okapi, client } = await startCli(t);
  const lock = new Lock(client, '/lock', { lockDelayMs: 20_000 });
  await lock.acquire();
  assert.match((await okapi('blame /lock')).out, /^\/lock: 1 holder, 0 watchers/);
  await client.delete((await lock.holder())!.path);
  assert.match((await okapi('blame /lock')).out, /^\/lock: no holder, lock-delay of 20 s, 0 w/);
  lock.acquire().catch(ignore);
  let out = '';
  await until(
    async () => {
      ({ out } = await okapi('blame /lock'));
      return out.includes('until');
    },
    () => out,
  );
  assert.match(out, /^\/lock: no holder, lock-delay of 20 s until [^,]+, 1 waiting/);
  const { holders, waiters, delays } = JSON.parse((await okapi('blame /lock --json')).out);
  assert.deepEqual([holders.length, waiters.length, delays[0].delayMs], [0, 1, 20_000]);
});

test('the first waiter of a semaphore holds nothing, although it has a lease', async (t) => {
  const { okapi, client } = await startCli(t);
  await new Semaphore(client, '/pool', 1, { data: 'first' }).acquire();
  new Semaphore(client, '/pool', 1, { data: 'second' }).acquire().catch(ignore);
  await until(
    async () => (await client.getChildren('/pool/leases')).length === 2,
    () => 'the waiter has no lease',
  );
  const { out } = await okapi('blame /pool');
  assert.match(out, /: 1 holder, 1 waiting\nholds \(lease\) .* first .*\nwaits 1 .* second /);
});
