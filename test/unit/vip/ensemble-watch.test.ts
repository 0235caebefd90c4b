import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { EnsembleWatch } from '../../../vip/ensemble-watch.ts';
import { SimClock } from '../../sim/clock.ts';
import { loadText } from '../../support/config-files.ts';

test('EnsembleWatch logs the outages and slow writes, and warns without a spare server', async () => {
  const { config } = await loadText('vrrp_instance VI_1 {\n virtual_router_id 1\n}');
  const clock = new SimClock();
  const log: string[] = [];
  const warnings: (string | null)[] = [];
  let connected = 0;
  let latencyMs = 2;
  const watch = new EnsembleWatch(
    {
      clock,
      readFacts: async () => {
        if (connected === 0) throw new Error('no server replies');
        return { voterCount: 3, tickMs: 200 };
      },
      countServers: () => ({ total: 3, connected }),
      writeLatencyMs: () => latencyMs,
      log: (line) => log.push(line),
    },
    (warning) => warnings.push(warning),
  );
  const pass = async (ms: number): Promise<void> => {
    clock.pass(ms);
    clock.fireTimers();
    await turn();
  };
  watch.apply(config);
  await turn();
  assert.match(warnings.shift() ?? '', /^no server of the ensemble replies/);
  connected = 2;
  await pass(1000);
  assert.deepEqual(log, [
    'cannot reach the ensemble: no server replies',
    'VI_1: nobody answers for up to 0.2 s if the holder stops, 1.0 s if its process is killed, ' +
      '3.3 s if its machine fails, 0.0 s if the leader of the ensemble fails, and 5.3 s if both ' +
      'machines fail together',
  ]);
  await pass(2000);
  assert.match(warnings.shift() ?? '', /no spare server: 2 of 3 reply/);
  assert.equal(watch.spareCount, 0);
  connected = 3;
  await pass(10_000);
  connected = 1;
  await pass(10_000);
  assert.deepEqual(warnings, [null], 'the others may be connecting');
  await pass(2000);
  assert.match(warnings[1] ?? '', /no spare server: 1 of 3 reply/);
  log.length = 0;
  for (latencyMs of [200, 400, 200, 1500, 3, 3]) await pass(10_000);
  assert.deepEqual(
    log.map((line) => line.replace(/; check .*/, '')),
    [
      'the ensemble is slow: a write takes 400 ms, and the leases tolerate 1300 ms',
      'the ensemble is too slow: a write takes 1500 ms, and the leases tolerate 1300 ms',
      'the ensemble is fast again: a write takes 3 ms',
    ],
  );
  watch.stop();
  assert.equal(clock.timerCount, 0);
});

test('a name for the whole ensemble counts as all its voters, also if DNS omits one', async () => {
  const { config } = await loadText('vrrp_instance VI_1 {\n virtual_router_id 1\n}');
  const counts = { total: 1, connected: 3 };
  const ports = {
    clock: new SimClock(),
    readFacts: async () => ({ voterCount: 3, tickMs: 200 }),
    countServers: () => counts,
    writeLatencyMs: () => 2,
    log: () => {},
  };
  const watch = new EnsembleWatch(ports, () => {});
  watch.apply(config);
  await turn();
  assert.equal(watch.spareCount, 1);
  counts.connected = 2;
  assert.deepEqual([watch.spareCount, watch.serverCounts.total], [0, 3]);
});
