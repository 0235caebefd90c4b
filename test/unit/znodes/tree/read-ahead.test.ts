import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { readAhead } from '../../../../znodes/tree/read-ahead.ts';

/** Returns numbers from 1 that are read ahead. `onNext` runs before each. */
function start(onNext: (count: number) => unknown = () => {}) {
  const state = { count: 0, hasEnded: false };
  async function* source(): AsyncGenerator<number> {
    try {
      for (;;) {
        await onNext(state.count + 1);
        yield ++state.count;
      }
    } finally {
      state.hasEnded = true;
    }
  }
  const due: (() => void)[] = [];
  const endTurns = async (): Promise<void> => {
    while (due.length > 0) due.shift()!();
    await nextTurn();
  };
  return { state, endTurns, numbers: readAhead(source(), { afterTurn: (run) => due.push(run) }) };
}

test('a bounded number of batches is read while the consumer waits, and in order', async () => {
  const { state, endTurns, numbers } = start();
  for (let expected = 1; expected < 10; expected++) {
    assert.equal((await numbers.next()).value, expected);
    await endTurns();
    assert.equal(state.count, expected + 4);
  }
});

test('an error comes after the batches before it', async () => {
  const { state, endTurns, numbers } = start((count) => assert(count < 3, 'third'));
  await numbers.next();
  await endTurns();
  assert(state.hasEnded);
  assert.equal((await numbers.next()).value, 2);
  await assert.rejects(numbers.next(), /third/);
});

test('no read outlasts a consumer that stops', async () => {
  const { state, endTurns, numbers } = start(() => nextTurn());
  await numbers.next();
  await endTurns();
  await numbers.next();
  await numbers.return();
  assert.deepEqual(state, { count: 5, hasEnded: true });
  await endTurns();
  assert.equal(state.count, 5);
});
