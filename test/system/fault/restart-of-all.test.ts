/**
 * All members of an ensemble with a large tree restart, as after a power failure. Members that have
 * the log do not receive the tree.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import { Ensemble, type EnsembleMember } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { until } from '../../support/until.ts';

const LARGE_BYTES = 900_000;
/** 90 MB. Such a snapshot takes seconds to send, load and write. */
const LARGE_NODES = 100;
const IN_FLIGHT = 8;

async function fill(address: string): Promise<void> {
  const client = await connect(address);
  let next = 0;
  const writeNext = async (): Promise<void> => {
    for (let i = next++; i < LARGE_NODES; i = next++) {
      await client.create(`/large-${i}`, Buffer.alloc(LARGE_BYTES, i));
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, writeNext));
  await client.close();
}

async function syncsOf(leader: EnsembleMember): Promise<readonly (string | undefined)[]> {
  return [await leader.figure('zk_snap_count'), await leader.figure('zk_diff_count')];
}

test('members with few or no missing txns receive no snapshot when all members restart', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const okapi = { kind: 'okapi' } as const;
  const ensemble = await Ensemble.make({ 1: okapi, 2: okapi, 3: okapi });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const behind = ensemble.member(1);
  // Writes through another member could leave this one far behind.
  await fill(behind.address);
  await behind.end('SIGKILL');
  const client = await connect(ensemble.member(3).address);
  for (let i = 0; i < 10; i++) await client.create(`/missed-${i}`, null);
  await client.close();
  for (const [round, late] of [1, 3].entries()) {
    await ensemble.endAll('SIGKILL');
    const others = [1, 2, 3].filter((sid) => sid !== late);
    await ensemble.startAll(others);
    const leader = await ensemble.leader();
    // The member joins a leader that already serves.
    await ensemble.start(late);
    await until(
      async () => (await leader.figure('zk_synced_followers')) === '2',
      () => `server ${late} does not follow`,
    );
    assert.deepEqual(await syncsOf(leader), ['0', '2'], `round ${round}:\n${leader.server.log()}`);
    const there = await connect(behind.address);
    await there.sync('/');
    assert.notEqual(await there.exists('/missed-9'), null);
    await there.close();
  }
});
