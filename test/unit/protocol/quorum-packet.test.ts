import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumPacket } from '../../../protocol/generated/quorum.ts';
import { INT64_MINUS_ONE } from '../../../protocol/int64.ts';
import { PacketType } from '../../../protocol/packet-type.ts';
import {
  dataOfPacket,
  decodeLearnerReport,
  encodeEmptyPackets,
  encodePacket,
  encodePingReply,
  encodeQuorumPacket,
  informOfProposal,
} from '../../../protocol/quorum-packet.ts';
import { QuorumPacketError, QuorumPacketReader } from '../../../protocol/quorum-packet-reader.ts';
import { Random } from '../../support/random.ts';

const MAX_DATA_BYTES = 1000;

function readerOf(...chunks: readonly Buffer[]): QuorumPacketReader {
  const reader = new QuorumPacketReader({ maxDataBytes: MAX_DATA_BYTES });
  for (const chunk of chunks) reader.push(chunk);
  return reader;
}

/** Returns all complete packets as plain objects. */
function packetsOf(reader: QuorumPacketReader): QuorumPacket[] {
  const packets: QuorumPacket[] = [];
  while (reader.next()) {
    const { type, zxid, data, authinfo } = reader;
    packets.push({ type, zxid, data: data === null ? null : Buffer.from(data), authinfo });
  }
  return packets;
}

const PACKETS: readonly QuorumPacket[] = [
  { type: PacketType.COMMIT, zxid: { hi: 1, lo: -1 }, data: null, authinfo: null },
  { type: PacketType.PING, zxid: INT64_MINUS_ONE, data: Buffer.alloc(0), authinfo: [] },
  {
    type: PacketType.REQUEST,
    zxid: INT64_MINUS_ONE,
    data: Buffer.from('a request'),
    authinfo: [
      { scheme: 'ip', id: '127.0.0.1' },
      { scheme: null, id: 'é' },
    ],
  },
  { type: PacketType.PROPOSAL, zxid: { hi: 1, lo: 2 }, data: Buffer.alloc(900, 7), authinfo: null },
];

test('packets are decoded as they were encoded for any chunks of the stream', () => {
  const random = new Random(1);
  const stream = Buffer.concat(PACKETS.map(encodeQuorumPacket));
  for (let round = 0; round < 200; round++) {
    const reader = readerOf();
    const packets: QuorumPacket[] = [];
    for (let at = 0; at < stream.length;) {
      const next = Math.min(stream.length, at + 1 + random.below(round < 100 ? 3 : 700));
      reader.push(stream.subarray(at, next));
      packets.push(...packetsOf(reader));
      at = next;
    }
    assert.deepEqual(packets, PACKETS);
    assert.equal(reader.bufferedBytes, 0);
  }
});

test('the data of a packet is a view when the packet arrived in one chunk', () => {
  const chunk = encodePacket(PacketType.PROPOSAL, { hi: 1, lo: 1 }, Buffer.from('txn'));
  const reader = readerOf(chunk);
  assert(reader.next());
  assert.equal(reader.data?.buffer, chunk.buffer);
  assert.equal(reader.data?.toString(), 'txn');
});

test('views of a packet stay valid when later chunks arrive', () => {
  const one = encodePacket(PacketType.PROPOSAL, { hi: 1, lo: 1 }, Buffer.alloc(300, 1));
  const stream = Buffer.concat([one, one, one]);
  const reader = readerOf(stream.subarray(0, 10));
  const views: Buffer[] = [];
  for (let at = 10; at < stream.length; at += 7) {
    reader.push(stream.subarray(at, at + 7));
    while (reader.next()) if (reader.data !== null) views.push(reader.data);
  }
  assert.equal(views.length, 3);
  for (const view of views) assert.deepEqual(view, Buffer.alloc(300, 1));
});

test('the specialized encoders return the same bytes as the general one', () => {
  const zxid = { hi: 3, lo: -5 };
  const data = Buffer.from('txn bytes');
  const { PROPOSAL, INFORM, ACK } = PacketType;
  const proposal = encodePacket(PROPOSAL, zxid, data);
  assert.deepEqual(proposal, encodeQuorumPacket({ type: PROPOSAL, zxid, data, authinfo: null }));
  assert.deepEqual(dataOfPacket(proposal), data);
  assert.deepEqual(
    Buffer.concat(informOfProposal(proposal)),
    encodeQuorumPacket({ type: INFORM, zxid, data, authinfo: null }),
  );
  const acks = [zxid, { hi: 3, lo: -4 }];
  assert.deepEqual(
    encodeEmptyPackets(ACK, acks),
    Buffer.concat(acks.map((id) => encodePacket(ACK, id, null))),
  );
});

test('bytes between packets are returned as they arrive', () => {
  const snap = encodePacket(PacketType.SNAP, { hi: 1, lo: 0 }, null);
  const signature = Buffer.concat([Buffer.from([0, 0, 0, 10]), Buffer.from('BenWasHere')]);
  const reader = readerOf(snap, Buffer.from('body'), signature.subarray(0, 9));
  assert(reader.next());
  assert.equal(reader.peekRest().subarray(0, 4).toString(), 'body');
  reader.skip(4);
  assert.equal(reader.nextText(), undefined);
  reader.push(Buffer.concat([signature.subarray(9), snap]));
  assert.equal(reader.nextText(), 'BenWasHere');
  assert(reader.next());
  assert.equal(reader.type, PacketType.SNAP);
});

const packetHead = (dataLength: number): Buffer => {
  const head = encodePacket(PacketType.PROPOSAL, { hi: 0, lo: 1 }, null);
  head.writeInt32BE(dataLength, 12);
  return head;
};

/** Bytes that no server sends, and the expected error. */
const BAD: readonly (readonly [what: string, bytes: Buffer, says: RegExp])[] = [
  ['data longer than the limit', packetHead(MAX_DATA_BYTES + 1), /PROPOSAL .* 1001 bytes of data/],
  ['a negative length of data', packetHead(-2), /-2 bytes of data/],
  ['a largest length of data', packetHead(0x7fffffff), /2147483647 bytes/],
  [
    'ids without end',
    Buffer.concat([packetHead(-1).subarray(0, 16), Buffer.from([0x7f, 0xff, 0xff, 0xff])]),
    /2147483647 ids/,
  ],
  [
    'an id with a negative length',
    Buffer.concat([packetHead(-1).subarray(0, 16), Buffer.from([0, 0, 0, 1, 0x80, 0, 0, 0])]),
    /-2147483648/,
  ],
];

for (const [what, bytes, says] of BAD) {
  test(`a stream is rejected permanently: ${what}`, () => {
    const reader = readerOf(bytes);
    assert.throws(() => reader.next(), { name: 'QuorumPacketError', message: says });
    reader.push(encodePacket(PacketType.PING, { hi: 0, lo: 1 }, null));
    assert.throws(() => reader.next(), QuorumPacketError);
  });
}

test('a text is rejected when it is too long', () => {
  const reader = readerOf(Buffer.from([0, 0, 4, 0]));
  assert.throws(() => reader.nextText(), QuorumPacketError);
});

test('random bytes result in packets, in a wait for more bytes, or in an error', () => {
  const random = new Random(7);
  const outcomes = { refused: 0, waiting: 0 };
  for (let round = 0; round < 3000; round++) {
    const reader = readerOf(random.bytes(random.below(200)));
    try {
      while (reader.next());
      outcomes.waiting++;
    } catch (error) {
      assert(error instanceof QuorumPacketError);
      outcomes.refused++;
    }
  }
  assert(outcomes.refused > 100 && outcomes.waiting > 100, JSON.stringify(outcomes));
});

test('a series of acknowledgements ends before another type, an earlier zxid, and data', () => {
  const ack = (...los: readonly number[]): Buffer =>
    encodeEmptyPackets(
      PacketType.ACK,
      los.map((lo) => ({ hi: 1, lo })),
    );
  const ends: readonly (readonly [Buffer, number])[] = [
    [encodePacket(PacketType.PING, { hi: 1, lo: 9 }, null), 9],
    [ack(3), 3],
    [encodePacket(PacketType.ACK, { hi: 2, lo: 4 }, null), 4],
    [encodePacket(PacketType.ACK, { hi: 1, lo: 9 }, Buffer.from('x')), 9],
    [ack(9).subarray(0, 19), 0],
  ];
  for (const [end, lo] of ends) {
    const reader = readerOf(Buffer.concat([ack(1, 2, 0x7fff_ffff, -1), end]));
    assert.ok(reader.next());
    assert.equal(reader.skipSeries(), 3);
    assert.deepEqual(reader.zxid, { hi: 1, lo: -1 });
    assert.equal(reader.next(), lo !== 0);
    if (lo !== 0) assert.equal(reader.zxid.lo, lo);
  }
  const reader = readerOf(ack(5), ack(6));
  assert.ok(reader.next());
  assert.equal(reader.skipSeries() + reader.skipSeries(), 1);
});

test('a reply to a PING reports memory and disk, and an invalid time counts as none', () => {
  const random = new Random(1);
  for (let i = 0; i < 200; i++) {
    const diskWaitMs = random.chance(20) ? null : random.below(10 ** random.below(10));
    const sent = {
      isMemoryLow: random.chance(50),
      isDiskLow: random.chance(50),
      isDiskExhausted: random.chance(50),
      cannotLead: random.chance(50),
      diskWaitMs,
    };
    const packet = packetsOf(readerOf(encodePingReply(INT64_MINUS_ONE, Buffer.alloc(0), sent)))[0]!;
    assert.deepEqual(decodeLearnerReport(packet), sent);
    for (const id of ['', `-${diskWaitMs}`, `${diskWaitMs}e9`, '9'.repeat(400)]) {
      assert.equal(
        decodeLearnerReport({ ...packet, authinfo: [{ scheme: 'okapi-disk', id }] }).diskWaitMs,
        null,
      );
    }
  }
});
