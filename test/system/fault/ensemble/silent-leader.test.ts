/**
 * A leader that is frozen or cut off, as real processes on separate machines. The other members
 * replace it long before `syncLimit`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { Ensemble } from './ensemble.ts';
import { partitioned, paused } from './faults.ts';
import { MachineNetwork } from './machine-network.ts';

/** Timings of Apache ZooKeeper's zoo_sample.cfg. */
const TICK_MS = 2000;
const SYNC_LIMIT_TICKS = 5;
const CONFIG = {
  tickTime: String(TICK_MS),
  initLimit: '10',
  syncLimit: String(SYNC_LIMIT_TICKS),
  preAllocSize: '1024',
};
const MACHINES = ['server1', 'server2', 'server3'];

/** Resolves with the time until `isSo` returns true after a change of a member's mode, in ms. */
async function timeUntil(ensemble: Ensemble, isSo: () => boolean): Promise<number> {
  const startMs = performance.now();
  await ensemble.wait(() => (isSo() ? null : `still expecting ${isSo}`));
  return Math.round(performance.now() - startMs);
}

test('a leader is replaced before syncLimit when it is frozen or cut off', {
  skip: skipWithoutOkapi(),
}, async (t) => {
  const network = MachineNetwork.make(t, MACHINES);
  if (network === null) return;
  const ensemble = await Ensemble.start(t, network, { machines: MACHINES, config: CONFIG });
  const syncLimitMs = TICK_MS * SYNC_LIMIT_TICKS;
  for (const kind of ['frozen', 'cut off'] as const) {
    const { leader, others } = await ensemble.whenWhole();
    const fault =
      kind === 'frozen' ? paused(leader) : partitioned({ ensemble, network }, leader, 'blackhole');
    // In the first tick, a new follower may not know the silence limit.
    await delay(TICK_MS);
    await fault.begin();
    const ms = await timeUntil(ensemble, () => others.some(({ mode }) => mode === 'leader'));
    t.diagnostic(`${kind}: another leader after ${ms} ms`);
    assert.ok(ms < syncLimitMs, `${ms} ms`);
    if (kind === 'cut off') {
      const resignedMs = ms + (await timeUntil(ensemble, () => leader.mode !== 'leader'));
      t.diagnostic(`it has stepped down after ${resignedMs} ms`);
      assert.ok(resignedMs < syncLimitMs, `it still leads after ${resignedMs} ms`);
    }
    await fault.end();
  }
  await ensemble.whenWhole();
});
