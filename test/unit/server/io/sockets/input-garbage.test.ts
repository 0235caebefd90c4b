import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BYTES,
  CONNECTIONS,
  INPUTS,
  INTERVAL_MS,
  InputGarbage,
  READING_MS,
  SHORT_INPUTS,
  YOUNG_BYTES,
} from '../../../../../server/io/sockets/input-garbage.ts';

function create() {
  const state = { nowMs: 0, count: 0, youngBytes: 0 };
  const garbage = new InputGarbage({
    monotonicMs: () => state.nowMs,
    youngBytes: () => state.youngBytes,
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

for (const [kind, count, bytes] of [
  ['a few short inputs', SHORT_INPUTS, 12],
  ['one long input', 1, 60_000],
] as const) {
  test(`a large young generation is collected after ${kind}, once its size is read`, () => {
    const { garbage, state } = create();
    const countAfter = (ms: number, youngBytes: number): number => {
      state.nowMs += ms;
      state.youngBytes = youngBytes;
      for (let i = 0; i < count; i++) garbage.onInput(bytes);
      return state.count;
    };
    assert.equal(countAfter(0, YOUNG_BYTES - 1), 0);
    assert.equal(countAfter(READING_MS - 1, YOUNG_BYTES), 0);
    assert.equal(countAfter(1, YOUNG_BYTES), 1);
  });
}
