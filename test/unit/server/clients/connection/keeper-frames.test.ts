/** Properties of a server that gets random frames of ClickHouse. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Int64 } from 'jute-ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { Xid } from '../../../../../protocol/watch-event.ts';
import type { InProcessServer } from '../../../../sim/in-process-server.ts';
import { frame, handshakeFrame, requestFrame } from '../../../../support/frames.ts';
import { KeeperModel } from '../../../../support/keeper-model.ts';
import {
  encodeRequest,
  extendedHandshakeFrame,
  type KeeperRequest,
  wideRequestFrame,
} from '../../../../support/keeper-requests.ts';
import { Random } from '../../../../support/random.ts';
import {
  drawSubtreePaths,
  RandomKeeperRequests,
} from '../../../../support/random-keeper-requests.ts';
import { assertUnharmed, startServer } from '../../../../system/fuzz/targets/sim-server.ts';

function drawRequests(random: Random, count: number): KeeperRequest[] {
  const source = new RandomKeeperRequests(random, { paths: drawSubtreePaths(random, '/top') });
  const model = KeeperModel.below('/');
  const origin = { sessionId: { hi: 1, lo: 1 }, digest: null, zxid: INT64_ZERO, time: INT64_ZERO };
  return Array.from({ length: count }, () => {
    const request = source.next(model, origin);
    model.execute(request, origin);
    return request;
  });
}

/** Sends bytes in random chunks, and returns the frames of the server, without their lengths. */
function exchange(server: InProcessServer, sent: readonly Buffer[], random: Random): Buffer[] {
  const connection = server.connect();
  const bytes = Buffer.concat(sent);
  for (let at = 0; at < bytes.length;) {
    const end = at + random.between(1, random.pick([8, 3000]));
    connection.send(bytes.subarray(at, end));
    server.settle();
    at = end;
  }
  const frames: Buffer[] = [];
  for (let rest = connection.take(); rest.length > 0;) {
    const end = 4 + rest.readInt32BE();
    frames.push(rest.subarray(4, end));
    rest = rest.subarray(end);
  }
  return frames;
}

test('with xids of 64 bits, replies and events differ only in their xids', async () => {
  const random = new Random(1);
  const operations = drawRequests(random, 300).map(encodeRequest);
  const all = [...operations, { op: OpCode.closeSession }];
  // Some have a half that is special in an ordinary xid, and some are equal.
  const xids: Int64[] = all.map(() => ({
    hi: random.pick([0, 1, 2 ** 31 - 1, random.next() >>> 1]),
    lo: random.pick([0, -1, -2, -4, -8, 2 ** 31 - 1, -(2 ** 31), random.next() | 0]),
  }));
  const narrow = [handshakeFrame(), ...all.map((it, at) => requestFrame(it, at + 1))];
  const wide = [
    extendedHandshakeFrame(11, [false]),
    ...all.map((it, at) => wideRequestFrame(it, xids[at]!)),
  ];
  const [response, ...plain] = exchange(await startServer(), narrow, random);
  const [wideResponse, ...found] = exchange(await startServer(), wide, random);
  response!.writeInt32BE(11);
  assert.deepEqual(wideResponse, response);
  const expected = plain.map((bytes) => {
    const xid = bytes.readInt32BE();
    const long = xid === Xid.NOTIFICATION ? { hi: -1, lo: -1 } : xids[xid - 1]!;
    return Buffer.concat([
      frame((writer) => writer.writeLong(long)).subarray(4),
      bytes.subarray(4),
    ]);
  });
  assert(expected.length > all.length + 10, 'there are events');
  assert.deepEqual(found, expected);
});

test('a request that is truncated at any byte is refused, and changes nothing', async () => {
  const server = await startServer();
  const { tree } = server.peer.replica.database;
  const before = { ...tree.digest };
  const shortest = new Map<string, Buffer>();
  for (const request of drawRequests(new Random(2), 300)) {
    const bytes = requestFrame(encodeRequest(request), 1).subarray(8);
    const isLonger = bytes.length >= (shortest.get(request.kind)?.length ?? Infinity);
    if (!isLonger) shortest.set(request.kind, bytes);
  }
  assert.equal(shortest.size, 17);
  let client = server.session();
  for (const [kind, bytes] of shortest) {
    for (let end = 4; end < bytes.length; end++) {
      if (client.ended !== undefined) client = server.session();
      const body = bytes.subarray(4, end);
      const { err } = client.request({ op: bytes.readInt32BE(), write: (w) => w.writeBytes(body) });
      assert.equal(err, ErrorCode.MARSHALLINGERROR, `${kind} with ${body.length} bytes`);
    }
  }
  assertUnharmed(server);
  assert.deepEqual(tree.digest, before);
});
