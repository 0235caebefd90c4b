/**
 * A follower of Apache ZooKeeper that is cut off from its leader answers its clients for syncLimit
 * ticks, while the leader expires their sessions. The holder of a lock must not trust it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type OkapiClient } from '../../../client/index.ts';
import { Lock } from '../../../client/recipes/index.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';

const HOLDER_SESSION_MS = 4000;
const LONG_SESSION_MS = 120_000;

test('the signal of a holder on a cut-off Apache follower aborts before the next holder has the lock', {
  skip: skipWithoutApache(),
}, async (t) => {
  const apache = { kind: 'apache' } as const;
  // The follower does not notice the cut during the test.
  const config = { syncLimit: '600' };
  const ensemble = await Ensemble.make({ 1: apache, 2: apache, 3: apache }, { config });
  const clients: OkapiClient[] = [];
  const proxies: TcpProxy[] = [];
  t.after(async () => {
    for (const proxy of proxies) proxy.resume();
    await Promise.all(clients.map((client) => client.close()));
    await Promise.all(proxies.map((proxy) => proxy.stop()));
    await ensemble.remove();
  });
  const open = async (servers: string, sessionTimeoutMs: number): Promise<OkapiClient> => {
    const client = await connect({ servers, sessionTimeoutMs });
    clients.push(client);
    return client;
  };

  // Server 1 loses every election, and reaches both possible leaders through a proxy.
  const follower = ensemble.member(1);
  const followerConfig = { ...ensemble.configOf(1) };
  for (const sid of [2, 3]) {
    const { quorum, election } = ensemble.member(sid).ports;
    const proxy = await TcpProxy.start({ port: quorum });
    proxies.push(proxy);
    followerConfig[`server.${sid}`] = `${proxy.address}:${election}:participant`;
  }
  await ensemble.startAll([2, 3]);
  await follower.start(followerConfig);
  const bystander = await open(follower.address, LONG_SESSION_MS);
  const waiter = await open((await ensemble.leader()).address, LONG_SESSION_MS);
  // The first writes of a JVM are slow, and must not use up the short session.
  await (await new Lock(bystander, '/lock').acquire()).release();

  const held = await new Lock(await open(follower.address, HOLDER_SESSION_MS), '/lock').acquire();
  for (const proxy of proxies) proxy.stall();
  const next = await new Lock(waiter, '/lock').acquire();

  assert.equal(held.signal.aborted, true);
  assert.ok(held.fencingToken < next.fencingToken);
  const seen = await bystander.getChildren('/lock');
  assert.equal(seen.length, 1);
  assert.notDeepEqual(seen, await waiter.getChildren('/lock'), 'the follower shows the old holder');
});
