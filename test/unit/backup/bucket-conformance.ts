/** What every implementation of `Bucket` must do. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { isBackupError } from '../../../backup/backup-error.ts';
import type { Bucket } from '../../../backup/ports.ts';
import type { Chunks } from '../../../storage/ports.ts';

/** Deviations of real stores. With none of them can two writers replace the same version. */
export type Quirks = {
  /** If-Match must name the ETag without its quotes. */
  readonly needsUnquoted?: boolean;
  /** If-Match is ignored if the object does not exist. */
  readonly matchesMissing?: boolean;
  /** A write that loses a race can get status 500, which leaves its outcome unknown. */
  readonly failsLosers?: boolean;
};

const [ONE, TWO] = [Buffer.from('one'), Buffer.from('two')];

/** Yields `bytes` in one buffer that is overwritten, as `Chunks` allows. */
export async function* chunksOf(bytes: Buffer): Chunks {
  const chunk = Buffer.alloc(Math.min(bytes.length, 100_003));
  for (let offset = 0; offset < bytes.length; offset += chunk.length) {
    yield chunk.subarray(0, bytes.copy(chunk, 0, offset));
    chunk.fill(0);
  }
}

export async function keysOf(bucket: Bucket, prefix = '', after = ''): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of bucket.list(prefix, after)) keys.push(key);
  return keys;
}

/**
 * @param open returns an empty bucket
 * @param partBytes size above which an object is uploaded in parts
 */
export function testBucket(
  open: () => Promise<Bucket>,
  partBytes: number,
  quirks: Quirks = {},
): void {
  const spell = (version: string) => (quirks.needsUnquoted ? version.replaceAll('"', '') : version);
  const check = (name: string, body: (bucket: Bucket) => Promise<void>): void =>
    void test(name, async () => body(await open()));

  check('a removed object is null, and can be removed again', async (bucket) => {
    await bucket.put('a', chunksOf(ONE));
    for (const _ of [1, 2]) await bucket.remove('a');
    assert.equal(await bucket.get('a'), null);
    assert.equal(await bucket.getRange('a', 0, 1), null);
    assert.deepEqual(await keysOf(bucket), []);
  });

  for (const size of [0, 1, partBytes, partBytes + 1, 2 * partBytes]) {
    check(`an object of ${size} bytes replaces another`, async (bucket) => {
      const [key, bytes] = ['a/b c+%41&é', randomBytes(size)];
      await bucket.put(key, chunksOf(ONE));
      await bucket.put(key, chunksOf(bytes));
      assert((await bucket.getRange(key, 0, size + 1))?.equals(bytes));
      const listed = [];
      for await (const object of bucket.list('', '')) listed.push(object);
      assert.deepEqual(listed, [{ key, bytes: size }]);
    });
  }

  check('a range is cut at the end of the object', async (bucket) => {
    await bucket.put('a', chunksOf(ONE));
    for (const offset of [0, 1, 2, 3, 4]) {
      for (const length of [0, 1, 3, 9]) {
        const expected = ONE.subarray(offset, offset + length);
        assert.deepEqual(await bucket.getRange('a', offset, length), expected);
      }
    }
  });

  for (const size of [1, partBytes + 1]) {
    check(`a source that fails after ${size} bytes leaves no object`, async (bucket) => {
      const failure = new Error('unreadable');
      async function* failing(): Chunks {
        yield Buffer.alloc(size);
        await bucket.put('other', chunksOf(ONE));
        throw failure;
      }
      await assert.rejects(bucket.put('a', failing()), (error) => error === failure);
      assert.deepEqual(await keysOf(bucket), ['other']);
    });
  }

  check('a conditional write needs the present version', async (bucket) => {
    const first = await bucket.putIf('a', ONE, null);
    assert.equal(await bucket.putIf('a', TWO, null), null);
    assert.deepEqual(await bucket.get('a'), { bytes: ONE, version: first });
    const second = await bucket.putIf('a', TWO, spell(first!));
    assert.equal(await bucket.putIf('a', ONE, spell(first!)), null);
    assert.deepEqual(await bucket.get('a'), { bytes: TWO, version: second });
    if (quirks.matchesMissing) return;
    await bucket.remove('a');
    assert.equal(await bucket.putIf('a', ONE, spell(second!)), null);
    assert.equal(await bucket.get('a'), null);
  });

  check('one of several conditional writes wins', async (bucket) => {
    for (let round = 0; round < 3; round += 1) {
      const expected = (await bucket.get('a'))?.version ?? null;
      const writes = Array.from({ length: 4 }, async (_, writer) => {
        const bytes = Buffer.from(`${round} ${writer}`);
        const version = await bucket
          .putIf('a', bytes, expected && spell(expected))
          .catch((error) => {
            if (quirks.failsLosers && isBackupError(error, 'UNAVAILABLE')) return null;
            throw error;
          });
        return { bytes, version };
      });
      const winners = (await Promise.all(writes)).filter(({ version }) => version !== null);
      assert.deepEqual(winners, [await bucket.get('a')]);
    }
  });

  check('a list has the keys with a prefix, after a key, over several pages', async (bucket) => {
    const logs = Array.from({ length: 1010 }, (_, at) => `log/${1000 + at}`);
    const keys = ['a', ...logs, 'snapshot/1', 'z'];
    await Promise.all(keys.map((key) => bucket.putIf(key, ONE, null)));
    for (const prefix of ['', 'log/', 'log/10', 'none/']) {
      for (const after of ['', 'a', 'log/', 'log/1003', 'log/10035', 'log/2009', 'z']) {
        const expected = keys.filter((key) => key.startsWith(prefix) && key > after);
        assert.deepEqual(await keysOf(bucket, prefix, after), expected, `${prefix} after ${after}`);
      }
    }
  });
}
