/** A KDC in memory, for the requests of Okapi's client. It can send replies that no KDC would. */

import { der, derInteger, derTime, Tag, toInteger } from '../../security/der.ts';
import { decodeApRequest } from '../../security/kerberos/ap-messages.ts';
import type { Credential } from '../../security/kerberos/credential.ts';
import { decrypt, encrypt, KeyUsage, randomKey } from '../../security/kerberos/encryption.ts';
import {
  derBytes,
  derFields,
  derMessage,
  derText,
  Fields,
  toBytes,
  toList,
} from '../../security/kerberos/fields.ts';
import { PaType, type ReplyPart, RequestType } from '../../security/kerberos/kdc-messages.ts';
import { KdcErrorCode } from '../../security/kerberos/kdc-refusals.ts';
import { formatPrincipal, type Principal } from '../../security/kerberos/principal.ts';
import {
  derEncryptedData,
  derPrincipalName,
  derTypedBytes,
  toPrincipal,
} from '../../security/kerberos/structures.ts';
import { decodeTicket, decodeTicketPart } from '../../security/kerberos/ticket.ts';
import { encodeTicket, encodeTicketPart, keytabEntry, principalOf } from './kerberos-tickets.ts';
import { Random } from './random.ts';

export const TICKET_LIFE_MS = 3_600_000;

/** Each principal has the key of `keytabEntry`. */
export class ScriptedKdc {
  /** The service of each request. */
  readonly requests: string[] = [];
  /** Changes the content of each ticket's reply. */
  changes: Partial<ReplyPart> = {};
  /** Bytes of authorization data in each ticket. */
  groupBytes = 0;
  readonly #random = new Random(7);
  readonly #wallMs: () => number;

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  readonly random = (count: number): Buffer => this.#random.bytes(count);

  /** Returns a ticket without a request. */
  issue(client: Principal | string, service: Principal | string): Credential {
    const [from, to] = [client, service].map((it) =>
      typeof it === 'string' ? principalOf(it) : it,
    );
    const startMs = Math.floor(this.#wallMs() / 1000) * 1000;
    const facts = {
      client: from!,
      sessionKey: randomKey(18, this.random),
      startMs,
      endMs: startMs + TICKET_LIFE_MS,
    };
    const authorizationData = derBytes(Buffer.alloc(this.groupBytes));
    const plain = encodeTicketPart({
      ...facts,
      flags: 0,
      transited: Buffer.alloc(0),
      authorizationData,
    });
    const { key, kvno } = keytabEntry(formatPrincipal(to!));
    const encrypted = {
      type: key.type,
      kvno,
      cipher: encrypt(key, KeyUsage.TICKET, plain, this.random),
    };
    return { ...facts, service: to!, ticket: encodeTicket({ service: to!, encrypted }) };
  }

  /** Returns the reply to a request. It demands a timestamp in a login, and does not check it. */
  reply(request: Buffer): Buffer {
    const type = request[0]! & 0x1f;
    const fields = Fields.ofMessage(request, type);
    const body = new Fields(fields.get(4));
    const service = toPrincipal(body.get(2), body.get(3));
    this.requests.push(formatPrincipal(service));
    const proof = fields.optional(3, (list) => toBytes(new Fields(toList(list, 1)[0]!).get(2)));
    if (proof === null) {
      const info = der(Tag.SEQUENCE, derFields([derInteger(23)]), derFields([derInteger(18)]));
      const method = derFields([null, derInteger(PaType.ETYPE_INFO2), derBytes(info)]);
      return this.error(KdcErrorCode.PREAUTH_REQUIRED, der(Tag.SEQUENCE, method));
    }
    if (service.components[0] === 'unknown') return this.error(KdcErrorCode.SERVICE_UNKNOWN);
    const { key } = keytabEntry('any');
    const isLogin = type === RequestType.AS;
    const { client, sessionKey } = isLogin
      ? { client: toPrincipal(body.get(2), body.get(1)), sessionKey: key }
      : decodeTicketPart(
          decrypt(
            key,
            KeyUsage.TICKET,
            decodeTicket(decodeApRequest(proof).ticket).encrypted.cipher,
          )!,
        );
    const issued = this.issue(client, service);
    const part = { ...issued, nonce: toInteger(body.get(7)), ...this.changes };
    const plain = derMessage(26, [
      ...[derTypedBytes(part.sessionKey), null, derInteger(part.nonce), null, null],
      ...[derTime(part.startMs), null, derTime(part.endMs), null],
      ...[derText(part.service.realm), derPrincipalName(part.service)],
    ]);
    const cipher = encrypt(
      sessionKey,
      isLogin ? KeyUsage.AS_REP : KeyUsage.TGS_REP,
      plain,
      this.random,
    );
    return derMessage(type + 1, [
      ...[
        derInteger(5),
        derInteger(type + 1),
        null,
        derText(client.realm),
        derPrincipalName(client),
      ],
      ...[issued.ticket, derEncryptedData({ type: 18, kvno: null, cipher })],
    ]);
  }

  /** Returns a KRB-ERROR. */
  error(code: number, data: Buffer | null = null): Buffer {
    const head = [
      derInteger(5),
      derInteger(30),
      null,
      null,
      derTime(this.#wallMs()),
      derInteger(0),
    ];
    return derMessage(30, [
      ...head,
      derInteger(code),
      null,
      null,
      null,
      null,
      null,
      data && derBytes(data),
    ]);
  }
}

/** Returns a copy of `bytes` with a few changed bytes, or cut short. */
export function damaged(bytes: Buffer, random: Random): Buffer {
  if (random.chance(10)) return bytes.subarray(0, random.below(bytes.length));
  const copy = Buffer.from(bytes);
  for (let count = 1 + random.below(3); count > 0; count -= 1) {
    copy[random.below(copy.length)] = random.pick([0, 0x80, 0x84, 0xff, random.below(256)]);
  }
  return copy;
}
