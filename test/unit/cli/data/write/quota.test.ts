import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAcl } from '../../../../../cli/data/node/acl-operand.ts';
import { aclText } from '../../../../../cli/output/value-text.ts';
import { digestId } from '../../../../../client/index.ts';
import { startCli } from '../../../../support/in-process-cli.ts';

const ANN_ID = `digest:${digestId('ann', 'pw')}`;

test('the znodes of a quota get the ACL of /zookeeper/quota', async (t) => {
  const { okapi, client } = await startCli(t, { enforceQuota: 'true' });
  await client.create('/team/a', null, { parents: true });
  await client.create('/zookeeper/quota/team');
  await client.addAuth('digest', 'ann:pw');
  const acl = `world:anyone:r,${ANN_ID}:cdrwa`;
  await client.setACL('/zookeeper/quota', parseAcl(acl));
  assert.match((await okapi('quota set /team/a -N 3')).err, /needs ADMIN; log in/);
  const set = await okapi('quota set /team/a -N 3 --auth digest:ann:pw');
  assert.deepEqual([set.exitCode, set.err, (await okapi('quota')).err], [0, '', '']);
  for (const name of ['', '/zookeeper_limits', '/zookeeper_stats'])
    assert.equal(aclText((await client.getACL(`/zookeeper/quota/team/a${name}`)).acl), acl);
});

test('without enforceQuota, a hard limit is refused, and an existing one is reported', async (t) => {
  const { okapi, client } = await startCli(t);
  await client.create('/team');
  for (const limit of ['--hard-count 3', '--count 2 --hard-bytes 0']) {
    const { exitCode, err } = await okapi(`quota set /team ${limit}`);
    assert.equal(exitCode, 1);
    assert.match(
      err,
      /no effect: \S+ has enforceQuota=false; set enforceQuota=true in the zoo.cfg/,
    );
  }
  assert.deepEqual(await client.getChildren('/zookeeper/quota'), []);
  assert.doesNotMatch((await okapi('quota')).err, /warning/);
  for (const line of ['quota set /team --count 2', 'quota']) {
    const soft = await okapi(line);
    assert.equal(soft.exitCode, 0);
    assert.match(soft.err, /^warning: .* soft limits are not logged: \S+ has enforceQuota=false/);
  }
  await client.setData('/zookeeper/quota/team/zookeeper_limits', 'count=2,countHardLimit=3');
  const { exitCode, err } = await okapi('quota');
  assert.equal(exitCode, 0);
  assert.match(err, /^warning: hard limits are not enforced: \S+ has enforceQuota=false/);
  assert.equal((await okapi('quota delete /team --hard-count')).exitCode, 0);
});

test('a denial and auth explain name /zookeeper/quota, if its ACL decides', async (t) => {
  const { okapi, client } = await startCli(t, { enforceQuota: 'true' });
  await client.create('/app');
  await client.create('/other');
  assert.equal((await okapi('quota set /app --count 2')).err, '');
  await client.setACL('/zookeeper/quota', parseAcl('world:anyone:r,ip:10.0.0.1:cdrwa'));
  for (const line of ['quota set /app -n 3', 'quota set /other -n 3', 'quota delete /app']) {
    const { exitCode, err } = await okapi(line);
    assert.equal(exitCode, 1);
    assert.match(
      err,
      /not permitted by the ACL of \/zookeeper\/quota, .* explain \/zookeeper\/quota/,
    );
  }
  const decisions = async (path: string): Promise<string[]> =>
    (await client.explainAccess(path)).decisions.map(
      ({ action, granted, znode }) => `${action} ${granted} ${znode}`,
    );
  const limits = '/zookeeper/quota/app/zookeeper_limits';
  const changes = ['write', 'admin', 'createChild', 'deleteChild', 'delete'];
  assert.deepEqual(await decisions(limits), [
    `read true ${limits}`,
    ...changes.map((action) => `${action} false /zookeeper/quota`),
  ]);
  assert.deepEqual(await decisions('/zookeeper/quota/app/sub'), ['create false /zookeeper/quota']);
  assert.match((await okapi(`auth explain ${limits}`)).out, /^ACL of \/zookeeper\/quota +world/m);
});

test('a write beyond a quota names it and its limit, also below a chroot', async (t) => {
  const { okapi, client, port } = await startCli(t, { enforceQuota: 'true' });
  await client.create('/source');
  for (const path of ['/source/a', '/source/b', '/team', '/team/a']) await client.create(path);
  await okapi('quota set /team --hard-count 3 --hard-bytes 4');
  const errorOf = async (line: string): Promise<string> => {
    const { exitCode, err } = await okapi(line);
    assert.equal(exitCode, 1, line);
    return err;
  };
  assert.match(
    await errorOf('create /team/x 12345'),
    /quota of \/team allows 4 bytes \(0 in use\);/,
  );
  await client.create('/team/b');
  assert.match(await errorOf('cp -r /source /team/copy'), /quota of \/team allows 3 znodes/);
  const count = /quota of \/team allows 3 znodes \(3 in use\); delete .* \/team --hard-count$/;
  assert.match(await errorOf('create /team/a/x'), count);
  assert.match(await errorOf(`create /x -s ${port.address}/team/a`), count);
  const bytes = /quota of \/team allows 4 bytes \(0 in use\); store less .* --hard-bytes$/;
  assert.match(await errorOf('set /team/a 12345'), bytes);
});
