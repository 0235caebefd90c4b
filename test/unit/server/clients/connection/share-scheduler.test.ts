import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ShareScheduler } from '../../../../../server/clients/connection/share-scheduler.ts';
import { TurnBudget } from '../../../../../server/turn-budgets.ts';
import { SimClock } from '../../../../sim/clock.ts';

const { LONG_INPUT_MS } = TurnBudget;

test('long input has its time anew in each turn, unless earlier shares still wait', () => {
  const clock = new SimClock();
  const shares = new ShareScheduler(clock);
  const startMs = clock.monotonicMs();
  clock.pass(LONG_INPUT_MS);
  shares.spendSince(startMs);
  assert.equal(shares.hasTime, false);
  for (let i = 0; i < 2; i++) shares.add(10_000, () => clock.pass(LONG_INPUT_MS));
  clock.endTurn();
  assert.equal(shares.hasTime, false);
  clock.endTurn();
  assert.equal(shares.hasTime, true);
  assert.equal(clock.endTurn(), false);
});

test('an endless stream of shorter shares does not starve longer ones', () => {
  const clock = new SimClock();
  const shares = new ShareScheduler(clock);
  const order: string[] = [];
  const short = (): void => {
    order.push('short');
    clock.pass(LONG_INPUT_MS);
    shares.add(3000, short);
  };
  for (const name of ['first', 'second']) shares.add(100_000, () => order.push(name));
  for (let i = 0; i < 10; i++) shares.add(3000, short);
  clock.endTurn();
  clock.endTurn();
  assert.deepEqual(order, ['short', 'first', 'short', 'second']);
});
