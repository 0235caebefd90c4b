import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommittedLog } from '../../../../election/zab/committed-log.ts';
import { Random } from '../../../support/random.ts';

function window(limitCount: number, limitBytes = 1000): CommittedLog {
  return new CommittedLog({ limitCount, limitBytes });
}

function add(log: CommittedLog, lo: number, bytes = 10, hi = 1): void {
  log.add({ zxid: { hi, lo }, packet: Buffer.alloc(bytes, lo) });
}

function counters(log: CommittedLog): number[] {
  return Array.from({ length: log.count }, (_, i) => log.at(i).zxid.lo);
}

test('CommittedLog keeps the last txns', () => {
  const log = window(3);
  assert.equal(log.minZxid, null);
  assert.equal(log.maxZxid, null);
  for (const lo of [1, 2, 3, 4, 5]) add(log, lo);
  assert.deepEqual(counters(log), [3, 4, 5]);
  assert.deepEqual(log.minZxid, { hi: 1, lo: 3 });
  assert.deepEqual(log.maxZxid, { hi: 1, lo: 5 });
  assert.equal(log.bytes, 30);
});

test('CommittedLog keeps fewer txns when they are large, but always the newest', () => {
  const log = window(10, 100);
  for (const lo of [1, 2, 3]) add(log, lo, 40);
  assert.deepEqual(counters(log), [2, 3]);
  add(log, 4, 500);
  assert.deepEqual(counters(log), [4]);
  add(log, 5, 10);
  assert.deepEqual(counters(log), [5]);
  assert.equal(log.bytes, 10);
});

test('CommittedLog finds a txn by its zxid, or the next one', () => {
  const log = window(4);
  for (const lo of [1, 2, 3, 4, 5]) add(log, lo);
  add(log, 1, 10, 2);
  assert.deepEqual(
    [
      { hi: 0, lo: 0 },
      { hi: 1, lo: 3 },
      { hi: 1, lo: 4 },
      { hi: 1, lo: 9 },
      { hi: 2, lo: 1 },
      { hi: 2, lo: 2 },
    ].map((zxid) => log.indexFrom(zxid)),
    [0, 0, 1, 3, 3, 4],
  );
});

test('removeAbove removes later txns, and others can be added', () => {
  const log = window(3);
  for (const lo of [1, 2, 3, 4, 5]) add(log, lo);
  log.removeAbove({ hi: 1, lo: 4 });
  assert.deepEqual(counters(log), [3, 4]);
  add(log, 1, 10, 2);
  add(log, 2, 10, 2);
  assert.deepEqual(counters(log), [4, 1, 2]);
  log.removeAbove({ hi: 0, lo: 0 });
  assert.equal(log.count, 0);
  assert.equal(log.bytes, 0);
  add(log, 7);
  log.clear();
  assert.equal(log.count, 0);
  assert.equal(log.bytes, 0);
});

test('CommittedLog throws when a zxid is out of order', () => {
  const log = window(3);
  add(log, 2);
  assert.throws(() => add(log, 2), /must be committed in zxid order/);
});

test('CommittedLog equals a plain list of the last txns after random operations', () => {
  const random = new Random(5);
  for (let round = 0; round < 200; round++) {
    const limitCount = random.between(1, 8);
    const log = window(limitCount, 200);
    let model: { lo: number; bytes: number }[] = [];
    for (let step = 0, lo = 0; step < 60; step++) {
      if (random.chance(80)) {
        const bytes = random.between(1, 90);
        lo++;
        add(log, lo, bytes);
        model.push({ lo, bytes });
        const sum = (): number => model.reduce((total, txn) => total + txn.bytes, 0);
        while (model.length > limitCount || (sum() > 200 && model.length > 1)) model.shift();
      } else {
        const above = random.below(lo + 1);
        log.removeAbove({ hi: 1, lo: above });
        model = model.filter((txn) => txn.lo <= above);
        lo = Math.min(lo, above);
      }
      assert.deepEqual(
        counters(log),
        model.map((txn) => txn.lo),
      );
      assert.equal(
        log.bytes,
        model.reduce((total, txn) => total + txn.bytes, 0),
      );
    }
  }
});

test('CommittedLog releases old txns of a large window, but never the newest', () => {
  const mib = 1 << 20;
  const log = window(500, 64 * mib);
  for (const lo of [1, 2, 3, 4]) add(log, lo, 3 * mib);
  assert.equal(log.releaseOld(), 0);
  assert.equal(log.releaseOld(), 6 * mib);
  assert.deepEqual(counters(log), [3, 4]);
  for (const lo of [5, 6]) add(log, lo, 9 * mib);
  log.releaseOld();
  assert.deepEqual(counters(log), [5, 6]);
  log.releaseOld();
  assert.deepEqual(counters(log), [6]);
});

test('CommittedLog does not keep the buffers around the packets of rare writes', () => {
  const log = window(3);
  for (const added of [[1], [2, 3], [], [4], [5, 6, 7, 8]]) {
    for (const lo of added) {
      log.add({ zxid: { hi: 1, lo }, packet: Buffer.alloc(65_536, lo).subarray(8, 108) });
    }
    log.releaseOld();
    for (const [index, lo] of counters(log).entries()) {
      assert.deepEqual(Buffer.from(log.at(index).packet.buffer), Buffer.alloc(100, lo));
    }
  }
  assert.deepEqual(counters(log), [6, 7, 8]);
});
