import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { encodePath, pathText } from '../../../../../../protocol/path-bytes.ts';
import { PendingCreates } from '../../../../../../server/clients/request/write/pending-creates.ts';
import { EncodedOp } from '../../../../../../storage/txn/encoded-txn.ts';
import { Random } from '../../../../../support/random.ts';

/** Three paths have each hash. */
const hashOf = (number: number): number => Math.imul(Math.floor(number / 3), 0x9e37_79b1);

function createOf(number: number): EncodedOp {
  return Object.assign(EncodedOp.of(OpCode.create, `/${number}`, null), { hash: hashOf(number) });
}

test('PendingCreates finds the newest create of a path, as a list does', () => {
  const random = new Random(1);
  const creates = new PendingCreates();
  const list: EncodedOp[] = [];
  for (let step = 0; step < 12_000; step++) {
    const adds = random.chance(step < 5000 ? 70 : 35);
    if (adds || list.length === 0) {
      list.push(createOf(random.below(600)));
      creates.push(list.at(-1)!);
    } else if (random.chance(50)) {
      assert.equal(creates.pop(), list.pop());
    } else {
      assert.equal(creates.first, list.shift());
      creates.shift();
    }
    if (step % 8 !== 0) continue;
    const number = random.below(600);
    const expected = list.findLast((op) => pathText(op) === `/${number}`);
    assert.equal(creates.find(encodePath(`/${number}`), hashOf(number)), expected, `step ${step}`);
  }
});

test('PendingCreates is empty and usable after a very large multi', () => {
  const creates = new PendingCreates();
  for (let number = 0; number < 20_000; number++) creates.push(createOf(number));
  for (let number = 0; number < 20_000; number++) creates.shift();
  assert.equal(creates.first, undefined);
  const next = createOf(19_999);
  assert.equal(creates.find(next, next.hash), undefined);
  creates.push(next);
  assert.equal(creates.find(next, next.hash), next);
});
