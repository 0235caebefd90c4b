/** Tickets and keytabs without a KDC, also those that no KDC would issue. */

import { derBits, derInteger, derTime } from '../../security/der.ts';
import {
  ApOption,
  type Authenticator,
  encodeApRequest,
  encodeAuthenticator,
} from '../../security/kerberos/ap-messages.ts';
import {
  type EncryptionKey,
  encrypt,
  KeyUsage,
  randomKey,
} from '../../security/kerberos/encryption.ts';
import { derMessage, derText } from '../../security/kerberos/fields.ts';
import type { KeytabEntry } from '../../security/kerberos/keytab.ts';
import { type Principal, parsePrincipal } from '../../security/kerberos/principal.ts';
import {
  derEncryptedData,
  derPrincipalName,
  derTypedBytes,
  KERBEROS_VERSION,
} from '../../security/kerberos/structures.ts';
import type { Ticket, TicketPart } from '../../security/kerberos/ticket.ts';
import {
  encodeContextToken,
  GssFlag,
  TokenId,
  toGssChecksum,
} from '../../security/sasl/gssapi/context-token.ts';
import { type WrapContext, wrap } from '../../security/sasl/gssapi/wrap-token.ts';
import { Random } from './random.ts';

export const REALM = 'OKAPI.TEST';

/** Returns a principal; the default realm is {@link REALM}. */
export function principalOf(text: string): Principal {
  return parsePrincipal(text, REALM);
}

/** Returns a key that depends only on the version and the type. */
export function keytabEntry(
  name: string,
  { kvno = 2, type = 18 }: { readonly kvno?: number; readonly type?: number } = {},
): KeytabEntry {
  const bytes = new Random(kvno * 100 + type).bytes(type === 18 || type === 20 ? 32 : 16);
  return { principal: principalOf(name), kvno, key: { type, bytes } };
}

/** Returns the bytes of a keytab. */
export function encodeKeytab(entries: readonly KeytabEntry[]): Buffer {
  const integer = (value: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    bytes.writeUIntBE(value, 0, length);
    return bytes;
  };
  const counted = (bytes: Buffer): Buffer => Buffer.concat([integer(bytes.length, 2), bytes]);
  const records = entries.flatMap(({ principal: { realm, components }, kvno, key }) => {
    const record = Buffer.concat([
      integer(components.length, 2),
      ...[realm, ...components].map((text) => counted(Buffer.from(text))),
      ...[integer(1, 4), integer(0, 4), integer(kvno & 0xff, 1)],
      ...[integer(key.type, 2), counted(key.bytes), integer(kvno, 4)],
    ]);
    return [integer(record.length, 4), record];
  });
  return Buffer.concat([Buffer.of(5, 2), ...records]);
}

export type LoginOptions = {
  /** Key of the service. */
  readonly entry: KeytabEntry;
  readonly nowMs: number;
  readonly random: Random;
  /** Default: alice. */
  readonly client?: string;
  readonly isMutual?: boolean;
  /** Changes of the valid content. */
  readonly ticket?: Partial<TicketPart>;
  readonly authenticator?: Partial<Authenticator>;
  /** Encryption type that the ticket claims. Default: that of `entry`. */
  readonly claimedType?: number;
};

export type Login = {
  /** The first token of GSSAPI. */
  readonly request: Buffer;
  readonly sessionKey: EncryptionKey;
  /** Context of the client's last token, if there is no AP-REP. */
  readonly context: WrapContext;
};

/** Returns the beginning of a client's exchange, with a ticket that is valid for an hour. */
export function makeLogin(options: LoginOptions): Login {
  const { entry, nowMs, isMutual = false, claimedType = entry.key.type } = options;
  const random = (count: number): Buffer => options.random.bytes(count);
  const sessionKey = randomKey(entry.key.type, random);
  const part: TicketPart = {
    flags: 0,
    sessionKey,
    client: principalOf(options.client ?? 'alice'),
    transited: Buffer.alloc(0),
    startMs: nowMs,
    endMs: nowMs + 3_600_000,
    authorizationData: null,
    ...options.ticket,
  };
  const authenticator: Authenticator = {
    client: part.client,
    checksum: toGssChecksum(isMutual ? GssFlag.MUTUAL : 0),
    timeMs: nowMs,
    microseconds: options.random.below(1_000_000),
    subkey: randomKey(entry.key.type, random),
    sequenceNumber: options.random.next(),
    ...options.authenticator,
  };
  const cipher = encrypt(entry.key, KeyUsage.TICKET, encodeTicketPart(part), random);
  const plain = encodeAuthenticator(authenticator);
  const message = encodeApRequest({
    options: isMutual ? ApOption.MUTUAL_REQUIRED : 0,
    ticket: encodeTicket({
      service: entry.principal,
      encrypted: { type: claimedType, kvno: entry.kvno, cipher },
    }),
    authenticator: {
      type: sessionKey.type,
      kvno: null,
      cipher: encrypt(sessionKey, KeyUsage.AP_REQ_AUTHENTICATOR, plain, random),
    },
  });
  return {
    request: encodeContextToken({ id: TokenId.AP_REQ, message }),
    sessionKey,
    context: {
      sender: 'initiator',
      key: authenticator.subkey ?? sessionKey,
      isAcceptorSubkey: false,
      sequenceNumber: authenticator.sequenceNumber ?? 0,
    },
  };
}

/** Returns the client's last token, which chooses no security layer. */
export function choiceToken(context: WrapContext, authzid = ''): Buffer {
  return wrap(context, Buffer.concat([Buffer.of(1, 0, 0, 0), Buffer.from(authzid)]));
}

/** Application tags of RFC 4120. */
const TICKET = 1;
const ENC_TICKET_PART = 3;
const DOMAIN_X500_COMPRESS = 1;

/** Reverses `decodeTicket`. */
export function encodeTicket({ service, encrypted }: Ticket): Buffer {
  return derMessage(TICKET, [
    derInteger(KERBEROS_VERSION),
    derText(service.realm),
    derPrincipalName(service),
    derEncryptedData(encrypted),
  ]);
}

/** Reverses `decodeTicketPart`. */
export function encodeTicketPart(part: TicketPart): Buffer {
  return derMessage(ENC_TICKET_PART, [
    derBits(part.flags),
    derTypedBytes(part.sessionKey),
    derText(part.client.realm),
    derPrincipalName(part.client),
    derTypedBytes({ type: DOMAIN_X500_COMPRESS, bytes: part.transited }),
    derTime(part.startMs),
    null,
    derTime(part.endMs),
    null,
    null,
    part.authorizationData,
  ]);
}
