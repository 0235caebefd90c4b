import { ByteCursor } from '../../lib/byte-cursor.ts';
import type { Credential } from './credential.ts';
import { KerberosError } from './kerberos-error.ts';
import type { Principal } from './principal.ts';
import { TicketFlag } from './ticket.ts';

/** What `kinit` has stored. */
export type TicketCache = {
  /** The principal that has logged in. */
  readonly client: Principal;
  /** In the order in which they were stored; also ended ones, and those of other types than AES. */
  readonly credentials: readonly Credential[];
};

/** Room for 250 tickets of the largest size. */
export const MAX_TICKET_CACHE_BYTES: number = 16 * 1024 * 1024;

/** Realm of entries that store settings in place of tickets. */
const SETTINGS_REALM = 'X-CACHECONF:';

/**
 * Parses a ticket cache of the type FILE, version 3 or 4. All numbers are big-endian.
 *
 *     cache      = 05 03 | 05 04 u16 length header, principal, { credential }
 *     principal  = u32 type, u32 count, realm, count × component
 *     credential = client, service, u16 type (twice in version 3), key, u32 authtime, u32 starttime,
 *                  u32 endtime, u32 renew-till, u8 user-to-user, u32 flags, addresses,
 *                  authorization data, ticket, second ticket
 *     (texts, keys and tickets: u32 length, bytes; lists: u32 count, count × (u16 type, text))
 *
 * @throws KerberosError
 */
export function parseTicketCache(bytes: Buffer): TicketCache {
  if (bytes.length > MAX_TICKET_CACHE_BYTES) {
    throw new KerberosError(`the file has more than ${MAX_TICKET_CACHE_BYTES} bytes`);
  }
  const version = bytes[0] === 5 ? bytes[1] : undefined;
  if (version !== 3 && version !== 4) {
    throw new KerberosError('the file does not begin with the bytes 05 03 or 05 04 of a cache');
  }
  const truncated = () => new KerberosError('the file ends within an entry');
  const file = new ByteCursor(bytes.subarray(2), truncated);
  if (version === 4) file.counted16();
  const client = readPrincipal(file);
  const credentials: Credential[] = [];
  while (file.remaining > 0) {
    const credential = readCredential(file, version);
    if (credential !== null) credentials.push(credential);
  }
  return { client, credentials };
}

/** Returns null for an entry that is no ordinary, valid ticket. */
function readCredential(file: ByteCursor, version: 3 | 4): Credential | null {
  const client = readPrincipal(file);
  const service = readPrincipal(file);
  if (version === 3) file.take(2);
  const sessionKey = { type: file.take(2).readInt16BE(), bytes: file.counted32() };
  const times = file.take(16);
  const isUserToUser = file.take(1)[0] !== 0;
  const isInvalid = (file.uint32() & TicketFlag.INVALID) !== 0;
  skipList(file);
  skipList(file);
  const ticket = file.counted32();
  file.counted32();
  if (service.realm === SETTINGS_REALM || isUserToUser || isInvalid) return null;
  const startMs = (times.readUInt32BE(4) || times.readUInt32BE(0)) * 1000;
  return { client, service, ticket, sessionKey, startMs, endMs: times.readUInt32BE(8) * 1000 };
}

function readPrincipal(file: ByteCursor): Principal {
  file.take(4);
  const count = file.uint32();
  const realm = file.counted32().toString();
  const components: string[] = [];
  while (components.length < count) components.push(file.counted32().toString());
  return { components, realm };
}

function skipList(file: ByteCursor): void {
  for (let count = file.uint32(); count > 0; count -= 1) {
    file.take(2);
    file.counted32();
  }
}
