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
  assert.equal((await okapi('quota set /team --count 2')).exitCode, 0);
  assert.equal((await okapi('quota')).err, '');
  await client.setData('/zookeeper/quota/team/zookeeper_limits', 'count=2,countHardLimit=3');
  const { exitCode, err } = await okapi('quota');
  assert.equal(exitCode, 0);
  assert.match(err, /^warning: hard limits are not enforced: \S+ has enforceQuota=false/);
  assert.equal((await okapi('quota delete /team --hard-count')).exitCode, 0);
});
