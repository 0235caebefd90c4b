/** What the doctor says about going back after a large multi of ClickHouse is true. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/index.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { LARGE_MULTI_CHILDREN, sendLargeMulti } from '../../support/large-multi.ts';
import { okapiOutput } from '../../support/run-okapi.ts';

const OKAPI = { kind: 'okapi' } as const;
const skip = skipWithoutApache();

test("Apache's server needs the doctor's flag, and then reads and receives it", {
  skip,
}, async (t) => {
  const config = { 'clickhouse.enabled': 'true' };
  const ensemble = await Ensemble.make({ 1: OKAPI, 2: OKAPI, 3: OKAPI }, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll([1, 2]);
  const member = await ensemble.start(3);
  assert.equal(await sendLargeMulti(member.ports.client, '/logged'), 0);
  await member.end('SIGTERM');
  assert.equal(await sendLargeMulti(ensemble.member(1).ports.client, '/missed'), 0);

  const { dataDir } = member;
  await assert.rejects(
    startApache({ dataDir }).then((it) => it.stop()),
    /Unreasonable length/,
  );
  const [, key, value] = /add -D(\S+)=(\d+)/.exec(await okapiOutput(['doctor', dataDir]))!;
  member.properties = { [key!]: value! };
  await ensemble.start(3, { kind: 'apache' });
  const client = await connect(member.address);
  try {
    for (const path of ['/logged', '/missed'])
      assert.equal((await client.exists(path))?.numChildren, LARGE_MULTI_CHILDREN);
  } finally {
    await client.close();
  }
});
