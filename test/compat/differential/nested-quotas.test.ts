/**
 * A write counts for the innermost quota only, but loading a snapshot recounts whole subtrees. The
 * usage of an outer quota thus depends on the file from which a server starts, and on its zxid.
 * Okapi does not recount a checkpoint; see docs/reference/compatibility.md#nested-quotas.
 */
import assert from 'node:assert/strict';
import test from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { QUOTA_PATH } from '../../../protocol/path.ts';
import { limitsPath, statsPath } from '../../../storage/tree/quota.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { PROFILES } from './profiles.ts';
import { freshPairs, type ServerPair } from './server-pair.ts';

const [OUTER, INNER] = ['/outer', '/outer/inner'];
const skip = skipWithoutApache() || skipWithoutOkapi();

/** Usage of the outer and the inner quota. */
const CHARGED = ['count=1,bytes=1', 'count=2,bytes=110'];
const RECOUNTED = ['count=3,bytes=111', 'count=2,bytes=110'];

test('only Apache ZooKeeper recounts an outer quota at a restart', { skip }, async (t) => {
  const pair = await freshPairs({ a: 'apache', b: 'okapi' })(PROFILES[0]!);
  t.after(() => pair.stop());
  await onBoth(pair, fill);
  assert.deepEqual(await onBoth(pair, usage), [CHARGED, CHARGED]);
  // Apache's server replays the writes from its log, and then takes a snapshot.
  await pair.restart('SIGTERM');
  assert.deepEqual(await onBoth(pair, usage), [CHARGED, CHARGED]);
  await pair.restart('SIGTERM');
  assert.deepEqual(await onBoth(pair, usage), [RECOUNTED, CHARGED]);
  // Its outer quota keeps the usage of a znode that no longer exists.
  await onBoth(pair, (client) => client.delete(`${INNER}/leaf`));
  assert.deepEqual(await onBoth(pair, usage), [
    ['count=3,bytes=111', 'count=1,bytes=10'],
    ['count=1,bytes=1', 'count=1,bytes=10'],
  ]);
});

test("Okapi recounts an outer quota from Apache ZooKeeper's snapshot", { skip }, async (t) => {
  const pair = await freshPairs({ a: 'okapi', b: 'apache' }, { exchangeData: true })(PROFILES[0]!);
  t.after(() => pair.stop());
  await onBoth(pair, fill);
  await pair.restart('SIGKILL');
  assert.deepEqual(await onBoth(pair, usage), [CHARGED, CHARGED]);
  await pair.restart('SIGKILL');
  const [okapi] = await onBoth(pair, usage);
  assert.deepEqual(okapi, RECOUNTED);
});

/** Sets both quotas by plain requests, because `setquota` refuses to nest them. */
async function fill(client: OkapiClient): Promise<void> {
  for (const path of [OUTER, INNER]) {
    await client.create(`${QUOTA_PATH}${path}`);
    await client.create(limitsPath(path), 'count=10,bytes=-1');
    await client.create(statsPath(path), 'count=0,bytes=0');
  }
  await client.create(OUTER, 'x');
  await client.create(INNER, 'x'.repeat(10));
  await client.create(`${INNER}/leaf`, 'x'.repeat(100));
}

async function usage(client: OkapiClient): Promise<string[]> {
  const nodes = await Promise.all([OUTER, INNER].map((path) => client.getData(statsPath(path))));
  return nodes.map(({ data }) => String(data));
}

/** Returns the results of servers A and B. */
function onBoth<T>({ a, b }: ServerPair, work: (client: OkapiClient) => Promise<T>): Promise<T[]> {
  return Promise.all(
    [a, b].map(async ({ host, port }) => {
      const client = await connect({ servers: `${host}:${port}` });
      return work(client).finally(() => client.close());
    }),
  );
}
