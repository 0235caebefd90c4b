/** Properties of the decoders for what ClickHouse Keeper adds to the protocols. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteError, JuteReader } from 'jute-ts';
import { FrameReader } from '../../../protocol/framing.ts';
import { INT64_ZERO } from '../../../protocol/int64.ts';
import { takeExtendedHandshake } from '../../../protocol/keeper-handshake.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { hasKeeperOp, MultiRequestError, readMultiRequest } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { pathText } from '../../../protocol/path-bytes.ts';
import {
  decodeEpochAck,
  decodeLeaderCapabilities,
  decodeRelayedObservers,
  encodeEpochAck,
  encodeInt,
  encodeLeaderCapabilities,
  encodeRelayedObservers,
} from '../../../protocol/quorum-bodies.ts';
import { QuorumPacketError } from '../../../protocol/quorum-packet-reader.ts';
import { RecentAcl } from '../../../protocol/recent-acl.ts';
import { expectedStatOf, type WriteRequest } from '../../../protocol/write-request.ts';
import { frame, handshakeFrame } from '../../support/frames.ts';
import { KeeperModel } from '../../support/keeper-model.ts';
import {
  encodeRequest,
  extendedHandshakeFrame,
  type KeeperWrite,
  OP_OF,
} from '../../support/keeper-requests.ts';
import { mutateBytes } from '../../support/mutate-bytes.ts';
import { Random } from '../../support/random.ts';
import { drawSubtreePaths, RandomKeeperRequests } from '../../support/random-keeper-requests.ts';

/** Returns random multis with their bodies. */
function drawMultis(count: number): { ops: readonly KeeperWrite[]; bytes: Buffer }[] {
  const random = new Random(1);
  const source = new RandomKeeperRequests(random, { paths: drawSubtreePaths(random, '/top') });
  const model = KeeperModel.below('/');
  const multis = [];
  for (let lo = 1; multis.length < count; lo++) {
    const origin = {
      sessionId: { hi: 1, lo: 2 },
      digest: null,
      zxid: { hi: 3, lo },
      time: INT64_ZERO,
    };
    const request = source.next(model, origin);
    model.execute(request, origin);
    if (request.kind !== 'multi') continue;
    multis.push({ ops: request.ops, bytes: frame(encodeRequest(request).write).subarray(4) });
  }
  return multis;
}

function decode(bytes: Buffer, type: number = OpCode.keeperMulti): readonly WriteRequest[] {
  const multi = readMultiRequest(new JuteReader().reset(bytes), type);
  return multi.kind === 'write' ? multi.ops : [];
}

function isKeepers(bytes: Buffer): boolean {
  return hasKeeperOp(new JuteReader().reset(bytes), new RecentAcl());
}

test('the operations of a multi are decoded as they were encoded', () => {
  for (const { ops, bytes } of drawMultis(200)) {
    const decoded = decode(bytes);
    assert.equal(decoded.length, ops.length);
    for (const [at, op] of ops.entries()) {
      const found = decoded[at]!;
      assert.deepEqual([found.type, pathText(found)], [OP_OF[op.kind], op.path]);
      if ('version' in op) assert.equal(found.version, op.version);
      if ('limit' in op) assert.equal(found.version >>> 0, op.limit);
      if ('stat' in op) assert.deepEqual(expectedStatOf(found), op.stat);
      if ('data' in op) assert.equal(found.dataBytes, op.data.length);
      if ('flags' in op) assert.deepEqual([found.flags, found.acl], [op.flags, op.acl]);
    }
    const hasNewOp = ops.some(({ kind }) => OP_OF[kind] >= OP_OF.filteredList);
    assert.equal(isKeepers(bytes), hasNewOp);
    if (hasNewOp) assert.throws(() => decode(bytes, OpCode.multi), MultiRequestError);
  }
});

test('a multi is malformed when it is truncated at any byte', () => {
  for (const { bytes } of drawMultis(10)) {
    for (let length = 0; length < bytes.length; length++) {
      assert.throws(() => decode(bytes.subarray(0, length)), JuteError);
    }
  }
});

test('a changed multi is malformed, or its server and its leader find the same operations', () => {
  const random = new Random(2);
  const counts = { malformed: 0, decoded: 0 };
  for (const multi of drawMultis(100)) {
    for (let round = 0; round < 30; round++) {
      const bytes = mutateBytes(multi.bytes, random);
      let ops: readonly WriteRequest[];
      try {
        ops = decode(bytes);
      } catch (error) {
        assert(isMalformed(error), `${bytes.toString('hex')}: ${error}`);
        counts.malformed += 1;
        continue;
      }
      counts.decoded += 1;
      assert.equal(
        isKeepers(bytes),
        ops.some(({ type }) => type >= OP_OF.filteredList),
      );
      for (const op of ops) if (op.type === OpCode.checkStat) expectedStatOf(op);
    }
  }
  assert(counts.malformed > 500 && counts.decoded > 200, JSON.stringify(counts));
});

const HANDSHAKES = [
  [11, [false], 'wideXids'],
  [11, [true], 'compression'],
  [12, [false, false], 'tracing'],
  [12, [true, true], 'tracing'],
] as const;

for (const [version, flags, extension] of HANDSHAKES) {
  test(`the handshake ${version} with the flags ${flags} is taken whole, wherever it is divided`, () => {
    const options = { lastZxidSeen: { hi: 1, lo: 2 }, passwd: new Random(1).bytes(16) };
    const bytes = extendedHandshakeFrame(version, flags, options);
    const request = handshakeFrame(options).subarray(4);
    request.writeInt32BE(version);
    for (let at = 1; at < bytes.length; at++) {
      const frames = new FrameReader(1024);
      frames.push(bytes.subarray(0, at));
      // The version tells it from an ordinary one.
      assert.equal(takeExtendedHandshake(frames), at < 8 ? null : 'more');
      frames.push(Buffer.concat([bytes.subarray(at), Buffer.from('next')]));
      assert.deepEqual(takeExtendedHandshake(frames), { extension, request });
      assert.equal(`${frames.peek(0, frames.bufferedBytes)}`, 'next');
    }
  });
}

test('no byte is taken from the first bytes of other connections', () => {
  const random = new Random(3);
  const seeds = [0, 10, 11, 12, 13].map((version) => extendedHandshakeFrame(version, [false]));
  for (let round = 0; round < 2000; round++) {
    const bytes = mutateBytes(random.pick(seeds), random);
    const frames = new FrameReader(1024);
    frames.push(bytes);
    const flagBytes = { '0000002d0000000b': 1, '0000002d0000000c': 2 }[bytes.toString('hex', 0, 8)];
    const isWhole = flagBytes !== undefined && bytes.length >= 49 + flagBytes;
    assert.equal(takeExtendedHandshake(frames) === null, flagBytes === undefined);
    assert.equal(bytes.length - frames.bufferedBytes, isWhole ? 49 + flagBytes : 0);
  }
});

test('the capabilities of a leader are decoded as they were encoded', () => {
  for (const keeper of ['none', 'withheld', 'announced'] as const) {
    for (const canRaise of [true, false]) {
      const largeMultis = canRaise ? keeper : 'none';
      const capabilities = {
        canRaise,
        fencesSessions: !canRaise,
        knowsContention: canRaise,
        keeper,
        largeMultis,
      } as const;
      assert.deepEqual(
        decodeLeaderCapabilities(encodeLeaderCapabilities(capabilities)),
        capabilities,
      );
    }
  }
});

test("a server has Keeper's requests by two bits of its capabilities, whatever else it sends", () => {
  const random = new Random(4);
  assert.equal(decodeLeaderCapabilities(null).keeper, 'none');
  for (let round = 0; round < 1000; round++) {
    const data = random.bytes(random.below(9));
    const bits = data.length < 4 ? 0 : (data.readInt32BE() >> 9) & 3;
    // Nobody can announce what it lacks.
    const expected = ['none', 'withheld', 'none', 'announced'][bits];
    const ack = decodeEpochAck(Buffer.concat([encodeInt(7), data]));
    assert.deepEqual([decodeLeaderCapabilities(data).keeper, ack.keeper], [expected, expected]);
    assert.deepEqual(decodeEpochAck(encodeEpochAck(ack)), ack);
  }
});

test('any bytes are the observers of a follower, or an invalid packet', () => {
  const random = new Random(5);
  for (let round = 0; round < 1000; round++) {
    const data = random.bytes(random.below(40));
    if (data.length % 12 !== 0) {
      assert.throws(() => decodeRelayedObservers(data), QuorumPacketError);
      continue;
    }
    const observers = decodeRelayedObservers(data);
    assert.equal(observers.length, data.length / 12);
    assert.deepEqual(decodeRelayedObservers(encodeRelayedObservers(observers)), observers);
  }
});
