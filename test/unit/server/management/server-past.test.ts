import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ServerPast, type ServerPastParts } from '../../../../server/management/server-past.ts';
import { SimClock } from '../../../sim/clock.ts';

/** Returns the past of a follower whose leader never replies. */
function pastOf(clock: SimClock, memory: { readonly isLow: boolean }): ServerPast {
  const current = { pipeline: { sync: () => new Promise(() => {}) } };
  const clients = { withQuorum: current };
  return new ServerPast({
    history: { isLogging: true },
    clients,
    memory,
    clock,
  } as unknown as ServerPastParts);
}

test('a server that is low on memory starts no query about the past', async () => {
  await assert.rejects(
    pastOf(new SimClock(), { isLow: true }).committed([], '/'),
    /memory .* almost full; ask another member/,
  );
});

test('a query about the past fails if the leader does not confirm what is committed', async () => {
  const clock = new SimClock();
  const committed = pastOf(clock, { isLow: false }).committed([], '/');
  clock.pass(10_000);
  clock.fireTimers();
  await assert.rejects(committed, /the leader does not reply; ask another member/);
});
