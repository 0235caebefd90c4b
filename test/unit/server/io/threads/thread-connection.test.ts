import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { KeptWriteIndex } from '../../../../../server/io/threads/kept-writes.ts';
import {
  encodeCount,
  RecordKind,
  SMALL_WINDOW_BYTES,
  WINDOW_BYTES,
} from '../../../../../server/io/threads/records.ts';
import { ThreadConnection } from '../../../../../server/io/threads/thread-connection.ts';
import type { ThreadLink } from '../../../../../server/io/threads/thread-link.ts';

const { BEHIND, CAUGHT_UP, CLOSED, DATA, END, RELEASE, SENT } = RecordKind;

function connect(kept = new KeptWriteIndex(() => {})) {
  const kinds: number[] = [];
  const senders: (() => void)[] = [];
  const link = {
    isFull: false,
    maxRecordBytes: WINDOW_BYTES,
    send: (_id: number, kind: number) => kinds.push(kind),
    trySend: (_id: number, kind: number): boolean => !link.isFull && kinds.push(kind) > 0,
    afterSpace: (send: () => void) => senders.push(send),
  };
  const peer = { remoteAddress: '127.0.0.1', remotePort: 1 };
  const connection = new ThreadConnection(1, peer, link as unknown as ThreadLink, kept);
  return { kinds, senders, link, connection };
}

/** Returns the records for a reply above the window; `meanwhile` runs while its rest waits. */
function recordsOfLongReply(meanwhile: (connection: ThreadConnection) => void): number[] {
  const { kinds, connection } = connect();
  connection.write(Buffer.alloc(WINDOW_BYTES + 1), () => {});
  meanwhile(connection);
  connection.receive(SENT, encodeCount(WINDOW_BYTES));
  return kinds;
}

test('a thread may answer reads again when it has all of a long reply', () => {
  const kinds = recordsOfLongReply(() => {});
  assert.deepEqual(kinds, [DATA, BEHIND, DATA, CAUGHT_UP]);
});

test('a thread may answer no reads between the last reply and the end of a connection', () => {
  const kinds = recordsOfLongReply((connection) => connection.end());
  assert.deepEqual(kinds, [DATA, BEHIND, DATA, END]);
});

test('a thread may answer no reads while the writer has more output', () => {
  const kinds = recordsOfLongReply((connection) => connection.setBehind(true));
  assert.deepEqual(kinds, [DATA, BEHIND, DATA]);
});

test('a write is done when at most the small window of it is left on the thread', async () => {
  const { connection } = connect();
  const done: string[] = [];
  connection.write(Buffer.alloc(SMALL_WINDOW_BYTES), () => done.push('short'));
  connection.write(Buffer.alloc(50_000), () => done.push('long'));
  connection.receive(SENT, encodeCount(49_999));
  await nextTurn();
  assert.deepEqual(done, ['short']);
  connection.receive(SENT, encodeCount(1));
  await nextTurn();
  assert.deepEqual(done, ['short', 'long']);
});

test('a long reply waits for space in the ring, and a short one does not', () => {
  const { kinds, senders, link, connection } = connect();
  link.isFull = true;
  for (const bytes of [20, 50_000, 20]) connection.write(Buffer.alloc(bytes), () => {});
  assert.deepEqual([kinds.splice(0), senders.length], [[DATA, BEHIND], 1]);
  link.isFull = false;
  senders[0]!();
  assert.deepEqual(kinds, [DATA, DATA, CAUGHT_UP]);
});

test('bytes with a key pass through the ring once, and never in parts', () => {
  const kept = new KeptWriteIndex(() => {});
  const [first, second] = [connect(kept), connect(kept)];
  const bytes = Buffer.alloc(200_000);
  first.connection.write(bytes, () => {}, 'a');
  for (const key of ['a', 'b']) second.connection.write(bytes, () => {}, key);
  assert.deepEqual(first.kinds, [RecordKind.KEPT_DATA]);
  assert.deepEqual(second.kinds.splice(0), [RecordKind.SAME_DATA, BEHIND]);
  second.connection.receive(SENT, encodeCount(bytes.length));
  assert.deepEqual(second.kinds, [RecordKind.KEPT_DATA, CAUGHT_UP]);
});

test('no record follows the release of an id, which another connection can get', () => {
  const kinds = recordsOfLongReply((connection) => {
    connection.end();
    connection.receive(CLOSED, Buffer.alloc(0));
    connection.write(Buffer.alloc(1), () => {});
    for (const method of ['pause', 'resume', 'end', 'destroy'] as const) connection[method]();
  });
  assert.deepEqual(kinds, [DATA, BEHIND, RELEASE]);
});
