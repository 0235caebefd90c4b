import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { bufferLimit } from '../../../../../server/clients/memory/buffer-limit.ts';

const MIB = 1 << 20;

test('bufferLimit returns a sixteenth of the memory, within its lower and upper limits', () => {
  equal(bufferLimit(null, 256 * MIB), 256 * MIB);
  equal(bufferLimit({ totalBytes: 24_000 * MIB }, 256 * MIB), 256 * MIB);
  equal(bufferLimit({ totalBytes: 320 * MIB }, 256 * MIB), 20 * MIB);
  equal(bufferLimit({ totalBytes: 100 * MIB }, 256 * MIB), 16 * MIB);
  equal(bufferLimit({ totalBytes: 100 * MIB }, 4 * MIB), 4 * MIB);
});
