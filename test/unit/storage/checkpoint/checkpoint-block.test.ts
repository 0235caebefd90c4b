import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type BlockRecords,
  REMOVAL_BYTES,
  readBlock,
  readPuts,
  writeRemoval,
} from '../../../../storage/checkpoint/checkpoint-block.ts';
import { CheckpointTable } from '../../../../storage/ports.ts';

test('readPuts refuses a removal, and a change with an incomplete head', () => {
  const list = Buffer.alloc(REMOVAL_BYTES);
  writeRemoval(list, 0, CheckpointTable.NODES, 0, 1);
  const read = (bytes: Buffer) => () => readPuts(bytes, () => assert.fail('no record is visited'));
  assert.throws(read(list), { name: 'DamagedPackError', message: /contains a removal/ });
  assert.throws(read(list.subarray(0, -1)), { name: 'DamagedPackError', message: /truncated/ });
});

test('readBlock refuses an entry whose key or length does not fit the block', () => {
  const read = (hex: string): BlockRecords => {
    const records: BlockRecords = [];
    readBlock(Buffer.from(hex.replaceAll(' ', ''), 'hex'), records);
    return records;
  };
  assert.equal(read('0f 00000001 aa')[15]?.end, 6);
  for (const hex of ['10 00000001 aa', '0f 000000', '0f 00000002 aa', '0f fffffffb aa']) {
    assert.throws(() => read(hex), { name: 'DamagedPackError' }, hex);
  }
});
