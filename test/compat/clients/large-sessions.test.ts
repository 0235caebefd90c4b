/**
 * Sessions with more ephemerals than Apache's servers accept in the list of one txn. Apache's
 * servers delete all of them for a txn that lists none.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { OpCode } from '../../../protocol/op-code.ts';
import { skipWithoutApache, startApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { create, onPath, read, setData } from '../../support/vectors/requests.ts';
import { LONG_SESSION, WireSession } from '../../support/wire-client.ts';
import { forEachInFlight } from '../takeover/requests.ts';

/** Apache's servers accept 2 MiB. So many paths take 50 MB and 10 MB. */
const [MANY, FEWER] = [100_000, 20_000];
const PARENT = `/${'p'.repeat(500)}`;
const SHORT_TIMEOUT_MS = 10_000;

type Address = { readonly host: string; readonly port: number };

async function makeEphemerals(session: WireSession, count: number): Promise<void> {
  const numbers = Array.from({ length: count }, (_, i) => i);
  await forEachInFlight(numbers, 500, (i) => session.get(create(`${PARENT}/${i}`, { flags: 1 })));
}

async function childCount(session: WireSession): Promise<number> {
  await session.get(onPath(OpCode.sync, '/'));
  return (await session.get(onPath(OpCode.getAllChildrenNumber, PARENT))).readInt32BE(0);
}

/** Writes repeatedly until `isOver` returns true. Returns the duration of the slowest write. */
async function writeUntil(session: WireSession, isOver: () => boolean): Promise<string> {
  let [slowestMs, count] = [0, 0];
  while (!isOver()) {
    const startMs = performance.now();
    await session.get(setData('/other', `${count}`));
    slowestMs = Math.max(slowestMs, performance.now() - startMs);
    count += 1;
  }
  return `${count} writes of another client, the slowest of ${Math.round(slowestMs)} ms`;
}

/** Closes a session while others write. */
async function close(
  t: TestContext,
  owner: WireSession,
  others: readonly WireSession[],
): Promise<void> {
  let isClosed = false;
  const startMs = performance.now();
  const closed = owner.close().finally(() => {
    isClosed = true;
  });
  const texts = await Promise.all(others.map((other) => writeUntil(other, () => isClosed)));
  await closed;
  t.diagnostic(`closed in ${Math.round(performance.now() - startMs)} ms: ${texts.join('; ')}`);
}

describe('a session with more ephemerals than one txn can list', {
  skip: skipWithoutApache(),
}, () => {
  it('is closed by a standalone server, and Apache’s server can read the log', async (t) => {
    const temp = await makeTempDir('large-session');
    t.after(() => temp.remove());
    const okapi = await startOkapi({ dataDir: temp.path, config: { snapCount: '1000000' } });
    t.after(() => okapi.stop());
    const other = await WireSession.open(okapi, LONG_SESSION);
    await other.get(create(PARENT));
    await other.get(create('/other'));
    const owner = await WireSession.open(okapi, LONG_SESSION);
    await makeEphemerals(owner, MANY);
    await close(t, owner, [other]);
    assert.equal(await childCount(other), 0);
    await okapi.kill('SIGKILL');
    const apache = await startApache({ dataDir: temp.path, heapMb: 1024, readyTimeoutMs: 60_000 });
    t.after(() => apache.stop());
    assert.equal(await childCount(await WireSession.open(apache, LONG_SESSION)), 0);
  });

  it('is closed, and expires, in an ensemble with Apache’s servers', async (t) => {
    const ensemble = await Ensemble.make({
      1: { kind: 'apache' },
      2: { kind: 'okapi' },
      3: { kind: 'okapi' },
    });
    t.after(() => ensemble.remove());
    await ensemble.startAll([2, 3]);
    await ensemble.start(1);
    const leader = await ensemble.leader();
    const addresses: Address[] = [1, 2, 3].map((sid) => {
      return { host: '127.0.0.1', port: ensemble.member(sid).ports.client };
    });
    const others = await Promise.all(
      addresses.map((address) => WireSession.open(address, LONG_SESSION)),
    );
    const [first] = others;
    assert.ok(first !== undefined);
    await first.get(create(PARENT));
    await first.get(create('/other'));
    for (const address of addresses) {
      const owner = await WireSession.open(address, LONG_SESSION);
      await makeEphemerals(owner, FEWER);
      await close(t, owner, others);
      for (const other of others) assert.equal(await childCount(other), 0);
    }
    const lost = await WireSession.open(addresses[0] ?? assert.fail(), {
      timeoutMs: SHORT_TIMEOUT_MS,
    });
    await makeEphemerals(lost, FEWER);
    lost.disconnect();
    await until(
      async () => (await childCount(first)) === 0,
      () => 'the session does not expire',
    );
    assert.equal((await ensemble.leader()).sid, leader.sid);
    for (const member of ensemble.running) {
      assert.equal(await member.figure('zk_digest_mismatches_count'), '0', `${member.sid}`);
    }
    await first.get(read(OpCode.exists, '/other'));
  });
});
