import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { LmdbEnvironment } from '../../../../storage/io/lmdb-environment.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const MIB = 1 << 20;
/** More than the address space of any system. */
const REFUSED_BYTES = 2 ** 60;
const skip = process.platform !== 'linux' && 'needs /proc, and the removal of an open file';

async function open(t: TestContext) {
  const temp = await makeTempDir('lmdb');
  const environment = new LmdbEnvironment(temp.path, {
    readOnly: false,
    largeMapBytes: REFUSED_BYTES,
  });
  t.after(() => environment.close().then(temp.remove));
  const put = (key: number, bytes: number): void =>
    environment.write(bytes, () => {
      void environment.db.put(Buffer.of(key), Buffer.alloc(bytes, key));
    });
  return { environment, put, file: `${temp.path}/data.mdb` };
}

function mapSizesOf(file: string): number[] {
  const lines = readFileSync('/proc/self/maps', 'utf8').split('\n');
  return lines
    .filter((line) => line.endsWith(file))
    .map((line) => line.split('-', 2).map((address) => Number.parseInt(address, 16)))
    .map(([start, end]) => end! - start!);
}

test('a growing LmdbEnvironment has one map, little larger than its data', { skip }, async (t) => {
  const { environment, put, file } = await open(t);
  for (let key = 1; key <= 12; key++) {
    put(key, 8 * MIB);
    const [size = 0, ...others] = mapSizesOf(file);
    assert.deepEqual(others, []);
    assert(size > key * 8 * MIB && size <= (key * 10 + 82) * MIB, `${size} bytes`);
  }
  for (let key = 1; key <= 12; key++) {
    assert(environment.db.get(Buffer.of(key))?.equals(Buffer.alloc(8 * MIB, key)));
  }
});

test('LmdbEnvironment stays usable when the system refuses a larger map', { skip }, async (t) => {
  const { environment, put } = await open(t);
  put(1, 1);
  assert.throws(() => environment.write(REFUSED_BYTES, assert.fail), { code: 12 });
  put(2, 1);
  const values = [...environment.db.getRange({ start: Buffer.of(1) })].map((it) => it.value[0]);
  assert.deepEqual(values, [1, 2]);
});

test('LmdbEnvironment does not continue in another file', { skip }, async (t) => {
  const { environment, put, file } = await open(t);
  put(1, 1);
  rmSync(file);
  assert.throws(() => environment.write(100 * MIB, assert.fail), /has changed the checkpoint/);
  assert.throws(() => put(2, 1), /has changed the checkpoint/);
});
