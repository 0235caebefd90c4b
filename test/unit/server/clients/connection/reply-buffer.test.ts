import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EventType } from '../../../../../protocol/watch-event.ts';
import { EventEncoder } from '../../../../../server/clients/connection/event-encoder.ts';
import { OutputPool, SLAB_BYTES } from '../../../../../server/clients/connection/output-pool.ts';
import {
  LONG_OUTPUT_BYTES,
  ReplyBuffer,
} from '../../../../../server/clients/connection/reply-buffer.ts';
import { Random } from '../../../../support/random.ts';

const ZXID = { hi: 1, lo: -2 };
const MIB = 1 << 20;

/** A pool that counts its memory, and outputs on it. */
class Scene {
  usedBytes = 0;
  garbageBytes = 0;
  readonly events = new EventEncoder();
  readonly pool = new OutputPool({
    onUsed: (bytes) => {
      this.usedBytes += bytes;
    },
    onGarbage: (bytes) => {
      this.garbageBytes += bytes;
    },
  });
  readonly out = new ReplyBuffer(this.pool);

  outputs(count: number): ReplyBuffer[] {
    return Array.from({ length: count }, () => new ReplyBuffer(this.pool));
  }

  /** Takes and releases all output, and returns a copy of it. */
  send(out: ReplyBuffer = this.out, maxBytes = Infinity): Buffer {
    const copies: Buffer[] = [];
    while (out.bytes > 0) {
      const { block, start, end } = out.take(maxBytes);
      copies.push(Buffer.from(block.buffer.subarray(start, end)));
      this.pool.release(block);
    }
    return Buffer.concat(copies);
  }

  event(path: string) {
    return this.events.encode(EventType.NodeDeleted, path, { ...ZXID });
  }
}

/** Writes a reply with this body, and returns the bytes that the client must get. */
function reply(
  out: ReplyBuffer,
  xid: number,
  body: Buffer = Buffer.alloc(0),
  key?: string,
): Buffer {
  const writer = out.begin(xid, ZXID);
  if (key === undefined || !out.shareBody(key)) writer.writeBytes(body);
  assert.equal(out.end(0), 16 + body.length);
  const header = Buffer.from('000000000000000000000001fffffffe00000000', 'hex');
  header.writeInt32BE(16 + body.length, 0);
  header.writeInt32BE(xid, 4);
  return Buffer.concat([header, body]);
}

test('a reply consists of a length, a header and a body', () => {
  const scene = new Scene();
  scene.out.begin(7, ZXID).writeString('/a');
  assert.equal(scene.out.end(0), 22);
  assert.equal(
    scene.send().toString('hex'),
    `${'00000016'}${'00000007'}${'00000001fffffffe'}${'00000000'}${'000000022f61'}`,
  );
});

test('end omits the body when there is an error', () => {
  const scene = new Scene();
  scene.out.begin(7, ZXID).writeString('half of a body');
  assert.equal(scene.out.end(-101), 16);
  assert.equal(
    scene.send().toString('hex'),
    `${'00000010'}${'00000007'}${'00000001fffffffe'}${'ffffff9b'}`,
  );
});

test('endWithBody keeps the body when there is an error', () => {
  const scene = new Scene();
  scene.out.begin(7, ZXID).writeInt(5);
  assert.equal(scene.out.endWithBody(-5), 20);
  assert.equal(
    scene.send().toString('hex'),
    `${'00000014'}${'00000007'}${'00000001fffffffe'}${'fffffffb'}${'00000005'}`,
  );
});

test('replies, plain frames and raw bytes are in order in one chunk', () => {
  const { out } = new Scene();
  out.beginPlain().writeInt(1);
  assert.equal(out.endPlain(), 4);
  const expected = reply(out, 2).toString('hex');
  out.writeRaw(Buffer.from('raw'));
  assert.equal(out.bytes, 8 + 20 + 3);
  const { block, start, end } = out.take(Infinity);
  assert.equal(block.buffer.toString('hex', start, end), `0000000400000001${expected}726177`);
  assert.equal(out.bytes, 0);
});

for (const [name, bytes] of [
  ['a slab', 0],
  ['the memory of a long reply', MIB],
] as const) {
  test(`${name} is used again after it was sent, and not before`, () => {
    const { out, pool } = new Scene();
    const take = (fill: number) => {
      reply(out, 1, Buffer.alloc(bytes, fill));
      return out.take(Infinity).block;
    };
    const first = take(1);
    assert.notEqual(take(2), first);
    pool.release(first);
    assert.equal(take(3), first);
  });
}

test('a reply with a Stat after long data is written into memory of one size', () => {
  const { out } = new Scene();
  const writer = out.begin(1, ZXID);
  writer.writeBuffer(Buffer.alloc(10 * SLAB_BYTES));
  const { buffer } = writer;
  for (let i = 0; i < 17; i++) writer.writeInt(i);
  assert.equal(writer.buffer, buffer);
  assert.equal(out.end(0), 16 + 4 + 10 * SLAB_BYTES + 68);
});

test('the output releases its slab immediately when a reply does not fit in it', () => {
  const scene = new Scene();
  reply(scene.out, 1, Buffer.alloc(SLAB_BYTES));
  assert.equal(scene.usedBytes, scene.out.take(Infinity).block.buffer.length);
});

test('the pool keeps 16 MiB each of slabs and of long blocks, and reports other long ones', () => {
  for (const bytes of [SLAB_BYTES, MIB]) {
    const scene = new Scene();
    const take = () => Array.from({ length: (20 * MIB) / bytes }, () => scene.pool.take(bytes));
    const blocks = new Set(take());
    for (const block of blocks) scene.pool.release(block);
    assert.deepEqual([scene.usedBytes, scene.garbageBytes], [0, bytes === MIB ? 4 * MIB : 0]);
    assert.equal(take().filter((block) => blocks.has(block)).length, (16 * MIB) / bytes);
  }
});

test('equal long replies take their memory once, until the last one is sent', () => {
  const scene = new Scene();
  const body = Buffer.alloc(MIB, 7);
  const outputs = scene.outputs(100);
  const expected = outputs.map((out, xid) => reply(out, xid, body, 'key'));
  for (const [i, out] of outputs.entries()) {
    assert.ok(scene.usedBytes > MIB && scene.usedBytes < 1.1 * MIB, `${scene.usedBytes}`);
    assert.ok(scene.send(out).equals(expected[i]!));
  }
  assert.equal(scene.usedBytes, 0);
});

test('a body that was sent is shared until its memory is used for another one', () => {
  const scene = new Scene();
  const isShared = (key: string): boolean => {
    const writer = scene.out.begin(1, ZXID);
    const isFound = scene.out.shareBody(key);
    if (!isFound) writer.writeBytes(Buffer.alloc(MIB));
    scene.out.end(0);
    scene.send();
    return isFound;
  };
  assert.deepEqual(['a', 'a', 'b', 'b', 'a'].map(isShared), [false, true, false, true, false]);
  scene.pool.clear();
  assert.equal(isShared('a'), false);
});

test('watchers of the same events share their memory', () => {
  const scene = new Scene();
  const outputs = scene.outputs(50);
  for (let i = 0; i < 10_000; i++) {
    const frame = scene.event(`/workers/${i}`);
    for (const out of outputs) out.writeEvent(frame);
  }
  assert.ok(scene.usedBytes < outputs[0]!.bytes + 2 * SLAB_BYTES, `${scene.usedBytes}`);
});

test('events take about their own size when a watcher gets only some of them', () => {
  for (const [runLength, interval] of [
    [1, 2],
    [2, 3],
    [2, 1000],
    [300, 301],
  ] as const) {
    const scene = new Scene();
    for (let i = 0; scene.out.bytes < MIB / 4; i++) {
      const frame = scene.event(`/workers/${i}`);
      if (i % interval < runLength) scene.out.writeEvent(frame);
    }
    assert.ok(scene.usedBytes < 2 * scene.out.bytes, `${runLength} of ${interval}`);
  }
});

test('any sequence of replies and events arrives whole, and leaves no memory in use', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new Random(seed);
    const scene = new Scene();
    const clients = scene.outputs(3).map((out) => ({ out, expected: [] as Buffer[] }));
    const check = ({ out, expected }: (typeof clients)[number]): void => {
      const sent = scene.send(out, random.pick([1000, 70_000, Infinity]));
      assert.ok(sent.equals(Buffer.concat(expected.splice(0))), `seed ${seed}`);
    };
    for (let step = 0; step < 200; step++) {
      const client = random.pick(clients);
      if (random.chance(5)) check(client);
      if (random.chance(2)) {
        client.out.clear();
        client.expected.length = 0;
      }
      if (random.chance(50)) {
        const bytes = random.pick([0, 100, SLAB_BYTES, LONG_OUTPUT_BYTES - 20, LONG_OUTPUT_BYTES]);
        const fill = random.below(2);
        const key = bytes > SLAB_BYTES && random.chance(70) ? `${bytes} ${fill}` : undefined;
        client.expected.push(reply(client.out, step, Buffer.alloc(bytes, fill), key));
        continue;
      }
      const watchers = clients.filter(() => random.chance(60));
      for (let left = random.pick([1, 2, 30]); left > 0; left--) {
        const frame = scene.event('/'.padEnd(random.pick([5, 500, 500, 20_000]), `${step}`));
        for (const { out, expected } of watchers) {
          out.writeEvent(frame);
          expected.push(Buffer.from(frame.block.buffer.subarray(frame.start, frame.end)));
        }
      }
    }
    clients.forEach(check);
    assert.equal(scene.usedBytes, 0, `seed ${seed}`);
  }
});
