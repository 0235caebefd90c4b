/** The tokens that establish a context (RFC 4121, section 4.1). */

import { applicationTag, DerReader, der } from '../../der.ts';
import type { Checksum } from '../../kerberos/structures.ts';
import { SaslError } from '../../sasl-error.ts';

/**
 * Limit of a token. Active Directory's `MaxTokenSize` is at most 65,535 bytes; a client that
 * delegates its credentials adds a second ticket.
 */
export const MAX_GSS_TOKEN_BYTES: number = 128 * 1024;

export const TokenId = { AP_REQ: 0x0100, AP_REP: 0x0200, KRB_ERROR: 0x0300 } as const;

export type ContextToken = {
  /** One of {@link TokenId}, if the token is valid. */
  readonly id: number;
  /** The message of Kerberos. */
  readonly message: Buffer;
};

export const GssFlag = {
  MUTUAL: 2,
  REPLAY: 4,
  SEQUENCE: 8,
  CONFIDENTIALITY: 16,
  INTEGRITY: 32,
} as const;

/** 1.2.840.113554.1.2.2, encoded. */
const KERBEROS_OID = Buffer.from('06092a864886f712010202', 'hex');
const GSS_CHECKSUM_TYPE = 0x8003;
const BINDINGS_BYTES = 16;
const GSS_CHECKSUM_BYTES = 24;

/**     token = [APPLICATION 0] { OID of Kerberos, u16 id, message } */
export function encodeContextToken({ id, message }: ContextToken): Buffer {
  return der(applicationTag(0), KERBEROS_OID, Buffer.of(id >> 8, id & 0xff), message);
}

/**
 * Reverses {@link encodeContextToken}.
 *
 * @throws SaslError or DerError if the token is too long, malformed or of another mechanism
 */
export function decodeContextToken(token: Buffer): ContextToken {
  if (token.length > MAX_GSS_TOKEN_BYTES) {
    throw new SaslError(`the token has ${token.length} bytes, more than ${MAX_GSS_TOKEN_BYTES}`);
  }
  const { content } = new DerReader(token, 'definite').next(applicationTag(0));
  const idStart = KERBEROS_OID.length;
  if (content.length < idStart + 2 || !content.subarray(0, idStart).equals(KERBEROS_OID)) {
    throw new SaslError('the token is for another mechanism than Kerberos 5');
  }
  return { id: content.readUInt16BE(idStart), message: content.subarray(idStart + 2) };
}

/**
 * Returns the checksum field of an authenticator, without channel bindings.
 *
 *     checksum = u32 16, 16 bytes of bindings, u32 flags, [ delegation ]     (little-endian)
 *
 * @param flags bits of {@link GssFlag}
 */
export function toGssChecksum(flags: number): Checksum {
  const bytes = Buffer.alloc(GSS_CHECKSUM_BYTES);
  bytes.writeUInt32LE(BINDINGS_BYTES);
  bytes.writeUInt32LE(flags, 4 + BINDINGS_BYTES);
  return { type: GSS_CHECKSUM_TYPE, bytes };
}

/**
 * Returns the flags in the checksum field of an authenticator.
 *
 * @throws SaslError if the authenticator was not made for GSSAPI
 */
export function flagsOfGssChecksum(checksum: Checksum | null): number {
  if (
    checksum?.type !== GSS_CHECKSUM_TYPE ||
    checksum.bytes.length < GSS_CHECKSUM_BYTES ||
    checksum.bytes.readUInt32LE() !== BINDINGS_BYTES
  ) {
    throw new SaslError('the authenticator lacks the checksum of GSSAPI');
  }
  return checksum.bytes.readUInt32LE(4 + BINDINGS_BYTES);
}
