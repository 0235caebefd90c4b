/** The bits on the wire, on which servers of different releases must agree. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  fromCapabilityBits,
  LEADER_BITS,
  LEARNER_BITS,
  toCapabilityBits,
} from '../../../protocol/peer-capabilities.ts';
import {
  decodeEpochAck,
  decodeLeaderCapabilities,
  encodeEpochAck,
  encodeInt,
  encodeLeaderCapabilities,
} from '../../../protocol/quorum-bodies.ts';

const OF_KEEPER = [
  [{ keeper: 'withheld' }, 0x200],
  [{ keeper: 'announced' }, 0x600],
  [{ largeMultis: 'withheld' }, 0x1_0000],
  [{ largeMultis: 'announced' }, 0x3_0000],
] as const;

test('each capability of a learner has its released bits in ACKEPOCH', () => {
  const none = decodeEpochAck(encodeInt(7));
  assert.deepEqual(encodeEpochAck(none), encodeInt(7));
  for (const [capability, bits] of [
    [{ truncatesExactly: true }, 0x1],
    [{ knowsHandOver: true }, 0x4],
    [{ isWitness: true }, 0x8],
    [{ storesHistory: true }, 0x10],
    [{ knowsProfiles: true }, 0x20],
    [{ knowsSilenceLimit: true }, 0x80],
    [{ knowsProgress: true }, 0x100],
    [{ retainsClients: true }, 0x800],
    [{ knowsSecrets: true }, 0x1000],
    [{ knowsWatermarks: true }, 0x2000],
    [{ knowsContention: true }, 0x4000],
    ...OF_KEEPER,
  ] as const) {
    const data = Buffer.concat([encodeInt(7), encodeInt(bits)]);
    assert.deepEqual(encodeEpochAck({ ...none, ...capability }), data);
    assert.deepEqual(decodeEpochAck(data), { ...none, ...capability });
  }
  assert.deepEqual(decodeEpochAck(Buffer.concat([encodeInt(7), encodeInt(2)])), none, 'retired');
});

test('each capability of a leader has its released bits in UPTODATE', () => {
  const none = decodeLeaderCapabilities(null);
  for (const [capability, bits] of [
    [{}, 0],
    [{ canRaise: true }, 0x1],
    [{ fencesSessions: true }, 0x2],
    [{ knowsContention: true }, 0x4],
    ...OF_KEEPER,
  ] as const) {
    assert.deepEqual(encodeLeaderCapabilities({ ...none, ...capability }), encodeInt(bits));
    assert.deepEqual(decodeLeaderCapabilities(encodeInt(bits)), { ...none, ...capability });
  }
});

test('no two capabilities share a bit', () => {
  for (const table of [LEARNER_BITS, LEADER_BITS]) {
    let used = toCapabilityBits({}, fromCapabilityBits({}, -1));
    for (const [name, bit] of Object.entries(table)) {
      assert.equal(bit & (used | (bit - 1)), 0, `${name} needs one unused bit`);
      used |= bit;
    }
  }
});
