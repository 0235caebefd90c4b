/** Messages between a client and a KDC (RFC 4120, section 5.4). Decoders throw a DerError. */

import {
  applicationTag,
  DerError,
  DerReader,
  der,
  derBits,
  derInteger,
  derTime,
  Tag,
  toInteger,
  toTime,
} from '../der.ts';
import type { Credential, Timestamp } from './credential.ts';
import { derBytes, derFields, derMessage, derText, Fields, toBytes, toList } from './fields.ts';
import type { Principal } from './principal.ts';
import {
  derPrincipalName,
  type EncryptedData,
  KERBEROS_VERSION,
  NameType,
  toEncryptedData,
  toPrincipal,
  toTypedBytes,
  toUint32,
} from './structures.ts';

/** Limit of a reply. A ticket of Active Directory with all its groups has at most 64 kB. */
export const MAX_KDC_REPLY_BYTES: number = 128 * 1024;
/** Limit of the methods, and of the key types, that an error lists. */
const MAX_LIST_ITEMS = 64;

/** Message types of the requests. A reply has the next number. */
export const RequestType = { AS: 10, TGS: 12 } as const;
export type RequestType = (typeof RequestType)[keyof typeof RequestType];

export const PaType = { TGS_REQ: 1, ENC_TIMESTAMP: 2, ETYPE_INFO2: 19 } as const;

const ENC_AS_REP_PART = 25;
const ENC_TGS_REP_PART = 26;
const KRB_ERROR = 30;

export type RequestBody = {
  /** Null in a TGS-REQ, whose ticket names the client. */
  readonly client: Principal | null;
  readonly service: Principal;
  /** Requested end of the ticket, in ms since 1970. */
  readonly tillMs: number;
  /** Below 2^31. */
  readonly nonce: number;
  readonly enctypes: readonly number[];
};

export type KdcReply = {
  readonly kind: 'ticket';
  readonly client: Principal;
  readonly ticket: Buffer;
  /** A {@link ReplyPart}. */
  readonly encrypted: EncryptedData;
};

export type KdcRefusal = {
  readonly kind: 'error';
  readonly code: number;
  /** The KDC's clock, in ms since 1970. */
  readonly timeMs: number;
  /** `e-data`; null if there is none. */
  readonly data: Buffer | null;
};

export type ReplyPart = Omit<Credential, 'client' | 'ticket'> & { readonly nonce: number };

/**
 *     KDC-REQ-BODY = { [0] options, [1] cname OPTIONAL, [2] realm, [3] sname, [5] till, [7] nonce,
 *       [8] etypes }
 */
export function encodeRequestBody(body: RequestBody): Buffer {
  const { client, service, tillMs, nonce, enctypes } = body;
  const isKdc = service.components[0] === 'krbtgt';
  return derFields([
    derBits(0),
    client && derPrincipalName(client),
    derText(service.realm),
    derPrincipalName(service, isKdc ? NameType.SERVICE_INSTANCE : NameType.PRINCIPAL),
    null,
    derTime(tillMs),
    null,
    derInteger(nonce),
    der(Tag.SEQUENCE, ...enctypes.map(derInteger)),
  ]);
}

/**
 *     KDC-REQ = [APPLICATION type] { [1] pvno, [2] msg-type, [3] padata OPTIONAL, [4] req-body }
 *     PA-DATA = { [1] type, [2] value }
 */
export function encodeRequest(
  type: RequestType,
  body: Buffer,
  proof: { readonly type: number; readonly value: Buffer } | null,
): Buffer {
  const padata =
    proof && der(Tag.SEQUENCE, derFields([null, derInteger(proof.type), derBytes(proof.value)]));
  return derMessage(type, [null, derInteger(KERBEROS_VERSION), derInteger(type), padata, body]);
}

/**     PA-ENC-TS-ENC = { [0] patimestamp, [1] pausec } */
export function encodeTimestamp({ timeMs, microseconds }: Timestamp): Buffer {
  return derFields([derTime(timeMs), derInteger(microseconds)]);
}

/**
 *     KDC-REP = [APPLICATION type + 1] { [3] crealm, [4] cname, [5] ticket, [6] enc-part, … }
 *     KRB-ERROR = [APPLICATION 30] { [4] stime, [6] error-code, [12] e-data OPTIONAL, … }
 */
export function decodeReply(type: RequestType, bytes: Buffer): KdcReply | KdcRefusal {
  if (bytes.length > MAX_KDC_REPLY_BYTES) {
    throw new DerError(`the reply has more than ${MAX_KDC_REPLY_BYTES} bytes`);
  }
  if (bytes[0] === applicationTag(KRB_ERROR)) {
    const fields = Fields.ofMessage(bytes, KRB_ERROR);
    const code = toInteger(fields.get(6));
    return {
      kind: 'error',
      code,
      timeMs: toTime(fields.get(4)),
      data: fields.optional(12, toBytes),
    };
  }
  const fields = Fields.ofMessage(bytes, type + 1);
  return {
    kind: 'ticket',
    client: toPrincipal(fields.get(3), fields.get(4)),
    ticket: fields.get(5).bytes,
    encrypted: toEncryptedData(fields.get(6)),
  };
}

/**
 * MIT's KDC uses the tag of a TGS-REP also in an AS-REP.
 *
 *     EncKDCRepPart = [APPLICATION 25 | 26] { [0] key, [2] nonce, [5] authtime,
 *       [6] starttime OPTIONAL, [7] endtime, [9] srealm, [10] sname, … }
 */
export function decodeReplyPart(bytes: Buffer): ReplyPart {
  const isAs = bytes[0] === applicationTag(ENC_AS_REP_PART);
  const fields = Fields.ofMessage(bytes, isAs ? ENC_AS_REP_PART : ENC_TGS_REP_PART);
  return {
    sessionKey: toTypedBytes(fields.get(0)),
    nonce: toUint32(fields.get(2)),
    startMs: fields.optional(6, toTime) ?? toTime(fields.get(5)),
    endMs: toTime(fields.get(7)),
    service: toPrincipal(fields.get(9), fields.get(10)),
  };
}

/**
 * Returns the key types with which the KDC accepts a timestamp, the preferred first.
 *
 *     METHOD-DATA = SEQUENCE OF PA-DATA;  ETYPE-INFO2 = SEQUENCE OF { [0] etype, … }
 *
 * @param data `e-data` of the error that demands pre-authentication
 */
export function decodeOfferedTypes(data: Buffer): readonly number[] {
  const listOf = (bytes: Buffer): readonly Fields[] =>
    toList(new DerReader(bytes).next(), MAX_LIST_ITEMS).map((item) => new Fields(item));
  const info = listOf(data).find((method) => toInteger(method.get(1)) === PaType.ETYPE_INFO2);
  if (info === undefined) return [];
  return listOf(toBytes(info.get(2))).map((entry) => toInteger(entry.get(0)));
}
