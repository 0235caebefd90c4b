import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferPool, RELEASED_BYTE } from '../../../lib/reused-buffers.ts';

test('a released buffer is overwritten at once, and serves one request of a similar length', () => {
  const pool = new BufferPool(1 << 20);
  const buffer = pool.take(100_000).fill(1);
  pool.release(buffer);
  pool.release(buffer);
  assert.ok(buffer.every((byte) => byte === RELEASED_BYTE));
  assert.notEqual(pool.take(buffer.length + 1), buffer);
  assert.notEqual(pool.take(50_000), buffer);
  assert.equal(pool.take(90_000), buffer);
  assert.notEqual(pool.take(90_000), buffer);
});

test('a pool does not touch a buffer that it has not lent', () => {
  const pool = new BufferPool(1 << 20);
  const other = Buffer.alloc(16_384, 1);
  pool.release(other);
  assert.notEqual(pool.take(other.length), other);
  assert.ok(other.every((byte) => byte === 1));
});

test('a pool keeps the newest buffers within its limit', () => {
  const pool = new BufferPool(2 * 16_384);
  const buffers = [16_384, 16_384, 16_384, 65_536].map((bytes) => pool.take(bytes));
  for (const buffer of buffers) pool.release(buffer);
  const again = buffers.map(({ length }) => buffers.indexOf(pool.take(length)));
  assert.deepEqual(again, [2, 1, -1, -1]);
});
