import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplyScanner } from '../../../../cli/bench/reply-scanner.ts';
import { Random } from '../../../support/random.ts';

/** Encodes a reply: a header with this xid, and a record that begins with `first`. */
function reply(xid: number, recordBytes: number, first = 0): Buffer {
  const frame = Buffer.alloc(4 + 16 + recordBytes, 0xff);
  frame.writeInt32BE(frame.length - 4, 0);
  frame.writeInt32BE(xid, 4);
  if (recordBytes >= 4) frame.writeInt32BE(first, 20);
  return frame;
}

test('ReplyScanner finds every frame, wherever the chunks are divided', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = new Random(seed);
    const lengths = Array.from({ length: 50 }, () => random.pick([0, 3, 4, 5, 100, 3000]));
    const stream = Buffer.concat(lengths.map((length, i) => reply(i, length, i * 2)));
    const found: (readonly number[])[] = [];
    const scanner = new ReplyScanner((head, at) => {
      found.push([head.readInt32BE(at), head.readInt32BE(at + 16)]);
    });
    // One buffer for all chunks, as on a connection.
    const chunk = Buffer.alloc(4096);
    for (let at = 0; at < stream.length;) {
      const length = Math.min(random.between(1, random.pick([4, 30, 4096])), stream.length - at);
      stream.copy(chunk, 0, at, at + length);
      assert.ok(scanner.scan(chunk, length));
      at += length;
    }
    assert.equal(found.length, lengths.length, `seed ${seed}`);
    for (const [i, [xid, first]] of found.entries()) {
      assert.equal(xid, i);
      if (lengths[i]! >= 4) assert.equal(first, i * 2);
    }
  }
});

test('ReplyScanner rejects what is no reply of a ZooKeeper server', () => {
  const scanner = new ReplyScanner(() => assert.fail('there is no frame'));
  const text = Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n');
  assert.equal(scanner.scan(text, text.length), false);
});
