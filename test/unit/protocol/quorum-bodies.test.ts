import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decodeActivation,
  decodeEpochAck,
  decodeInt,
  decodeLearnerInfo,
  decodeRequest,
  decodeRevalidate,
  decodeRevalidated,
  encodeEpochAck,
  encodeInt,
  encodeLearnerInfo,
  encodeRequestPacket,
  encodeRevalidate,
  encodeRevalidated,
  encodeTouched,
  visitTouched,
} from '../../../protocol/quorum-bodies.ts';
import { dataOfPacket, encodeIds } from '../../../protocol/quorum-packet.ts';
import { QuorumPacketError } from '../../../protocol/quorum-packet-reader.ts';

const ZERO = { hi: 0, lo: 0 };

/** LearnerInfos of servers of all versions. */
const LEARNER_INFOS = [
  [
    'today',
    '0000000000000003000100000000000100000007',
    { serverid: { hi: 0, lo: 3 }, protocolVersion: 0x10000, configVersion: { hi: 1, lo: 7 } },
  ],
  [
    'without the version of the configuration',
    '000000000000000300010000',
    { serverid: { hi: 0, lo: 3 }, protocolVersion: 0x10000, configVersion: ZERO },
  ],
  [
    'the sid alone',
    '0000000000000003',
    { serverid: { hi: 0, lo: 3 }, protocolVersion: 0, configVersion: ZERO },
  ],
] as const;

for (const [age, hex, info] of LEARNER_INFOS) {
  test(`a LearnerInfo is decoded: ${age}`, () => {
    assert.deepEqual(decodeLearnerInfo(Buffer.from(hex, 'hex')), info);
  });
}

test('a LearnerInfo is encoded in the current form', () => {
  const [, hex, info] = LEARNER_INFOS[0];
  assert.equal(encodeLearnerInfo(info).toString('hex'), hex);
});

test('a LearnerInfo without data is that of a server without a sid', () => {
  assert.equal(decodeLearnerInfo(null), null);
});

test('other bodies are decoded as they were encoded', () => {
  const id = { hi: 0x0100_0024, lo: -5 };
  assert.equal(decodeInt(encodeInt(-1)), -1);
  for (let capabilities = 0; capabilities < 256; capabilities++) {
    const ack = {
      currentEpoch: 7,
      truncatesExactly: (capabilities & 1) !== 0,
      knowsSilenceLimit: (capabilities & 2) !== 0,
      knowsHandOver: (capabilities & 4) !== 0,
      isWitness: (capabilities & 8) !== 0,
      storesHistory: (capabilities & 16) !== 0,
      knowsProfiles: (capabilities & 32) !== 0,
      knowsSecrets: capabilities % 3 === 0,
      knowsContention: capabilities % 5 === 0,
      knowsWatermarks: capabilities % 4 === 0,
      knowsProgress: (capabilities & 64) !== 0,
      retainsClients: (capabilities & 128) !== 0,
      keeper: (['none', 'withheld', 'announced'] as const)[capabilities % 3]!,
      largeMultis: (['none', 'withheld', 'announced'] as const)[(capabilities >> 2) % 3]!,
    };
    assert.deepEqual(decodeEpochAck(encodeEpochAck(ack)), ack);
    // Apache's leader reads only these bytes.
    assert.equal(decodeInt(encodeEpochAck(ack)), 7);
  }
  assert.deepEqual(decodeRevalidate(encodeRevalidate(id, 4000)), { id, timeoutMs: 4000 });
  for (const valid of [true, false]) {
    for (const needsSync of [true, false]) {
      const data = encodeRevalidated(id, valid, needsSync);
      assert.deepEqual(decodeRevalidated(data), { id, valid, needsSync });
    }
  }
  const request = { sessionId: id, cxid: 9, type: -10, body: Buffer.from('body') };
  assert.deepEqual(
    decodeRequest(dataOfPacket(encodeRequestPacket(request, encodeIds(null)))),
    request,
  );
  const touched = [
    { id, timeoutMs: 4000 },
    { id: ZERO, timeoutMs: 1 },
  ];
  const visited: object[] = [];
  visitTouched(encodeTouched(touched), (sessionId, timeoutMs) =>
    visited.push({ id: sessionId, timeoutMs }),
  );
  assert.deepEqual(visited, touched);
  const activation = Buffer.from('0000000000000002abcd', 'hex');
  assert.deepEqual(decodeActivation(activation), {
    designatedLeader: { hi: 0, lo: 2 },
    txn: Buffer.from('abcd', 'hex'),
  });
});

test('a PING without data contains no sessions', () => {
  for (const data of [null, Buffer.alloc(0)]) visitTouched(data, () => assert.fail());
});

/** Data that is too short for each body. */
const SHORT: readonly (readonly [string, (data: Buffer | null) => unknown, number])[] = [
  ['LearnerInfo', decodeLearnerInfo, 7],
  ['int', decodeInt, 3],
  ['answer to LEADERINFO', decodeEpochAck, 3],
  ['REVALIDATE', decodeRevalidate, 11],
  ['answer to REVALIDATE', decodeRevalidated, 8],
  ['REQUEST', decodeRequest, 15],
  ['activation', decodeActivation, 7],
  ['table of sessions', (data) => visitTouched(data, () => assert.fail()), 23],
];

for (const [what, decode, bytes] of SHORT) {
  test(`${bytes} bytes are not a valid ${what}`, () => {
    assert.throws(() => decode(Buffer.alloc(bytes)), QuorumPacketError);
  });
}
