/**
 * Okapi takes over a data directory of Apache ZooKeeper 3.10.0, and Apache takes it back. Every
 * byte, Stat, ACL and session is compared over the wire.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Random } from '../../support/random.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { SessionGoneError, type SessionIdentity, WireSession } from '../../support/wire-client.ts';
import { Churn } from './churn.ts';
import { type FillOptions, fillServer } from './fill-server.ts';
import {
  differencesOf,
  readNumbers,
  readServerState,
  readSubtree,
  type ServerState,
  withSizeOf,
} from './server-state.ts';
import { ephemeralsIn, resumeAll } from './sessions.ts';
import { apacheOn, exportSnapshot, okapiOn, Sites } from './stations.ts';

const LARGE: FillOptions = { nodeCount: 100_000, churnWrites: 20_000, seed: 1 };
const SMALL: FillOptions = { nodeCount: 10_000, churnWrites: 4000, seed: 2 };
/** Number of acknowledged writes of one writer after which the server is killed. */
const WRITES_BEFORE_KILL = 3000;

describe('a data directory of Apache ZooKeeper', { skip: skipWithoutApache() }, () => {
  it('with 100,000 znodes of all kinds is served unchanged, and by Apache again', async (t) => {
    const sites = await Sites.make(t);
    const apache = await apacheOn(t, sites.fresh('apache', { logsApart: true }));
    const { owners } = await fillServer(apache.server, LARGE);
    const identities = owners.map(({ identity }) => identity);
    for (const owner of owners) owner.disconnect();
    const was = await readServerState(apache.server);
    assert.ok(was.nodes.size > LARGE.nodeCount, `${was.nodes.size} nodes`);
    await apache.server.kill('SIGTERM');
    const restarted = await apacheOn(t, await sites.copy(apache.site, 'restarted'));
    const numbers = await readNumbers(restarted.server);
    await restarted.server.stop();

    const okapi = await okapiOn(t, await sites.copy(apache.site, 'okapi'));
    const taken = await readServerState(okapi.server);
    assert.deepEqual(differencesOf(withSizeOf(was, numbers), taken), []);
    const left = await goOn(okapi.server, identities, taken);

    const changed = await readServerState(okapi.server);
    await until(() => okapi.server.log().includes('"wrote a checkpoint"'), okapi.server.log);
    await okapi.server.kill('SIGKILL');
    const again = await okapiOn(t, okapi.site);
    assert.match(again.server.log(), /"loaded the checkpoint"/);
    const recovered = await readServerState(again.server);
    assert.deepEqual(differencesOf(withSizeOf(changed, recovered.numbers), recovered), []);
    await again.server.kill('SIGTERM');

    const exported = sites.fresh('exported', { logsApart: false });
    await exportSnapshot(okapi.site, exported);
    for (const site of [okapi.site, exported]) {
      const back = await apacheOn(t, site);
      const state = await readServerState(back.server);
      assert.deepEqual(differencesOf(withSizeOf(changed, state.numbers), state), []);
      await goOn(back.server, left, state);
      await back.server.stop();
    }
  });

  it('is served unchanged when its snapshots lack new ACLs', async (t) => {
    const sites = await Sites.make(t);
    const apache = await apacheOn(t, sites.fresh('apache', { logsApart: false }));
    await fillServer(apache.server, { ...SMALL, churnWrites: 30_000, churnAcls: 'own' });
    const was = await readServerState(apache.server);
    await apache.server.kill('SIGTERM');
    // Apache ZooKeeper itself may not start on it: "Failed to fetch acls".
    const okapi = await okapiOn(t, apache.site);
    const taken = await readServerState(okapi.server);
    assert.deepEqual(differencesOf(withSizeOf(was, taken.numbers), taken), []);
  });

  for (const compression of ['gz', 'snappy']) {
    it(`has every acknowledged write when the server was killed during writes, with ${compression}`, async (t) => {
      const sites = await Sites.make(t);
      const javaProperties = { 'zookeeper.snapshot.compression.method': compression };
      const apache = await apacheOn(t, sites.fresh('apache', { logsApart: false }), {
        javaProperties,
      });
      const { owners, churns } = await fillServer(apache.server, SMALL);
      await killInTheMiddle(apache.server, churns);
      for (const owner of owners) owner.disconnect();

      const copies = [await sites.copy(apache.site, 'a'), await sites.copy(apache.site, 'o')];
      const [forApache = assert.fail(), forOkapi = assert.fail()] = copies;
      const restarted = await apacheOn(t, forApache, { javaProperties });
      const was = await readServerState(restarted.server);
      const okapi = await okapiOn(t, forOkapi);
      const taken = await readServerState(okapi.server);
      assert.deepEqual(differencesOf(was, taken), []);
      for (const churn of churns) {
        const found = churn.findIn(taken.nodes);
        const { folder, acknowledgedCount, writeCount } = churn;
        assert.ok(found !== null, `${folder}: ${acknowledgedCount} of ${writeCount} acknowledged`);
      }
      const identities = owners.map(({ identity }) => identity);
      await goOn(okapi.server, identities, taken);

      // The same with Okapi: its server is killed during writes.
      const later = await Churn.begin(okapi.server, '/later-still', new Random(4));
      await killInTheMiddle(okapi.server, [later]);
      const again = await okapiOn(t, okapi.site);
      const recovered = await readServerState(again.server);
      assert.notEqual(later.findIn(recovered.nodes), null);
      await again.server.kill('SIGTERM');
      const back = await apacheOn(t, okapi.site, { javaProperties });
      const state = await readServerState(back.server);
      assert.deepEqual(differencesOf(withSizeOf(recovered, state.numbers), state), []);
    });
  }
});

/** Lets all clients write, and kills the server when the first has received enough replies. */
async function killInTheMiddle(server: TestServer, churns: readonly Churn[]): Promise<void> {
  const [first, ...others] = churns;
  const writing = others.map((churn) => churn.run(Number.POSITIVE_INFINITY));
  await first?.run(WRITES_BEFORE_KILL);
  writing.push(first?.run(Number.POSITIVE_INFINITY) ?? assert.fail());
  // The test does not wait for pending requests.
  await server.kill('SIGKILL');
  for (const ended of await Promise.all(writing)) assert.equal(ended, 'server gone');
}

/**
 * Resumes all sessions on another server, closes one of them, and writes.
 *
 * @returns the remaining sessions; their connections are closed.
 */
async function goOn(
  server: TestServer,
  identities: readonly SessionIdentity[],
  state: ServerState,
): Promise<readonly SessionIdentity[]> {
  const sessions = await resumeAll(server, identities, state);
  const [ended = assert.fail(), ...left] = sessions;
  const own = ephemeralsIn(state, ended.identity.id);
  assert.ok(own.length > 0);
  await ended.close();
  await assert.rejects(WireSession.open(server, ended.identity), SessionGoneError);
  for (const session of left) session.disconnect();
  const churn = await Churn.begin(server, `/later-${left.length}`, new Random(left.length));
  assert.equal(await churn.run(2000), 'done');
  assert.equal(churn.findIn(await readSubtree(server, churn.folder)), churn.writeCount);
  for (const folder of ['/ephemeral', '/quota']) {
    const now = await readSubtree(server, folder);
    assert.deepEqual(
      own.filter((path) => now.has(path)),
      [],
    );
  }
  return left.map(({ identity }) => identity);
}
