import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { crc32 } from 'node:zlib';
import { viewOf } from '../../../../lib/view-of.ts';
import { crc32Bytes, crc32Int, crc32Long, crc32View } from '../../../../storage/tree/crc32.ts';
import { Random } from '../../../support/random.ts';

describe('crc32Bytes and crc32View', () => {
  it('agree with zlib at every length and alignment', () => {
    const random = Random.withState(1);
    const bytes = Buffer.from(Array.from({ length: 600 }, () => random.below(256)));
    for (let start = 0; start < 9; start++) {
      for (let end = start; end <= bytes.length; end += 1 + random.below(7)) {
        const expected = crc32(bytes.subarray(start, end));
        assert.equal(crc32Bytes(0, bytes, start, end) >>> 0, expected);
        assert.equal(crc32View(0, viewOf(bytes), start, end) >>> 0, expected);
      }
    }
  });

  it('continue a previous checksum', () => {
    const bytes = Buffer.from('123456789');
    for (let cut = 0; cut <= bytes.length; cut++) {
      const state = crc32Bytes(0, bytes, 0, cut);
      assert.equal(crc32Bytes(state, bytes, cut, bytes.length) >>> 0, 0xcbf4_3926);
      assert.equal(crc32View(state, viewOf(bytes), cut, bytes.length) >>> 0, 0xcbf4_3926);
    }
  });
});

describe('crc32Int', () => {
  it('covers the four big-endian bytes', () => {
    const bytes = Buffer.alloc(4);
    for (const value of [0, 1, -1, 0x1234_5678, -0x8000_0000]) {
      bytes.writeInt32BE(value);
      assert.equal(crc32Int(-7, value), crc32Bytes(-7, bytes, 0, 4));
    }
  });
});

describe('crc32Long', () => {
  it('covers the eight big-endian bytes', () => {
    const bytes = Buffer.alloc(8);
    for (const [hi, lo] of [
      [0, 0],
      [-1, 1],
      [0x1234_5678, -0x6543_2110],
      [-0x8000_0000, 0x7fff_ffff],
    ] as const) {
      bytes.writeInt32BE(hi, 0);
      bytes.writeInt32BE(lo, 4);
      assert.equal(crc32Long(-7, hi, lo), crc32Bytes(-7, bytes, 0, 8));
    }
  });
});
