/** `FrameReader.pushCopy`, whose chunks and pooled buffers are overwritten after their use. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferPool, overwrite } from '../../../lib/reused-buffers.ts';
import { FrameReader, POOLED_FRAME_BYTES } from '../../../protocol/framing.ts';
import { Random } from '../../support/random.ts';
import { seedCount } from '../../support/seed-count.ts';

const MAX_BYTES = 200_000;

class CountingPool extends BufferPool {
  readonly taken: Buffer[] = [];

  override take(bytes: number): Buffer {
    this.taken.push(super.take(bytes));
    return this.taken.at(-1)!;
  }
}

function frameOf(length: number, text: string): Buffer {
  const frame = Buffer.alloc(4 + length, text);
  frame.writeInt32BE(length);
  return frame;
}

test('each frame keeps its bytes until it is released, however it arrives and waits', () => {
  const pool = new CountingPool(1 << 20);
  for (let seed = 1; seed <= seedCount(30, 500); seed++) {
    const random = new Random(seed);
    const lengthOf = (): number =>
      random.pick([
        0,
        random.below(100),
        POOLED_FRAME_BYTES - random.below(2),
        random.below(MAX_BYTES),
      ]);
    const frames = Array.from({ length: 30 }, (_, i) => frameOf(lengthOf(), `${seed}.${i};`));
    const stream = Buffer.concat(frames);
    const reader = new FrameReader(MAX_BYTES);
    const held: { buffer: Buffer; body: Buffer; expected: Buffer }[] = [];
    let [pushedBytes, consumedBytes] = [0, 0];
    while (frames.length > 0 || held.length > 0) {
      const step = random.below(3);
      if (step === 0 && pushedBytes < stream.length) {
        const length = 1 + random.below(random.pick([3, 2000, 65_536, 65_536]));
        const chunk = Buffer.from(stream.subarray(pushedBytes, pushedBytes + length));
        reader.pushCopy(chunk, pool);
        overwrite(chunk, chunk.length);
        pushedBytes += chunk.length;
      } else if (step === 1 && reader.next() === 'frame') {
        const { buffer, start, end } = reader;
        const frame = frames.shift()!;
        held.push({ buffer, body: buffer.subarray(start, end), expected: frame.subarray(4) });
        consumedBytes += frame.length;
      } else if (step === 2 && held.length > 0 && random.chance(40)) {
        const { buffer, body, expected } = held.splice(random.below(held.length), 1)[0]!;
        assert.ok(body.equals(expected), `seed ${seed}`);
        pool.release(buffer);
      }
      assert.equal(reader.bufferedBytes, pushedBytes - consumedBytes, `seed ${seed}`);
    }
  }
  assert.ok(new Set(pool.taken).size < pool.taken.length - 20, 'buffers were used again');
});

test('a length takes no buffer of the pool until a quarter of its frame has arrived', () => {
  const pool = new CountingPool(1 << 20);
  const reader = new FrameReader(MAX_BYTES);
  const frame = frameOf(MAX_BYTES, 'x');
  reader.pushCopy(frame.subarray(0, MAX_BYTES / 4 - 1), pool);
  assert.equal(pool.taken.length, 0);
  reader.pushCopy(frame.subarray(MAX_BYTES / 4 - 1, MAX_BYTES / 4), pool);
  assert.equal(pool.taken.length, 1);
});

test('a frame above the limit takes no buffer of the pool', () => {
  const pool = new CountingPool(1 << 20);
  const reader = new FrameReader(MAX_BYTES);
  reader.pushCopy(frameOf(MAX_BYTES + 1, 'x'), pool);
  assert.deepEqual([reader.next(), pool.taken.length], ['invalid', 0]);
});
