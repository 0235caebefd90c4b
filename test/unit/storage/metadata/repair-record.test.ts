import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeRepairRecord,
  encodeRepairRecord,
} from '../../../../storage/metadata/repair-record.ts';
import { Random } from '../../../support/random.ts';

test('a record is read as it was written, and a cut or damaged one throws nothing', () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new Random(seed);
    const text = (): string => random.bytes(random.below(40)).toString('latin1');
    const done = Array.from({ length: random.below(4) }, () => ({
      atMs: random.below(1e9),
      problem: text(),
    }));
    const value = { pending: random.chance(50) ? text() : null, done };
    const bytes = encodeRepairRecord(value);
    deepEqual(decodeRepairRecord(bytes, 'repairs'), { kind: 'valid', value }, `seed ${seed}`);
    const at = random.below(bytes.length - 1);
    equal(decodeRepairRecord(bytes.subarray(0, at), 'repairs').kind, 'invalid', `seed ${seed}`);
    bytes[at] = random.below(256);
    const read = decodeRepairRecord(bytes, 'repairs');
    ok(read.kind !== 'valid' || (read.value.pending === null) === (value.pending === null));
  }
});

test('format 1 stays readable, and a later one is refused', () => {
  const read = (text: string) => decodeRepairRecord(Buffer.from(text), 'repairs');
  deepEqual(read('{"format":1,"pending":"a log","done":[{"atMs":5,"problem":"a file"}]}\n'), {
    kind: 'valid',
    value: { pending: 'a log', done: [{ atMs: 5, problem: 'a file' }] },
  });
  const later = read('{"format":2}');
  match(String(later.kind === 'invalid' && later.error), /format 2; start the later release/);
});
