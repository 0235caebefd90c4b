import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  DerError,
  DerReader,
  der,
  derBits,
  derInteger,
  derTime,
  Tag,
  toBits,
  toCount,
  toInteger,
  toOctets,
  toOid,
  toTime,
} from '../../../security/der.ts';
import { mutateBytes } from '../../support/mutate-bytes.ts';
import { Random } from '../../support/random.ts';
import { seedCount } from '../../support/seed-count.ts';

function read(hex: string): DerReader {
  return new DerReader(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
}

test('DerReader reads elements one after the other', () => {
  const reader = read('30 03 020105  0481 02 aabb  0500');
  assert.equal(toCount(reader.enter(Tag.SEQUENCE).next(Tag.INTEGER)), 5);
  assert.equal(reader.nextIf(Tag.INTEGER), null);
  assert.equal(toOctets(reader.next()).toString('hex'), 'aabb');
  assert.equal(reader.rest().length, 1);
  assert(reader.isAtEnd);
});

test('DerReader reads values of indefinite length, as some programs write them', () => {
  const reader = read('2480 0401aa 2480 0401bb 0000 0000  0500');
  const { content } = reader.next();
  assert.equal(content.toString('hex'), '0401aa24800401bb0000');
  reader.next(Tag.NULL);
  assert.equal(toOctets(read('2480 0401aa 0402bbcc 0000').next()).toString('hex'), 'aabbcc');
});

test('DerReader rejects what is not in DER', () => {
  for (const hex of ['', '04', '0401', '048200', '04850000000001', '0480', '3080', '1f0100']) {
    assert.throws(() => read(hex).next(), DerError, hex);
  }
  assert.throws(() => read('3080'.repeat(100_000)).next(), DerError);
  assert.throws(() => read('0500').next(Tag.INTEGER), /expected tag 2, but found 5/);
});

test('toOid and toCount convert large values', () => {
  assert.equal(toOid(read('0606 2a864886f70d').next()), '1.2.840.113549');
  assert.equal(toOid(read('0603 883703').next()), '2.999.3');
  assert.equal(toCount(read('0207 20000000000000').next()), 2 ** 53);
  assert.throws(() => toCount(read('0201 ff').next()), DerError);
});

test('the writer uses the shortest encodings', () => {
  const integers = [0, 127, 128, -128, -129, 2 ** 32 - 1].map((it) =>
    derInteger(it).toString('hex'),
  );
  assert.deepEqual(integers, [
    '020100',
    '02017f',
    '02020080',
    '020180',
    '0202ff7f',
    '020500ffffffff',
  ]);
  const head = (length: number): string =>
    der(4, Buffer.alloc(length)).subarray(0, -length).toString('hex');
  assert.deepEqual([127, 128, 256, 65_536].map(head), ['047f', '048180', '04820100', '0483010000']);
  assert.equal(derBits(0x8000_0001).toString('hex'), '03050080000001');
  assert.equal(
    derTime(Date.UTC(2028, 1, 29, 1, 2, 3, 999)).toString('latin1', 2),
    '20280229010203Z',
  );
});

test('written values are read back, and altered bytes cause only DerErrors', () => {
  const readAll = (bytes: Buffer): readonly number[] => {
    const reader = new DerReader(bytes).enter(Tag.SEQUENCE);
    return [toInteger, toBits, toTime].map((convert) => convert(reader.next()));
  };
  for (let seed = 0; seed < seedCount(2000, 20_000); seed++) {
    const random = new Random(seed);
    const values = [
      random.next() >> random.below(32),
      random.next(),
      random.next() * 1000,
    ] as const;
    const bytes = der(Tag.SEQUENCE, derInteger(values[0]), derBits(values[1]), derTime(values[2]));
    assert.deepEqual(readAll(bytes), values, `seed ${seed}`);
    try {
      assert(readAll(mutateBytes(bytes, random)).every(Number.isInteger));
    } catch (error) {
      assert(error instanceof DerError, `seed ${seed}: ${error}`);
    }
  }
});

test('an overlong identifier, and an octet string with a part of another type, are refused', () => {
  const oidOf = (bytes: number) =>
    toOid(new DerReader(der(Tag.OID, Buffer.alloc(bytes, 1))).next());
  assert.equal(oidOf(4096).split('.').length, 4097);
  assert.throws(() => oidOf(4097), /too long/);
  assert.throws(() => toOctets(read('24 06 0401aa 020101').next()), /an octet string is expected/);
});

test('a list of very many elements is refused before it fills the memory', () => {
  const listOf = (count: number) => new DerReader(Buffer.alloc(2 * count, der(Tag.NULL))).rest();
  assert.equal(listOf(50_000).length, 50_000);
  assert.throws(() => listOf(50_001), /a list is too long/);
});
