import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { der, derInteger, Tag } from '../../../security/der.ts';
import { encrypt, KeyUsage, randomKey } from '../../../security/kerberos/encryption.ts';
import { derBytes, derFields } from '../../../security/kerberos/fields.ts';
import { parseKeytab } from '../../../security/kerberos/keytab.ts';
import { type Principal, parsePrincipal } from '../../../security/kerberos/principal.ts';
import type { Kdc } from '../../support/kdc.ts';
import { encodeTicket, encodeTicketPart } from '../../support/kerberos-tickets.ts';

const AD_IF_RELEVANT = 1;
/** A type of authorization data that no program interprets. */
const AD_PRIVATE = 9999;
/** The flags `initial` and `pre-authent`. */
const FLAGS = 0x0060_0000;

/**
 * Writes a ticket cache whose user gets service tickets as large as those of Active Directory, and
 * returns its path. The ticket-granting ticket is made with the key of the test's KDC, which copies
 * the authorization data from it.
 */
export async function writeLargeTicketCache(kdc: Kdc, user: string): Promise<string> {
  const keytab = kdc.file('krbtgt.keytab');
  await kdc.admin(`ktadd -norandkey -k ${keytab} krbtgt/${kdc.realm}`);
  const { principal: service, kvno, key } = parseKeytab(await readFile(keytab))[0]!;
  const client = parsePrincipal(user, kdc.realm);
  const sessionKey = randomKey(key.type, randomBytes);
  const start = Math.floor(Date.now() / 1000);
  const end = start + 3600;
  const part = encodeTicketPart({
    ...{ flags: FLAGS, sessionKey, client, transited: Buffer.alloc(0) },
    ...{ startMs: start * 1000, endMs: end * 1000 },
    authorizationData: authorizationData(
      AD_IF_RELEVANT,
      authorizationData(AD_PRIVATE, Buffer.alloc(64_000)),
    ),
  });
  const cipher = encrypt(key, KeyUsage.TICKET, part, randomBytes);
  const ticket = encodeTicket({ service, encrypted: { type: key.type, kvno, cipher } });
  const cache = kdc.file('large.cache');
  await writeFile(cache, [
    // Version 4 without header fields, and the owner.
    ...[Buffer.of(5, 4, 0, 0), encodeName(client)],
    ...[encodeName(client), encodeName(service), Buffer.of(0, key.type), counted(sessionKey.bytes)],
    ...[...[start, start, end, 0].map(uint32), Buffer.of(0), ...[FLAGS, 0, 0].map(uint32)],
    ...[counted(ticket), uint32(0)],
  ]);
  return cache;
}

function authorizationData(type: number, content: Buffer): Buffer {
  return der(Tag.SEQUENCE, derFields([derInteger(type), derBytes(content)]));
}

function encodeName({ realm, components }: Principal): Buffer {
  const texts = [realm, ...components].map((text) => counted(Buffer.from(text)));
  return Buffer.concat([uint32(1), uint32(components.length), ...texts]);
}

function counted(bytes: Buffer): Buffer {
  return Buffer.concat([uint32(bytes.length), bytes]);
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
