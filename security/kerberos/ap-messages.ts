/** Messages between a client and a service (RFC 4120, section 5.5). Decoders throw a DerError. */

import { DerError, derBits, derInteger, derTime, toBits, toInteger, toTime } from '../der.ts';
import type { EncryptionKey } from './encryption.ts';
import { derMessage, derText, Fields } from './fields.ts';
import type { Principal } from './principal.ts';
import {
  type Checksum,
  derEncryptedData,
  derPrincipalName,
  derTypedBytes,
  type EncryptedData,
  KERBEROS_VERSION,
  toEncryptedData,
  toPrincipal,
  toTypedBytes,
  toUint32,
} from './structures.ts';

export type ApRequest = {
  /** Bits of {@link ApOption}. */
  readonly options: number;
  /** The encoded ticket, as the KDC has issued it. */
  readonly ticket: Buffer;
  /** An {@link Authenticator}, encrypted with the session key. */
  readonly authenticator: EncryptedData;
};

export const ApOption = { USE_SESSION_KEY: 0x4000_0000, MUTUAL_REQUIRED: 0x2000_0000 } as const;

/** The encrypted part of an AP-REP. It repeats the time of the authenticator. */
export type ApReplyPart = {
  /** `ctime`: the client's clock in ms since 1970. Encoding rounds it down to a second. */
  readonly timeMs: number;
  /** `cusec`: the microseconds of that second. */
  readonly microseconds: number;
  readonly subkey: EncryptionKey | null;
  /** Number of the sender's first token, below 2^32. */
  readonly sequenceNumber: number | null;
};

export type Authenticator = ApReplyPart & {
  readonly client: Principal;
  readonly checksum: Checksum | null;
};

const AUTHENTICATOR = 2;
const AP_REQ = 14;
const AP_REP = 15;
const ENC_AP_REP_PART = 27;

/**
 *     AP-REQ = [APPLICATION 14] { [0] pvno, [1] msg-type, [2] ap-options, [3] ticket,
 *       [4] authenticator }
 */
export function decodeApRequest(bytes: Buffer): ApRequest {
  const fields = fieldsOf(bytes, AP_REQ);
  return {
    options: toBits(fields.get(2)),
    ticket: fields.get(3).bytes,
    authenticator: toEncryptedData(fields.get(4)),
  };
}

/** Reverses {@link decodeApRequest}. */
export function encodeApRequest({ options, ticket, authenticator }: ApRequest): Buffer {
  return messageOf(AP_REQ, [derBits(options), ticket, derEncryptedData(authenticator)]);
}

/**
 *     Authenticator = [APPLICATION 2] { [0] vno, [1] crealm, [2] cname, [3] cksum OPTIONAL,
 *       [4] cusec, [5] ctime, [6] subkey OPTIONAL, [7] seq-number OPTIONAL, [8] … OPTIONAL }
 */
export function decodeAuthenticator(bytes: Buffer): Authenticator {
  const fields = Fields.ofMessage(bytes, AUTHENTICATOR);
  return {
    client: toPrincipal(fields.get(1), fields.get(2)),
    checksum: fields.optional(3, toTypedBytes),
    microseconds: toUint32(fields.get(4)),
    timeMs: toTime(fields.get(5)),
    subkey: fields.optional(6, toTypedBytes),
    sequenceNumber: fields.optional(7, toUint32),
  };
}

/** Reverses {@link decodeAuthenticator}. */
export function encodeAuthenticator(authenticator: Authenticator): Buffer {
  const { client, checksum, microseconds, timeMs, subkey, sequenceNumber } = authenticator;
  return derMessage(AUTHENTICATOR, [
    derInteger(KERBEROS_VERSION),
    derText(client.realm),
    derPrincipalName(client),
    checksum === null ? null : derTypedBytes(checksum),
    derInteger(microseconds),
    derTime(timeMs),
    subkey === null ? null : derTypedBytes(subkey),
    sequenceNumber === null ? null : derInteger(sequenceNumber),
  ]);
}

/**
 * Returns the encrypted {@link ApReplyPart} of an AP-REP.
 *
 *     AP-REP = [APPLICATION 15] { [0] pvno, [1] msg-type, [2] enc-part }
 */
export function decodeApReply(bytes: Buffer): EncryptedData {
  return toEncryptedData(fieldsOf(bytes, AP_REP).get(2));
}

/** Reverses {@link decodeApReply}. */
export function encodeApReply(encrypted: EncryptedData): Buffer {
  return messageOf(AP_REP, [derEncryptedData(encrypted)]);
}

/**
 *     EncAPRepPart = [APPLICATION 27] { [0] ctime, [1] cusec, [2] subkey OPTIONAL,
 *       [3] seq-number OPTIONAL }
 */
export function decodeApReplyPart(bytes: Buffer): ApReplyPart {
  const fields = Fields.ofMessage(bytes, ENC_AP_REP_PART);
  return {
    timeMs: toTime(fields.get(0)),
    microseconds: toUint32(fields.get(1)),
    subkey: fields.optional(2, toTypedBytes),
    sequenceNumber: fields.optional(3, toUint32),
  };
}

/** Reverses {@link decodeApReplyPart}. */
export function encodeApReplyPart(part: ApReplyPart): Buffer {
  const { timeMs, microseconds, subkey, sequenceNumber } = part;
  return derMessage(ENC_AP_REP_PART, [
    derTime(timeMs),
    derInteger(microseconds),
    subkey === null ? null : derTypedBytes(subkey),
    sequenceNumber === null ? null : derInteger(sequenceNumber),
  ]);
}

function fieldsOf(bytes: Buffer, type: number): Fields {
  const fields = Fields.ofMessage(bytes, type);
  if (toInteger(fields.get(0)) !== KERBEROS_VERSION || toInteger(fields.get(1)) !== type) {
    throw new DerError('the message has another version or type');
  }
  return fields;
}

function messageOf(type: number, values: readonly Buffer[]): Buffer {
  return derMessage(type, [derInteger(KERBEROS_VERSION), derInteger(type), ...values]);
}
