/** Encodes and decodes the data of QuorumPackets. */

import { type Int64, JuteReader, JuteWriter } from 'jute-ts';
import { setBytes } from '../lib/copy-bytes.ts';
import { writeInt32 } from '../lib/int32.ts';
import { type LearnerInfo, readLearnerInfo, writeLearnerInfo } from './generated/quorum.ts';
import { INT64_MINUS_ONE, INT64_ZERO, readLong, writeLong } from './int64.ts';
import type { KeeperCapabilities } from './keeper.ts';
import { PacketType } from './packet-type.ts';
import {
  fromCapabilityBits,
  LEADER_BITS,
  LEARNER_BITS,
  type LeaderCapabilities,
  type LearnerCapabilities,
  toCapabilityBits,
} from './peer-capabilities.ts';
import { dataOfPacket, encodePacket, PACKET_HEAD_BYTES, writePacketHead } from './quorum-packet.ts';
import { QuorumPacketError } from './quorum-packet-reader.ts';
import type { Zxid } from './zxid.ts';

/**
 * Version of the protocol between servers (3.4 and later), in LEADERINFO, ACKEPOCH and the ACK of
 * NEWLEADER.
 */
export const PROTOCOL_VERSION = 0x10000;

/**
 * Decodes FOLLOWERINFO and OBSERVERINFO:
 *
 *     data = sid:long  {protocolVersion:int  {configVersion:long  wantsAlive:byte?}?}?
 *
 * Older servers omit the later fields (`LearnerHandler.run`). Null if the server has no sid yet.
 *
 * @throws QuorumPacketError
 */
export function decodeLearnerInfo(data: Buffer | null): LearnerInfo | null {
  if (data === null) return null;
  if (data.length < 8)
    throw new QuorumPacketError(`LearnerInfo has ${data.length} bytes; at least 8 are required`);
  if (data.length >= 20) return readLearnerInfo(new JuteReader().reset(data));
  const serverid = readLong(data, 0);
  const protocolVersion = data.length >= 12 ? data.readInt32BE(8) : 0;
  return { serverid, protocolVersion, configVersion: INT64_ZERO };
}

/** @param wantsAlive whether to ask for ALIVE, in a byte at which other leaders do not look */
export function encodeLearnerInfo(info: LearnerInfo, wantsAlive = false): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(wantsAlive ? 21 : 20, 1));
  writeLearnerInfo(writer, info);
  return writer.buffer;
}

/** Returns whether FOLLOWERINFO or OBSERVERINFO asks for ALIVE. */
export function decodeWantsAlive(data: Buffer | null): boolean {
  return data?.[20] === 1;
}

/**
 * LEADERINFO: `data = protocolVersion:int origin:text`. Okapi leaders tell of their history behind
 * the version, where Apache's learners do not look.
 */
export function encodeLeaderInfo(lineage: string): Buffer {
  return Buffer.concat([encodeInt(PROTOCOL_VERSION), Buffer.from(lineage)]);
}

/** What an Okapi leader tells of its history; null from others. */
export function decodeLeaderLineage(data: Buffer | null): string | null {
  return data === null || data.length <= 4 ? null : data.toString('utf8', 4);
}

export function encodeInt(value: number): Buffer {
  const data = Buffer.allocUnsafe(4);
  data.writeInt32BE(value, 0);
  return data;
}

/** @throws QuorumPacketError */
export function decodeInt(data: Buffer | null): number {
  if (data === null || data.length < 4)
    throw new QuorumPacketError('the packet has no data; an int is required');
  return data.readInt32BE(0);
}

/** What a learner says of its history when it accepts the epoch of a leader. */
export type EpochAck = LearnerCapabilities & {
  /** Of the last leader whose history it has; −1: it had accepted this epoch before. */
  readonly currentEpoch: number;
};

/**
 * ACKEPOCH:
 *
 *     data = currentEpoch:int  {capabilities:int}?
 *
 * Apache's servers send the first int, and read no more than that.
 */
export function encodeEpochAck(ack: EpochAck): Buffer {
  const capabilities = toCapabilityBits(LEARNER_BITS, ack);
  if (capabilities === 0) return encodeInt(ack.currentEpoch);
  return Buffer.concat([encodeInt(ack.currentEpoch), encodeInt(capabilities)]);
}

/** @throws QuorumPacketError */
export function decodeEpochAck(data: Buffer | null): EpochAck {
  const currentEpoch = decodeInt(data);
  const capabilities = data !== null && data.length >= 8 ? data.readInt32BE(4) : 0;
  return { currentEpoch, ...fromCapabilityBits(LEARNER_BITS, capabilities) };
}

/**
 * UPTODATE, CAPABILITIES: `data = capabilities:int?`. Apache's servers neither send nor read it.
 */
export function encodeLeaderCapabilities(capabilities: LeaderCapabilities): Buffer {
  return encodeInt(toCapabilityBits(LEADER_BITS, capabilities));
}

export function decodeLeaderCapabilities(data: Buffer | null): LeaderCapabilities {
  const capabilities = data === null || data.length < 4 ? 0 : data.readInt32BE(0);
  return fromCapabilityBits(LEADER_BITS, capabilities);
}

/** An observer that is connected to a follower, and so unknown to the leader. */
export type RelayedObserver = KeeperCapabilities & { readonly sid: Int64 };

const RELAYED_OBSERVER_BYTES = 12;

/** CAPABILITIES of a follower: `data = {sid:long capabilities:int}*`. */
export function encodeRelayedObservers(observers: readonly RelayedObserver[]): Buffer {
  return Buffer.concat(
    observers.flatMap((it) => [encodeLong(it.sid), encodeInt(toCapabilityBits({}, it))]),
  );
}

/** @throws QuorumPacketError */
export function decodeRelayedObservers(data: Buffer | null): RelayedObserver[] {
  const observers: RelayedObserver[] = [];
  for (let at = 0; data !== null && at < data.length; at += RELAYED_OBSERVER_BYTES) {
    const capabilities = fromCapabilityBits({}, decodeInt(data.subarray(at + 8)));
    observers.push({ sid: decodeLong(data.subarray(at, at + 8)), ...capabilities });
  }
  return observers;
}

/**
 * Data of the DIFF for a witness, which no transactions follow. Leaders that do not know witnesses
 * send DIFF without data.
 */
export const WITNESS_DIFF: Buffer = encodeInt(1);

/**
 * Decodes a PING of a leader: `data = silenceLimitMs:int?`. Null if the leader announces no limit,
 * as Apache's.
 */
export function decodeSilenceLimit(data: Buffer | null): number | null {
  return data === null || data.length < 4 ? null : data.readInt32BE(0);
}

/** A session that was active, and its timeout. */
export type TouchedSession = { readonly id: Int64; readonly timeoutMs: number };

const TOUCHED_BYTES = 12;

/** Encodes the reply to a PING: `data = {sessionId:long timeout:int}*`. */
export function encodeTouched(sessions: readonly TouchedSession[]): Buffer {
  const data = Buffer.allocUnsafe(TOUCHED_BYTES * sessions.length);
  let at = 0;
  for (const { id, timeoutMs } of sessions) {
    writeLong(data, at, id);
    data.writeInt32BE(timeoutMs, at + 8);
    at += TOUCHED_BYTES;
  }
  return data;
}

/** Visits the sessions of `encodeTouched`. @throws QuorumPacketError before the first visit */
export function visitTouched(
  data: Buffer | null,
  visit: (sessionId: Int64, timeoutMs: number) => void,
): void {
  if (data === null) return;
  if (data.length % TOUCHED_BYTES !== 0) {
    throw new QuorumPacketError(`PING has ${data.length} bytes, which is not a multiple of 12`);
  }
  for (let at = 0; at < data.length; at += TOUCHED_BYTES) {
    visit(readLong(data, at), data.readInt32BE(at + 8));
  }
}

/** Encodes the question of a REVALIDATE: `data = sessionId:long timeout:int`. */
export function encodeRevalidate(sessionId: Int64, timeoutMs: number): Buffer {
  return encodeTouched([{ id: sessionId, timeoutMs }]);
}

/** @throws QuorumPacketError */
export function decodeRevalidate(data: Buffer | null): TouchedSession {
  if (data === null || data.length < 12) throw new QuorumPacketError('REVALIDATE has no session');
  return { id: readLong(data, 0), timeoutMs: data.readInt32BE(8) };
}

/**
 * Encodes the reply to a REVALIDATE: `data = sessionId:long valid:boolean needsSync:boolean?`.
 *
 * @param needsSync whether a follower may have committed more than what precedes this reply
 */
export function encodeRevalidated(sessionId: Int64, valid: boolean, needsSync = false): Buffer {
  const data = Buffer.alloc(needsSync ? 10 : 9, 1);
  writeLong(data, 0, sessionId);
  data[8] = valid ? 1 : 0;
  return data;
}

/** @throws QuorumPacketError */
export function decodeRevalidated(data: Buffer | null): {
  readonly id: Int64;
  readonly valid: boolean;
  readonly needsSync: boolean;
} {
  if (data === null || data.length < 9) throw new QuorumPacketError('REVALIDATE has no result');
  return { id: readLong(data, 0), valid: data[8] !== 0, needsSync: data.length === 10 };
}

/**
 * Session id with which a REVALIDATE asks for the leader's lease. No session has it, so every
 * leader answers at once, after it has handled the packets before the question.
 */
export const LEASE_QUESTION: Int64 = INT64_ZERO;

const MAX_AGE_MS = 0x7fff_ffff;

/**
 * Encodes the answer to `LEASE_QUESTION`: `data = 0:long false:boolean ageMs:int?`.
 *
 * @param ageMs time since a quorum has confirmed the leader; null if the leader keeps no lease
 */
export function encodeLeaseAnswer(ageMs: number | null): Buffer {
  const answer = encodeRevalidated(LEASE_QUESTION, false);
  if (ageMs === null) return answer;
  return Buffer.concat([answer, encodeInt(Math.min(Math.ceil(ageMs), MAX_AGE_MS))]);
}

/** Returns the `ageMs` of {@link encodeLeaseAnswer}. */
export function decodeLeaseAge(data: Buffer | null): number | null {
  return data === null || data.length < 13 ? null : Math.max(0, data.readInt32BE(9));
}

/** Content of a REQUEST; authinfo of the packet has the identities. */
export type LearnerRequest = {
  readonly sessionId: Int64;
  readonly cxid: number;
  /** An OpCode. */
  readonly type: number;
  /** Body as the client sent it, without the header; a view if it was decoded. */
  readonly body: Buffer;
};

const REQUEST_HEAD_BYTES = 16;

/**
 * Encodes a whole REQUEST, with `data = sessionId:long cxid:int type:int body`.
 *
 * @param authinfo as `encodeIds` returns it
 */
export function encodeRequestPacket(request: LearnerRequest, authinfo: Buffer): Buffer {
  const { sessionId, cxid, type, body } = request;
  const dataBytes = REQUEST_HEAD_BYTES + body.length;
  const packet = Buffer.allocUnsafe(PACKET_HEAD_BYTES + dataBytes + authinfo.length);
  writePacketHead(packet, PacketType.REQUEST, INT64_MINUS_ONE, dataBytes);
  writeInt32(packet, PACKET_HEAD_BYTES, sessionId.hi);
  writeInt32(packet, PACKET_HEAD_BYTES + 4, sessionId.lo);
  writeInt32(packet, PACKET_HEAD_BYTES + 8, cxid);
  writeInt32(packet, PACKET_HEAD_BYTES + 12, type);
  setBytes(packet, body, PACKET_HEAD_BYTES + REQUEST_HEAD_BYTES);
  setBytes(packet, authinfo, PACKET_HEAD_BYTES + dataBytes);
  return packet;
}

/** @throws QuorumPacketError */
export function decodeRequest(data: Buffer | null): LearnerRequest {
  if (data === null || data.length < REQUEST_HEAD_BYTES) {
    throw new QuorumPacketError(`REQUEST has only ${data?.length ?? 0} bytes`);
  }
  return {
    sessionId: readLong(data, 0),
    cxid: data.readInt32BE(8),
    type: data.readInt32BE(12),
    body: data.subarray(REQUEST_HEAD_BYTES),
  };
}

/**
 * Returns an encoded PROPOSAL that changes the ensemble as an INFORMANDACTIVATE.
 *
 * @param designatedLeader sid of the leader of the new ensemble
 */
export function informOfChange(proposal: Buffer, zxid: Zxid, designatedLeader: Int64): Buffer {
  const data = Buffer.concat([encodeLong(designatedLeader), dataOfPacket(proposal)]);
  return encodePacket(PacketType.INFORMANDACTIVATE, zxid, data);
}

/**
 * Decodes COMMITANDACTIVATE, and INFORMANDACTIVATE, which also contains the transaction: `data =
 * designatedLeader:long txn?`. @throws QuorumPacketError
 */
export function decodeActivation(data: Buffer | null): {
  readonly designatedLeader: Int64;
  readonly txn: Buffer;
} {
  if (data === null || data.length < 8) {
    throw new QuorumPacketError('the designated leader is missing');
  }
  return { designatedLeader: readLong(data, 0), txn: data.subarray(8) };
}

/**
 * Encodes the data of COMMITANDACTIVATE, of a HANDOVER with the next leader, and of MOVED: one
 * long.
 */
export function encodeLong(value: Int64): Buffer {
  const data = Buffer.allocUnsafe(8);
  writeLong(data, 0, value);
  return data;
}

/** @throws QuorumPacketError */
export function decodeLong(data: Buffer | null): Int64 {
  if (data === null || data.length < 8) throw new QuorumPacketError('a long is required');
  return readLong(data, 0);
}
