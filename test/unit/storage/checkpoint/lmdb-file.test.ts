import assert from 'node:assert/strict';
import { statSync, writeFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { checkSize } from '../../../../storage/io/lmdb-file.ts';
import {
  decodeMetaRecord,
  encodeMetaRecord,
  readMetaOf,
} from '../../../../storage/io/lmdb-meta-record.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const PAGE_BYTES = 512;
const LEAF = 2 * PAGE_BYTES;
const NODE = LEAF + 32;
const META = Buffer.from('meta');

/** Returns two meta pages of LMDB, and a leaf whose only record is the meta record. */
function smallFile(lastPage = 2): Buffer {
  const bytes = Buffer.alloc(3 * PAGE_BYTES);
  for (const page of [0, PAGE_BYTES]) {
    bytes.writeUInt32LE(0xbeef_c0de, page + 24);
    bytes.writeUInt32LE(2, page + 28);
    bytes.writeUInt32LE(PAGE_BYTES, page + 48);
    bytes.writeUInt32LE(2, page + 136);
    bytes.writeUInt32LE(lastPage, page + 144);
  }
  bytes.writeUInt16LE(2, LEAF + 18);
  bytes.writeUInt16LE(NODE - LEAF - 24, LEAF + 24);
  const record = encodeMetaRecord({ lastList: 1, meta: META });
  bytes.writeUInt16LE(record.length, NODE);
  bytes.writeUInt16LE(9, NODE + 6);
  record.copy(bytes, NODE + 8 + 9);
  return bytes;
}

function changed(...fields: readonly (readonly [at: number, value: number])[]): Buffer {
  const bytes = smallFile();
  for (const [at, value] of fields) bytes.writeUInt16LE(value, at);
  return bytes;
}

async function fileOf(t: TestContext): Promise<string> {
  const temp = await makeTempDir('lmdb-file');
  t.after(() => temp.remove());
  return `${temp.path}/data.mdb`;
}

test('checkSize adds up to 64 missing pages, and refuses a file that lacks more', async (t) => {
  const file = await fileOf(t);
  writeFileSync(file, smallFile(66));
  checkSize(file);
  assert.equal(statSync(file).size, 67 * PAGE_BYTES);
  writeFileSync(file, smallFile(67));
  assert.throws(() => checkSize(file), { name: 'DamagedFileError', message: /truncated to 1536/ });
  assert.equal(statSync(file).size, 3 * PAGE_BYTES);
});

test('readMetaOf refuses a file without two valid meta pages', async (t) => {
  const file = await fileOf(t);
  const short = smallFile().subarray(0, PAGE_BYTES + 100);
  for (const bytes of [short, changed([24, 0]), changed([PAGE_BYTES + 28, 1])]) {
    writeFileSync(file, bytes);
    assert.throws(() => readMetaOf(file), { name: 'DamagedFileError', message: /not an LMDB/ });
  }
});

test('readMetaOf does not take a damaged tree for an empty one', async (t) => {
  const file = await fileOf(t);
  writeFileSync(file, smallFile());
  assert.deepEqual(readMetaOf(file), META);
  for (const [what, bytes] of Object.entries({
    'a missing page': smallFile().subarray(0, LEAF),
    'a page of zeros': smallFile().fill(0, LEAF),
    'a node outside of its page': changed([LEAF + 24, PAGE_BYTES]),
    'a value that exceeds its page': changed([NODE, PAGE_BYTES]),
    'a value on another page': changed([NODE + 4, 1]),
    'a branch that leads to itself': changed([LEAF + 18, 1], [NODE, 2]),
  })) {
    writeFileSync(file, bytes);
    assert.throws(() => readMetaOf(file), { message: 'its first record cannot be found' }, what);
  }
});

test('decodeMetaRecord refuses a record without content, or with another layout', () => {
  const record = encodeMetaRecord({ lastList: 1, meta: META });
  assert.throws(() => decodeMetaRecord(record.subarray(0, -META.length)), /too short/);
  record.writeInt32BE(2);
  assert.throws(() => decodeMetaRecord(record), /it has layout 2, not 1/);
});
