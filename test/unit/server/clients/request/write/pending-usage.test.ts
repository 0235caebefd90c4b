import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { Random } from '../../../../../support/random.ts';
import { check, create, multi, remove, setData } from '../../../../../support/vectors/requests.ts';
import { create as txnCreate } from '../../../../storage/tree-txns.ts';
import { PrepareFixture } from './prepare-fixture.ts';

function fixture(): PrepareFixture {
  return new PrepareFixture({}, (made) => {
    made.make(txnCreate('/q', { data: null }));
    made.makeQuota('/q', 'countHardLimit=4,byteHardLimit=20', 'count=0,bytes=0');
  });
}

test('writes in flight count toward a hard limit', () => {
  const f = fixture();
  const verdicts = [...'abcd'].map((name) => f.verdict(create(`/q/${name}`, { data: null })));
  assert.deepEqual(verdicts, ['OK', 'OK', 'OK', 'QUOTAEXCEEDED']);
});

test('a quota decides as if each write were applied before the next one', () => {
  const random = new Random(1);
  const [pipelined, serial] = [fixture(), fixture()];
  const anyWrite = () => {
    const [path, data] = [`/q/${random.between(0, 5)}`, 'x'.repeat(random.between(0, 12))];
    return random.pick([create(path, { data }), setData(path, data), remove(path)]);
  };
  const seen = new Set<string>();
  for (let count = 0; count < 3000; count++) {
    const write = random.pick([
      anyWrite(),
      anyWrite(),
      multi(OpCode.multi, [anyWrite(), check('/none', 0)]),
    ]);
    const verdict = serial.verdict(write);
    serial.apply();
    seen.add(verdict);
    if (random.chance(5)) pipelined.prepareTooLong(anyWrite());
    assert.equal(pipelined.verdict(write), verdict, `write ${count}`);
    if (random.chance(20)) pipelined.apply(random.between(0, pipelined.waitingCount));
  }
  assert(seen.has('QUOTAEXCEEDED'));
});
