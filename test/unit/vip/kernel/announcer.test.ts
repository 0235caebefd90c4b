import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Announcer } from '../../../../vip/kernel/announcer.ts';
import { SimClock } from '../../../sim/clock.ts';
import { loadText } from '../../../support/config-files.ts';

/** Returns the problems that are reported while the first `failureCount` datagrams fail. */
async function problemsOf(line: string, failureCount: number): Promise<readonly (string | null)[]> {
  const { config } = await loadText(
    `vrrp_instance A {\ninterface eth0\nvirtual_ipaddress {\n${line}\n}\n}`,
  );
  const { addresses, announcements } = config.instances[0]!;
  const clock = new SimClock();
  const problems: (string | null)[] = [];
  let sentCount = 0;
  const network = {
    arping: async () => false,
    sendDatagram: async (from: string | null) =>
      sentCount++ < failureCount ? `bind ${from} ${sentCount}` : null,
    isRouter: () => false,
    networksOf: () => [],
  };
  const announced = [{ address: addresses[0]!, announcements, pauseMs: 0 }];
  new Announcer(announced, { clock, network, random: () => 0 }, (problem) => {
    if (problem !== (problems.at(-1) ?? null)) problems.push(problem);
  }).start();
  for (let second = 0; second < 15; second++) {
    await turn();
    clock.pass(1000);
    clock.fireTimers();
  }
  return problems;
}

test('an announcement that fails is reported once, until one succeeds', async () => {
  assert.deepEqual(await problemsOf('fe80::1/64', 4), [
    'cannot announce fe80::1 on eth0: bind fe80::1%eth0 2; ' +
      'check the link, and that no firewall drops outgoing UDP to port 9',
    null,
  ]);
  assert.deepEqual(await problemsOf('10.0.0.1', 0), [
    'cannot announce 10.0.0.1 on eth0: arping is missing or fails; install arping',
  ]);
});

test('an announcement that only precedes the address is not reported', async () => {
  assert.deepEqual(await problemsOf('fe80::1/64', 1), []);
});
