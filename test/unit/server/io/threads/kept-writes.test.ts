import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeptWriteIndex, KeptWrites } from '../../../../../server/io/threads/kept-writes.ts';
import { Random } from '../../../../support/random.ts';

test('a slot has the bytes of its key, however writes are replaced and forgotten', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const random = new Random(1);
  const writes = new KeptWrites();
  let forgottenBytes = 0;
  const index = new KeptWriteIndex(() => {
    forgottenBytes += writes.forget();
  });
  let foundCount = 0;
  for (let step = 0; step < 5000; step++) {
    t.mock.timers.tick(20);
    const key = `${random.below(100)}`;
    const slot = index.slotOf(key);
    if (slot === undefined) {
      writes.add(Buffer.from(key));
      index.add(key);
    } else {
      assert.equal(writes.at(slot).toString(), key);
      foundCount += 1;
    }
  }
  assert.ok(foundCount > 2000 && forgottenBytes > 0);
});
