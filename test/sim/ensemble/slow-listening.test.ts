/** An elected leader that opens its quorum port late, as on a busy machine. */
import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import { Scenario } from './scenario.ts';

for (const delayMs of [300, 600, 1500, 5000]) {
  test(`the last two servers do not wait for initLimit if the leader listens ${delayMs} ms late`, async () => {
    const scenario = await Scenario.start({ tickTimeMs: 2000 });
    const { leader, followers, world } = scenario;
    for (const { name } of followers) scenario.ensemble.network.setListenDelay(name, delayMs);
    leader.stop('kill');
    const startMs = world.nowMs;
    await scenario.until('another leader', () => followers.some(scenario.leads));
    const tookMs = world.nowMs - startMs;
    ok(tookMs < 2 * delayMs + 1000, `${tookMs} ms`);
  });
}
