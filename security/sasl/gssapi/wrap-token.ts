/**
 * Wrap tokens (RFC 4121, section 4.2.6.2).
 *
 *     header = 05 04, u8 flags, ff, u16 EC, u16 RRC, u64 sequence number
 *     signed = header, payload, checksum(payload, header with EC = RRC = 0)
 *     sealed = header, encrypt(payload, EC bytes, header with RRC = 0)
 *
 * The bytes after the header are rotated to the right by RRC.
 */

import { timingSafeEqual } from 'node:crypto';
import {
  checksum,
  decrypt,
  type EncryptionKey,
  KeyUsage,
  typeOfKey,
} from '../../kerberos/encryption.ts';
import { SaslError } from '../../sasl-error.ts';

/** What both sides know about a token before it is sent. */
export type WrapContext = {
  readonly sender: 'initiator' | 'acceptor';
  /** The subkey of the AP-REP, else the subkey of the authenticator, else the session key. */
  readonly key: EncryptionKey;
  /** Whether `key` is the subkey of the AP-REP. */
  readonly isAcceptorSubkey: boolean;
  readonly sequenceNumber: number;
};

/** SASL wraps only four bytes and an authorization id. */
export const MAX_WRAP_TOKEN_BYTES = 4096;

const TOKEN_ID = 0x0504;
const FILLER = 0xff;
const HEADER_BYTES = 16;
const Flag = { SENT_BY_ACCEPTOR: 1, SEALED: 2, ACCEPTOR_SUBKEY: 4 } as const;

/** Returns a token that protects the integrity of `payload`, without encryption. */
export function wrap(context: WrapContext, payload: Buffer): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt16BE(TOKEN_ID);
  header.writeUInt8(flagsOf(context), 2);
  header.writeUInt8(FILLER, 3);
  header.writeBigUInt64BE(BigInt(context.sequenceNumber), 8);
  const signature = checksum(context.key, usageOf(context), Buffer.concat([payload, header]));
  header.writeUInt16BE(signature.length, 4);
  return Buffer.concat([header, payload, signature]);
}

/**
 * Returns the payload of a signed or sealed token.
 *
 * @throws SaslError if the token is malformed, was altered, or does not belong to `context`
 */
export function unwrap(context: WrapContext, token: Buffer): Buffer {
  if (token.length < HEADER_BYTES || token.length > MAX_WRAP_TOKEN_BYTES) {
    throw new SaslError(`a wrap token has ${token.length} bytes`);
  }
  if (token.readUInt16BE() !== TOKEN_ID || token[3] !== FILLER) {
    throw new SaslError('a wrap token is expected');
  }
  const flags = token.readUInt8(2);
  if ((flags & (Flag.SENT_BY_ACCEPTOR | Flag.ACCEPTOR_SUBKEY)) !== flagsOf(context)) {
    throw new SaslError('the wrap token has another direction or key');
  }
  const header = Buffer.from(token.subarray(0, HEADER_BYTES)).fill(0, 6, 8);
  const body = rotateLeft(token.subarray(HEADER_BYTES), token.readUInt16BE(6));
  const payload = (flags & Flag.SEALED ? unseal : verify)(context, { header, body });
  if (payload === null) throw new SaslError('the wrap token was altered, or has another key');
  if (token.readBigUInt64BE(8) !== BigInt(context.sequenceNumber)) {
    throw new SaslError('the wrap token has another sequence number');
  }
  return payload;
}

/** A token without its rotation. */
type Parts = { readonly header: Buffer; readonly body: Buffer };

function verify(context: WrapContext, { header, body }: Parts): Buffer | null {
  const { checksumBytes } = typeOfKey(context.key);
  if (header.readUInt16BE(4) !== checksumBytes || body.length < checksumBytes) return null;
  const payload = body.subarray(0, -checksumBytes);
  const signed = Buffer.concat([payload, Buffer.from(header).fill(0, 4, 6)]);
  const expected = checksum(context.key, usageOf(context), signed);
  return timingSafeEqual(expected, body.subarray(-checksumBytes)) ? payload : null;
}

function unseal(context: WrapContext, { header, body }: Parts): Buffer | null {
  const plain = decrypt(context.key, usageOf(context), body);
  const trailerBytes = header.readUInt16BE(4) + HEADER_BYTES;
  if (plain === null || plain.length < trailerBytes) return null;
  return plain.subarray(-HEADER_BYTES).equals(header) ? plain.subarray(0, -trailerBytes) : null;
}

function rotateLeft(bytes: Buffer, count: number): Buffer {
  const start = bytes.length === 0 ? 0 : count % bytes.length;
  return Buffer.concat([bytes.subarray(start), bytes.subarray(0, start)]);
}

function flagsOf({ sender, isAcceptorSubkey }: WrapContext): number {
  const direction = sender === 'acceptor' ? Flag.SENT_BY_ACCEPTOR : 0;
  return direction | (isAcceptorSubkey ? Flag.ACCEPTOR_SUBKEY : 0);
}

function usageOf({ sender }: WrapContext): number {
  return sender === 'acceptor' ? KeyUsage.ACCEPTOR_SEAL : KeyUsage.INITIATOR_SEAL;
}
