import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { decodePeerMessage, encodePeerMessage } from '../../../../vip/lease/peer-message.ts';

const MESSAGE = { instance: '51', from: '10.0.0.1', to: '10.0.0.2', round: 7, leaseMs: 3000 };
const GRANT = { ...MESSAGE, leaseMs: null };

test('a message is read by a machine with the same password', () => {
  for (const message of [MESSAGE, GRANT]) {
    deepEqual(
      decodePeerMessage(encodePeerMessage(message, 'secret'), () => 'secret'),
      message,
    );
  }
});

test('a message that is forged, changed or malformed is ignored', () => {
  const bytes = encodePeerMessage(MESSAGE, 'secret');
  equal(
    decodePeerMessage(bytes, () => 'other'),
    null,
  );
  equal(
    decodePeerMessage(bytes, () => undefined),
    null,
  );
  const changed = Buffer.from(bytes.toString('latin1').replace('3000', '9000'), 'latin1');
  equal(
    decodePeerMessage(changed, () => 'secret'),
    null,
  );
  for (const length of [0, 10, 32, 40]) {
    equal(
      decodePeerMessage(bytes.subarray(0, length), () => 'secret'),
      null,
    );
  }
  const zero = encodePeerMessage({ ...MESSAGE, leaseMs: 0 }, 'secret');
  equal(
    decodePeerMessage(zero, () => 'secret'),
    null,
  );
});
