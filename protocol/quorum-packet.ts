/**
 * Packets between servers on the quorum port (2888): records without a length prefix, and a
 * snapshot after a SNAP.
 *
 *     stream = { packet | snapshot }*
 *     packet = type:int  zxid:long  data:buffer  authinfo:vector<Id>
 *     snapshot = body (snapshot-format.ts)  "BenWasHere":ustring
 *
 * A transaction is encoded once, as a PROPOSAL. These bytes are sent to all followers, kept for
 * DIFF, and, from the fourth byte on, sent to observers as an INFORM. The bytes of the transaction
 * are written to the log.
 */
import { JuteWriter } from 'jute-ts';
import { setBytes, unpooledCopy } from '../lib/copy-bytes.ts';
import { writeInt32 } from '../lib/int32.ts';
import type { Id } from './generated/data.ts';
import { type QuorumPacket, sizeQuorumPacket, writeQuorumPacket } from './generated/quorum.ts';
import { INT64_ZERO } from './int64.ts';
import { PacketType } from './packet-type.ts';
import type { Zxid } from './zxid.ts';

/** Bytes before the data of a packet, and after it if there is no authinfo. */
export const PACKET_HEAD_BYTES = 16;
const PACKET_TAIL_BYTES = 4;
/** Length of a packet without data and authinfo. */
export const EMPTY_PACKET_BYTES: number = PACKET_HEAD_BYTES + PACKET_TAIL_BYTES;
/**
 * Longest data of a packet that a member accepts from another one, whatever its own
 * `jute.maxbuffer`: a transaction that a leader has accepted must reach every server. Twice the
 * longest request (`MAX_FRAME_BYTES`), since a transaction can be longer than the request that it
 * was made of.
 */
export const MAX_PACKET_DATA_BYTES: number = 1 << 30;
/** Marks the end of a snapshot on the stream. */
export const SNAPSHOT_SIGNATURE = 'BenWasHere';

/** Encodes a packet without authinfo. */
export function encodePacket(type: PacketType, zxid: Zxid, data: Uint8Array | null): Buffer {
  const dataBytes = data === null ? 0 : data.length;
  const packet = Buffer.allocUnsafe(EMPTY_PACKET_BYTES + dataBytes);
  writePacketHead(packet, type, zxid, data === null ? -1 : dataBytes);
  if (data !== null) setBytes(packet, data, PACKET_HEAD_BYTES);
  writeInt32(packet, PACKET_HEAD_BYTES + dataBytes, -1);
  return packet;
}

/** Writes the first PACKET_HEAD_BYTES of a packet. A length of −1 stands for no data. */
export function writePacketHead(packet: Buffer, type: number, zxid: Zxid, dataBytes: number): void {
  writeInt32(packet, 0, type);
  writeInt32(packet, 4, zxid.hi);
  writeInt32(packet, 8, zxid.lo);
  writeInt32(packet, 12, dataBytes);
}

/** Encodes the authinfo of a packet, in memory of its own. */
export function encodeIds(authinfo: readonly Id[] | null): Buffer {
  const packet = encodeQuorumPacket({ type: 0, zxid: INT64_ZERO, data: null, authinfo });
  return unpooledCopy(packet.subarray(PACKET_HEAD_BYTES));
}

/** Encodes a packet with authinfo. */
export function encodeQuorumPacket(packet: QuorumPacket): Buffer {
  const writer = new JuteWriter().reset(Buffer.allocUnsafe(sizeQuorumPacket(packet)));
  writeQuorumPacket(writer, packet);
  return writer.buffer;
}

/**
 * Encodes packets of `type` without data, one for each zxid, in one buffer: the acknowledgements of
 * a group commit.
 */
export function encodeEmptyPackets(type: PacketType, zxids: readonly Zxid[]): Buffer {
  const packets = Buffer.allocUnsafe(EMPTY_PACKET_BYTES * zxids.length);
  let at = 0;
  for (const { hi, lo } of zxids) {
    writeInt32(packets, at, type);
    writeInt32(packets, at + 4, hi);
    writeInt32(packets, at + 8, lo);
    writeInt32(packets, at + 12, -1);
    writeInt32(packets, at + 16, -1);
    at += EMPTY_PACKET_BYTES;
  }
  return packets;
}

/**
 * What a learner says about itself in each reply to a PING. deviates: it is in the authinfo, which
 * Apache's servers neither send there nor look at.
 */
export type LearnerReport = {
  readonly isMemoryLow: boolean;
  /** Okapi 0.5.0 reports neither this flag nor the next two. */
  readonly isDiskLow: boolean;
  /** Whether its disk is low, and even the reserve below the mark is almost used up. */
  readonly isDiskExhausted: boolean;
  /** Whether it would decline a hand-over, for instance because it is drained. */
  readonly cannotLead: boolean;
  /** How long it has lately waited for its disk, in ms; null if it does not report that. */
  readonly diskWaitMs: number | null;
};

/** Scheme of the entries for the flags that are set, and the id of each flag. */
const FLAG = 'okapi';
const FLAG_IDS = {
  isMemoryLow: 'low memory',
  isDiskLow: 'low disk',
  isDiskExhausted: 'exhausted disk',
  cannotLead: 'cannot lead',
};
/** Scheme of the entry whose id is `diskWaitMs`. */
const DISK_WAIT = 'okapi-disk';

/** Returns whether a server has reported too little memory or disk space for more data. */
export function isShort(report: LearnerReport | null): boolean {
  return report !== null && (report.isMemoryLow || report.isDiskLow);
}

/** Encodes the reply to a PING. @param touched as `encodeTouched` returns it */
export function encodePingReply(zxid: Zxid, touched: Buffer, report: LearnerReport): Buffer {
  const { diskWaitMs } = report;
  const authinfo: Id[] = Object.entries(FLAG_IDS)
    .filter(([flag]) => report[flag as keyof typeof FLAG_IDS])
    .map(([, id]) => ({ scheme: FLAG, id }));
  if (diskWaitMs !== null) authinfo.push({ scheme: DISK_WAIT, id: `${Math.round(diskWaitMs)}` });
  if (authinfo.length === 0) return encodePacket(PacketType.PING, zxid, touched);
  return encodeQuorumPacket({ type: PacketType.PING, zxid, data: touched, authinfo });
}

/** Returns the report in a reply to a PING. Unknown and invalid entries are ignored. */
export function decodeLearnerReport({ authinfo }: QuorumPacket): LearnerReport {
  const has = (id: string): boolean =>
    authinfo?.some((it) => it.scheme === FLAG && it.id === id) === true;
  const wait = authinfo?.find(({ scheme }) => scheme === DISK_WAIT)?.id ?? '';
  return {
    isMemoryLow: has(FLAG_IDS.isMemoryLow),
    isDiskLow: has(FLAG_IDS.isDiskLow),
    isDiskExhausted: has(FLAG_IDS.isDiskExhausted),
    cannotLead: has(FLAG_IDS.cannotLead),
    diskWaitMs: /^\d{1,15}$/.test(wait) ? Number(wait) : null,
  };
}

/** Returns the data of an encoded packet that has data and no authinfo, as a view. */
export function dataOfPacket(packet: Buffer): Buffer {
  return packet.subarray(PACKET_HEAD_BYTES, dataEndOf(packet));
}

/** Returns where the data of such a packet ends. It begins at PACKET_HEAD_BYTES. */
export function dataEndOf(packet: Buffer): number {
  return packet.length - PACKET_TAIL_BYTES;
}

/** Returns an encoded PROPOSAL as an INFORM, in two buffers, of which the large one is a view. */
export function informOfProposal(proposal: Buffer): readonly [Buffer, Buffer] {
  return [INFORM_TYPE, proposal.subarray(INFORM_TYPE.length)];
}

const INFORM_TYPE: Buffer = Buffer.from([0, 0, 0, PacketType.INFORM]);
