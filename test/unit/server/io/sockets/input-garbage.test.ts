import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BYTES,
  CONNECTIONS,
  INPUTS,
  INTERVAL_MS,
  InputGarbage,
} from '../../../../../server/io/sockets/input-garbage.ts';

function create(): { garbage: InputGarbage; state: { nowMs: number; count: number } } {
  const state = { nowMs: 0, count: 0 };
  const garbage = new InputGarbage({
    monotonicMs: () => state.nowMs,
    collectYoung: () => {
      state.count += 1;
    },
  });
  return { garbage, state };
}

test('new connections cause a collection after each full budget', () => {
  const { garbage, state } = create();
  for (let i = 1; i < 3 * CONNECTIONS; i++) garbage.onConnection();
  assert.equal(state.count, 2);
});

test('received bytes cause a collection after each full budget, however fast they arrive', () => {
  const { garbage, state } = create();
  for (let i = 1; i < 12; i++) garbage.onInput(BYTES / 4);
  assert.equal(state.count, 2);
});

test('short inputs cause at most one collection in an interval', () => {
  const { garbage, state } = create();
  const receive = (count: number): void => {
    for (let i = 0; i < count; i++) garbage.onInput(12);
  };
  receive(5 * INPUTS);
  assert.equal(state.count, 1);
  state.nowMs += INTERVAL_MS;
  receive(INPUTS - 1);
  assert.equal(state.count, 1);
  receive(1);
  assert.equal(state.count, 2);
});
