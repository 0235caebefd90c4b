import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ServerHistory,
  type ServerHistoryParts,
} from '../../../../../server/ops/backend/server-history.ts';
import { SimClock } from '../../../../sim/clock.ts';

/** Returns the history of a follower whose leader never replies. */
const CALLER = { ids: [], znodeAccess: 'acls' } as const;

function historyOf(clock: SimClock, memory: { readonly isLow: boolean }): ServerHistory {
  const current = { pipeline: { sync: () => new Promise(() => {}) } };
  const clients = { withQuorum: current };
  return new ServerHistory({
    replica: { isLogging: true },
    clients,
    memory,
    clock,
  } as unknown as ServerHistoryParts);
}

test('a server that is low on memory starts no query about the history', async () => {
  await assert.rejects(
    historyOf(new SimClock(), { isLow: true }).committed(CALLER, '/'),
    /memory .* almost full; ask another member/,
  );
});

test('a query about the history fails if the leader does not confirm what is committed', async () => {
  const clock = new SimClock();
  const committed = historyOf(clock, { isLow: false }).committed(CALLER, '/');
  clock.pass(10_000);
  clock.fireTimers();
  await assert.rejects(committed, /the leader does not reply; ask another member/);
});
