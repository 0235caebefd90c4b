import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LastFrame } from '../../../../../server/io/sockets/tcp-transport.ts';
import { Random } from '../../../../support/random.ts';

const SEED_COUNT = 500;

function frame(length: number): Buffer {
  const bytes = Buffer.alloc(4 + length, 0xff);
  bytes.writeInt32BE(length);
  return bytes;
}

test('LastFrame finds the last frame of each part, wherever the parts end', () => {
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const random = new Random(seed);
    const frames = Array.from({ length: 1 + random.below(20) }, () =>
      frame(random.below(random.pick([1, 5, 300]))),
    );
    const starts = frames.map((_, i) => Buffer.concat(frames.slice(0, i)).length);
    const stream = Buffer.concat(frames);
    const lastFrame = new LastFrame();
    for (let from = 0; from < stream.length;) {
      const to = Math.min(stream.length, from + 1 + random.below(random.pick([1, 10, 500])));
      const last = starts.findLast((start) => start < to)!;
      const found = lastFrame.startIn(stream.subarray(from, to));
      assert.equal(found, Math.max(0, last - from), `seed ${seed}, from ${from} to ${to}`);
      from = to;
    }
  }
});

test('LastFrame regards text as one frame', () => {
  const lastFrame = new LastFrame();
  assert.equal(lastFrame.startIn(Buffer.from('zk_version\t3.9.5\n')), 0);
  assert.equal(lastFrame.startIn(Buffer.alloc(100_000)), 0);
});
