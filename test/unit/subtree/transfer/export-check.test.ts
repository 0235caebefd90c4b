import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { checkExport } from '../../../../subtree/transfer/export-check.ts';

test('each pass has all znodes, and only a file beyond the limit is read again', async () => {
  for (const [heldBytes, expected] of [
    [0, 3],
    [15_000, 3],
    [30_000, 1],
  ]) {
    let readCount = 0;
    async function* read() {
      readCount += 1;
      for (const path of ['/a', '/a/0000000007'])
        yield { path, data: Buffer.alloc(10_000), acl: OPEN_ACL_UNSAFE, isEphemeral: false };
      return { path: '/a', deniedCount: 0, hasKinds: true, isWalked: true };
    }
    const checked = await checkExport(read, undefined, heldBytes);
    assert.match(checked.notes.at(-1)!, /can mix several states/);
    for (let pass = 0; pass < 2; pass++) {
      const sequences: unknown[] = [];
      for await (const { counters } of checked.read()) sequences.push(counters?.sequence);
      assert.deepEqual(sequences, [8, undefined]);
    }
    assert.equal(readCount, expected);
  }
});
