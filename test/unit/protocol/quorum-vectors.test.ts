import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumPacket } from '../../../protocol/generated/quorum.ts';
import { PacketType, packetTypeName } from '../../../protocol/packet-type.ts';
import { decodeLearnerInfo, encodeLearnerInfo } from '../../../protocol/quorum-bodies.ts';
import { encodeQuorumPacket, SNAPSHOT_SIGNATURE } from '../../../protocol/quorum-packet.ts';
import { QuorumPacketReader } from '../../../protocol/quorum-packet-reader.ts';
import { Database } from '../../../storage/database.ts';
import { SnapshotLoader } from '../../../storage/snapshot/snapshot-loader.ts';
import { Random } from '../../support/random.ts';
import { readConversations, saidBy } from '../../support/vectors/quorum/conversations.ts';

const CONVERSATIONS = readConversations();
const TREE = { digestEnabled: true, extendedTypesEnabled: false, emulate353TtlNodes: false };

type Heard = { readonly packets: readonly QuorumPacket[]; readonly snapshots: readonly Database[] };

/**
 * Reads a stream like a server, in pieces of any size: packets, and after a SNAP a snapshot and its
 * signature.
 */
function hear(stream: Buffer, random: Random): Heard {
  const reader = new QuorumPacketReader({ maxDataBytes: 1 << 20 });
  const packets: QuorumPacket[] = [];
  const snapshots: Database[] = [];
  let loader: { readonly load: SnapshotLoader; readonly database: Database } | null = null;
  let expectsSignature = false;
  const step = (): boolean => {
    if (loader !== null) {
      reader.skip(loader.load.push(reader.peekRest()));
      if (!loader.load.isDone) return false;
      loader.load.end();
      snapshots.push(loader.database);
      loader = null;
      expectsSignature = true;
    }
    if (expectsSignature) {
      const text = reader.nextText();
      if (text === undefined) return false;
      assert.equal(text, SNAPSHOT_SIGNATURE);
      expectsSignature = false;
    }
    if (!reader.next()) return false;
    const { type, zxid, data, authinfo } = reader;
    packets.push({ type, zxid, data, authinfo });
    if (type === PacketType.SNAP) {
      const database = new Database(TREE);
      const options = { file: 'SNAP', zxid, form: 'body', logsFollow: false } as const;
      loader = { load: new SnapshotLoader(database, options), database };
    }
    return true;
  };
  for (let at = 0; at < stream.length;) {
    const next = Math.min(stream.length, at + 1 + random.below(300));
    reader.push(stream.subarray(at, next));
    while (step());
    at = next;
  }
  assert.equal(reader.bufferedBytes, 0, 'nothing is left');
  return { packets, snapshots };
}

for (const conversation of CONVERSATIONS) {
  test(`packets of Apache's servers are decoded, and encoded as the same bytes: ${conversation.name}`, () => {
    for (const side of ['leader', 'learner'] as const) {
      const stream = saidBy(conversation, side);
      const { packets, snapshots } = hear(stream, new Random(stream.length));
      let rest = stream;
      for (const packet of packets) {
        const bytes = encodeQuorumPacket(packet);
        const at = rest.indexOf(bytes);
        assert(at >= 0, `${packetTypeName(packet.type)} is in the stream`);
        // Only a snapshot can be between packets.
        if (snapshots.length === 0) assert.equal(at, 0);
        rest = rest.subarray(at + bytes.length);
      }
      assert.equal(rest.length, 0);
    }
  });
}

test('the recording has every type of Apache’s packets except those of a reconfiguration', () => {
  const types = new Set<number>();
  for (const conversation of CONVERSATIONS) {
    for (const side of ['leader', 'learner'] as const) {
      for (const { type } of hear(saidBy(conversation, side), new Random(1)).packets) {
        types.add(type);
      }
    }
  }
  const { COMMITANDACTIVATE, INFORMANDACTIVATE } = PacketType;
  const isOwn = (type: number): boolean => type >= PacketType.HANDOVER;
  const missing = Object.values(PacketType).filter((type) => !types.has(type) && !isOwn(type));
  assert.deepEqual(missing, [COMMITANDACTIVATE, INFORMANDACTIVATE]);
});

test('a SNAP contains the nodes and the sessions', () => {
  const conversation = CONVERSATIONS.find(({ name }) => name === 'a follower without data: SNAP');
  assert(conversation !== undefined);
  const { snapshots } = hear(saidBy(conversation, 'leader'), new Random(3));
  const [database] = snapshots;
  assert(database !== undefined);
  for (const path of ['/a', '/by-ann', '/while-away-4', '/after-trunc']) {
    assert(database.tree.find(path) >= 0, path);
  }
  assert(database.tree.find('/e') < 0, 'the ephemeral has died with its session');
  assert.equal(database.sessions.size, 1);
});

test('recorded LearnerInfos equal those that Okapi encodes', () => {
  for (const conversation of CONVERSATIONS) {
    const { data } = hear(saidBy(conversation, 'learner'), new Random(1)).packets[0]!;
    const info = decodeLearnerInfo(Buffer.from(data ?? []));
    assert(info !== null);
    assert.deepEqual(encodeLearnerInfo(info), Buffer.from(data ?? []));
  }
});
