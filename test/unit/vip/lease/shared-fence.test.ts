import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FenceChange } from '../../../../vip/lease/ports.ts';
import { SharedFence } from '../../../../vip/lease/shared-fence.ts';

const END_MS = 3000;

/** Returns a fence whose transactions wait until `drain` executes them. */
function sharedFence() {
  const waiting: (() => void)[] = [];
  const changes: FenceChange[] = [];
  const fence = new SharedFence(
    {
      clock: { monotonicMs: () => 0, setTimer: () => assert.fail('it needs no timer') },
      filter: {
        takeOver: () => assert.fail(),
        install: () => assert.fail(),
        passes: () => false,
        change: (change, onDone) => {
          changes.push(change);
          waiting.push(() => onDone(true));
        },
      },
    },
    1,
  );
  const drain = (): readonly FenceChange[] => {
    while (waiting.length > 0) waiting.shift()!();
    return changes.splice(0);
  };
  return { fence, drain };
}

const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `a${at}`);

test('many addresses open in a few transactions, each with the permit of the one before', () => {
  const { fence, drain } = sharedFence();
  const results: boolean[] = [];
  const onDone = (isDone: boolean): void => void results.push(isDone);
  for (const address of names(500)) fence.fenceOf([address]).open(END_MS, onDone);
  fence.fenceOf(names(1000).slice(500)).open(END_MS, onDone);
  const changes = drain();
  assert.deepEqual(results, Array(501).fill(true));
  assert.deepEqual(
    changes.flatMap(({ open }) => [...open.keys()]),
    names(1000),
  );
  assert.equal(changes.length, 9);
  assert.deepEqual(
    changes.slice(1).map((it) => it.permit),
    changes.slice(0, -1).map((it) => it.nextPermit),
  );
});

test('an open gate costs the same for any number of addresses, and drops those that left', () => {
  const { fence, drain } = sharedFence();
  const open = (addresses: readonly string[], endMs: number): readonly FenceChange[] => {
    fence.gateOf('g').open(
      () => ({ addresses: new Set(addresses), endMs }),
      () => {},
    );
    return drain();
  };
  assert.deepEqual(
    open(names(1000), END_MS).flatMap(({ gates }) => gates[0]?.join ?? []),
    names(1000),
  );
  const [, last, ...more] = open(names(1000).slice(1), 2 * END_MS);
  assert.deepEqual(more, []);
  assert.deepEqual(last?.gates, [{ gate: 'g', timeoutMs: 5830, join: [] }]);
  assert.deepEqual([last.close, [...last.open]], [[{ address: 'a0', gate: 'g' }], [['a0', 2830]]]);
});

test('silence cancels the order of the instance that had the address before a reload', () => {
  const { fence, drain } = sharedFence();
  const results: boolean[] = [];
  fence.fenceOf(['a0']).open(END_MS, (isDone) => results.push(isDone));
  fence.probe(() => {});
  fence.fenceOf(['a0']).silence((isDone) => results.push(isDone));
  assert.deepEqual(
    drain().flatMap(({ open }) => [...open.keys()]),
    [],
  );
  assert.deepEqual(results, [false, true]);
});
