import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import {
  COMMIT_RECORD_BYTES,
  type CommitRecord,
  decodeCommitRecord,
  encodeCommitRecord,
} from '../../../../storage/metadata/commit-record.ts';
import { Random } from '../../../support/random.ts';

test('records of format 1 are read, and those of a later format are ignored', () => {
  const read = (text: string) => decodeCommitRecord(Buffer.from(`${text.padEnd(63)}\n`));
  deepEqual(read('1 5 0000abcd member 50000001f 235eb046'), {
    kind: 'member',
    epoch: 5,
    id: '0000abcd',
    zxid: { hi: 5, lo: 31 },
  });
  deepEqual(read('1 6 - standalone 5 caee164b'), {
    kind: 'standalone',
    epoch: 6,
    id: undefined,
    previous: 5,
  });
  equal(read('2 5 0000abcd member 50000001f 8656db2a'), null);
});

test('any record has one size and is read back, and no torn write is', () => {
  const random = new Random(1);
  const any = (): CommitRecord => {
    const epoch = random.pick([1, 2, 0x7fff_ffff]);
    const zxid = { hi: epoch, lo: random.next() | 0 };
    return { kind: 'member', epoch, id: random.chance(50) ? undefined : '0000abcd', zxid };
  };
  for (let i = 0; i < 2000; i++) {
    const record = any();
    const [before, after] = [encodeCommitRecord(any()), encodeCommitRecord(record)];
    equal(after.length, COMMIT_RECORD_BYTES);
    deepEqual(decodeCommitRecord(after), record);
    const at = random.below(after.length);
    const torn = Buffer.concat([after.subarray(0, at), before.subarray(at)]);
    if (!torn.equals(before) && !torn.equals(after)) equal(decodeCommitRecord(torn), null);
  }
});
