/**
 * A leader that is frozen or cut off, as real processes on separate machines. The other members
 * replace it long before `syncLimit`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { skipWithoutOkapi } from '../../../support/okapi-server.ts';
import { Ensemble } from './ensemble.ts';
import { partitioned, paused } from './faults.ts';
import { MachineNetwork } from './machine-network.ts';
import { PORTS } from './member.ts';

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

test('a leader is replaced before syncLimit when it is frozen, cut off or unreachable', {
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

  // Of equal histories, that of the highest id wins, so this leader would be elected again.
  let { leader, others } = await ensemble.whenWhole();
  while (leader.sid !== MACHINES.length) {
    await leader.kill();
    await timeUntil(
      ensemble,
      () =>
        others.every(({ mode }) => mode !== null) && others.some(({ mode }) => mode === 'leader'),
    );
    await leader.start();
    ({ leader, others } = await ensemble.whenWhole());
  }
  for (const { machine } of others) network.cut(machine, leader.machine, 'blackhole', PORTS.quorum);
  const unreachableMs = await timeUntil(ensemble, () =>
    others.some(({ mode }) => mode === 'leader'),
  );
  t.diagnostic(`quorum port unreachable: another leader after ${unreachableMs} ms`);
  assert.ok(unreachableMs < syncLimitMs, `${unreachableMs} ms`);
  for (const { machine } of others) network.heal(machine, leader.machine);
  await ensemble.whenWhole();
});
