import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteWriter } from 'jute-ts';
import { int64FromNumber } from '../../../../../protocol/int64.ts';
import { TxnTimes } from '../../../../../server/replica/role/txn-times.ts';
import { encodeTxn } from '../../../../support/encode-txn.ts';
import { create, txn } from '../../../storage/tree-txns.ts';

/** `txn` gives each txn the time of its zxid. */
const START_MS = 1_700_000_000_000;

function note(times: TxnTimes, zxid: number): number {
  const writer = new JuteWriter().reset(Buffer.alloc(256));
  encodeTxn(writer, txn(zxid, create('/a')), null);
  return times.note(int64FromNumber(zxid), writer.buffer.subarray(0, writer.offset));
}

test('TxnTimes returns the time since a txn only for the latest txns', () => {
  const times = new TxnTimes();
  assert.equal(note(times, 5), START_MS + 5);
  assert.equal(times.since(int64FromNumber(5), START_MS + 25), 20);
  assert.equal(times.since(int64FromNumber(6), START_MS + 25), undefined);
  assert.equal(times.since(int64FromNumber(0), START_MS), undefined);
  // The clock of another server may be ahead.
  assert.equal(times.since(int64FromNumber(5), START_MS), 0);
  for (let zxid = 6; zxid < 5000; zxid++) note(times, zxid);
  assert.equal(times.since(int64FromNumber(5), START_MS + 25), undefined);
  assert.equal(times.since(int64FromNumber(4999), START_MS + 5000), 1);
});
