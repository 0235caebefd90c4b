import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findStepsBack, type Observation } from '../../support/session-order.ts';

function seen(session: string, path: string, version: number, mzxid: number): Observation {
  return { session, path, version, mzxid };
}

test('findStepsBack accepts a session that lags behind others, but not one that goes back', () => {
  const history = [
    seen('a', '/x', 1, 0x11),
    seen('b', '/x', 2, 0x12),
    seen('a', '/x', 1, 0x11),
    seen('a', '/x', 2, 0x12),
  ];
  assert.deepEqual(findStepsBack(history), []);
  const [problem, ...others] = findStepsBack([...history, seen('b', '/x', 1, 0x11)]);
  assert.match(problem ?? '', /b had seen 0x12 \(\/x\), and then \/x in version 1, which was over/);
  assert.deepEqual(others, []);
});

test('findStepsBack rejects an older state of one node after a newer state of another', () => {
  const others = [seen('a', '/x', 1, 0x11), seen('a', '/x', 2, 0x13), seen('a', '/y', 1, 0x14)];
  assert.deepEqual(
    findStepsBack([...others, seen('b', '/y', 0, 0x10), seen('b', '/x', 1, 0x11)]),
    [],
  );
  assert.equal(
    findStepsBack([...others, seen('b', '/y', 1, 0x14), seen('b', '/x', 1, 0x11)]).length,
    1,
  );
});

test('findStepsBack reports a fork when two txns create the same version', () => {
  const [problem] = findStepsBack([
    seen('a', '/x', 1, 0x1_0000_0005),
    seen('b', '/x', 1, 0x2_0000_0001),
  ]);
  assert.match(problem ?? '', /two txns/);
});
