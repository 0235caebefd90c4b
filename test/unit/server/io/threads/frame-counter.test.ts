import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FrameCounter } from '../../../../../server/io/threads/frame-counter.ts';
import { Random } from '../../../../support/random.ts';

const SEED_COUNT = 500;
const EVENT = -1;

/** Returns a frame with an xid and `length` bytes in total after its length. */
function frame(length: number, xid: number): Buffer {
  const bytes = Buffer.alloc(4 + length, 0xff);
  bytes.writeInt32BE(length);
  bytes.writeInt32BE(xid, 4);
  return bytes;
}

test('FrameCounter counts frames without events, however their bytes arrive', () => {
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const random = new Random(seed);
    const xids = Array.from({ length: random.below(20) }, () => random.pick([EVENT, -2, 0, 1, 77]));
    const frames = xids.map((xid) => frame(4 + random.below(random.pick([1, 5, 300])), xid));
    const stream = Buffer.concat(frames);
    const counter = new FrameCounter('replies');
    for (let start = 0; start < stream.length;) {
      const end = Math.min(stream.length, start + 1 + random.below(random.pick([1, 10, 500])));
      // The part before `start` was added before, or does not count.
      counter.add(stream.subarray(0, end), start);
      start = end;
      const ends = frames.map((_, i) => Buffer.concat(frames.slice(0, i + 1)).length);
      const isBetween = start === 0 || ends.includes(start);
      assert.equal(counter.isBetweenFrames, isBetween, `seed ${seed}, ${start}`);
    }
    const count = xids.filter((xid) => xid !== EVENT).length;
    assert.deepEqual([counter.begun, counter.ended], [count, count], `seed ${seed}`);
    assert.ok(counter.isUsable);
  }
});

test('FrameCounter counts a frame as begun with its first byte', () => {
  const counter = new FrameCounter('replies');
  counter.add(frame(8, 1).subarray(0, 1), 0);
  assert.deepEqual([counter.begun, counter.ended], [1, 0]);
});

for (const text of ['ruok', 'GET / HTTP/1.1\r\n', 'mntr']) {
  test(`FrameCounter is not usable after ${JSON.stringify(text)}`, () => {
    for (const pieceBytes of [1, text.length]) {
      const counter = new FrameCounter('replies');
      for (let at = 0; at < text.length; at += pieceBytes) {
        counter.add(Buffer.from(text.slice(at, at + pieceBytes)), 0);
      }
      assert.equal(counter.isUsable, false);
    }
  });
}
