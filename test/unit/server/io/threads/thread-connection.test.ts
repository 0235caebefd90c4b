import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordKind, WINDOW_BYTES } from '../../../../../server/io/threads/record-kind.ts';
import { ThreadConnection } from '../../../../../server/io/threads/thread-connection.ts';
import type { ThreadLink } from '../../../../../server/io/threads/thread-link.ts';

const { BEHIND, CAUGHT_UP, CLOSED, DATA, END, RELEASE, SENT } = RecordKind;

/** Returns the records for a reply above the window; `meanwhile` runs while its rest waits. */
function recordsOfLongReply(meanwhile: (connection: ThreadConnection) => void): number[] {
  const kinds: number[] = [];
  const link = { send: (_id: number, kind: number) => kinds.push(kind) };
  const peer = { remoteAddress: '127.0.0.1', remotePort: 1 };
  const connection = new ThreadConnection(1, peer, link as unknown as ThreadLink);
  connection.write(Buffer.alloc(WINDOW_BYTES + 1), () => {});
  meanwhile(connection);
  const sentBytes = Buffer.alloc(4);
  sentBytes.writeInt32LE(WINDOW_BYTES);
  connection.receive(SENT, sentBytes);
  return kinds;
}

test('a thread may answer reads again when it has all of a long reply', () => {
  const kinds = recordsOfLongReply(() => {});
  assert.deepEqual(kinds, [BEHIND, DATA, DATA, CAUGHT_UP]);
});

test('a thread may answer no reads between the last reply and the end of a connection', () => {
  const kinds = recordsOfLongReply((connection) => connection.end());
  assert.deepEqual(kinds, [BEHIND, DATA, DATA, END]);
});

test('no record follows the release of an id, which another connection can get', () => {
  const kinds = recordsOfLongReply((connection) => {
    connection.end();
    connection.receive(CLOSED, Buffer.alloc(0));
    connection.write(Buffer.alloc(1), () => {});
    for (const method of ['pause', 'resume', 'end', 'destroy'] as const) connection[method]();
  });
  assert.deepEqual(kinds, [BEHIND, DATA, RELEASE]);
});
