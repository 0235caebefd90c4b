import { decrypt, KeyUsage } from './encryption.ts';
import { encryptionTypeName, findEncryptionType } from './encryption-types.ts';
import { isUsable, type KeytabEntry, usableKeys } from './keytab.ts';
import { isSamePrincipal, type Principal, showPrincipal } from './principal.ts';
import type { EncryptedData } from './structures.ts';
import type { Ticket } from './ticket.ts';
import { TicketError } from './ticket-error.ts';

/** A keytab whose content can change. */
export interface KeytabSource {
  readonly path: string;
  /** Returns the present entries. Does not throw: a broken file leaves the previous entries. */
  entries(): readonly KeytabEntry[];
}

/** The keys with which a service accepts tickets. */
export type ServiceKeys = {
  /** Null accepts tickets for every principal of the keytab. */
  readonly principal: Principal | null;
  readonly keytab: KeytabSource;
  /** `permitted_enctypes` of krb5.conf. */
  readonly permittedEnctypes: readonly number[];
};

/** Limits the work for a forged ticket. */
const MAX_TRIED_KEYS = 4;
const MAX_LISTED_ITEMS = 8;

/**
 * Returns the plaintext of a ticket's encrypted part. As in `ServiceCreds.getEKeys` of the JDK, the
 * key decides and not the name on the ticket: that name is not protected, and an account of Active
 * Directory has one key for all its names.
 *
 * @throws TicketError if no key of the service decrypts the ticket
 */
export function decryptTicket({ service, encrypted }: Ticket, keys: ServiceKeys): Buffer {
  const { principal, keytab } = keys;
  const name = showPrincipal(service);
  checkEncryptionType(encrypted.type, `the ticket for ${name}`, keys.permittedEnctypes);
  const entries = keytab.entries();
  const own = usableKeys(entries, principal ?? service);
  const isUnknownName = principal === null && own.length === 0;
  const plain = tryKeys(encrypted, isUnknownName ? entries.toReversed().filter(isUsable) : own);
  if (plain !== null) return plain;
  if (principal !== null && !isSamePrincipal(service, principal)) {
    throw new TicketError(
      'principal',
      `the ticket is for ${name}, but this server is ${showPrincipal(principal)}, whose keys do not decrypt it`,
      `let the client connect by the host name in the server's principal, or configure that principal in the client; if both names belong to one account, export its present keys to ${keytab.path}`,
    );
  }
  const renew = `export the present keys of ${name} to ${keytab.path}`;
  if (own.length === 0) {
    const why = `the ticket is for ${name}, but ${keytab.path} has only keys of ${listPrincipals(entries)}`;
    throw new TicketError('principal', why, renew);
  }
  const type = encryptionTypeName(encrypted.type);
  const ofType = own.filter(({ key }) => key.type === encrypted.type);
  if (ofType.length === 0) {
    const why = `the ticket is encrypted with ${type}, but the keys in ${keytab.path} are ${listTypes(own)}`;
    throw new TicketError('encryption type', why, `${renew}, with all their types`);
  }
  const hasVersion = ofType.some(({ kvno }) => kvno === encrypted.kvno);
  const version = hasVersion ? encrypted.kvno : ofType[0]!.kvno;
  if (hasVersion || encrypted.kvno === null) {
    throw new TicketError(
      'key version',
      `the ticket does not decrypt with key version ${version} (${type}) in ${keytab.path}: it was altered, or the KDC has another key`,
      `if all clients fail, ${renew}`,
    );
  }
  throw new TicketError(
    'key version',
    `the ticket needs key version ${encrypted.kvno} (${type}), but ${keytab.path} has version ${listOf(ofType.map(({ kvno }) => `${kvno}`))}`,
    encrypted.kvno > version!
      ? renew
      : 'let the client log in again, and retain old keys in the keytab until their tickets end',
  );
}

/**
 * Tries the keys of the ticket's version, then those of version 0, which in Java matches every
 * version, then the others. Keytabs for Active Directory often have a wrong number.
 */
function tryKeys(
  { type, kvno, cipher }: EncryptedData,
  entries: readonly KeytabEntry[],
): Buffer | null {
  const ofType = entries.filter(({ key }) => key.type === type);
  const likely = [kvno, 0].flatMap((version) => ofType.filter((it) => it.kvno === version));
  const distinct = new Map(
    [...likely, ...ofType].map(({ key }) => [key.bytes.toString('hex'), key]),
  );
  for (const key of [...distinct.values()].slice(0, MAX_TRIED_KEYS)) {
    const plain = decrypt(key, KeyUsage.TICKET, cipher);
    if (plain !== null) return plain;
  }
  return null;
}

/**
 * @param what the ticket or key that has the type, for the message
 * @throws TicketError if the type is not supported or not permitted
 */
export function checkEncryptionType(
  type: number,
  what: string,
  permitted: readonly number[],
): void {
  const why = `${what} uses ${encryptionTypeName(type)}`;
  if (findEncryptionType(type) === undefined) {
    const remedy = `enable AES for the accounts of the server and the client (Active Directory: msDS-SupportedEncryptionTypes), and export the keytab again`;
    throw new TicketError('encryption type', `${why}, and only AES is supported`, remedy);
  }
  if (!permitted.includes(type)) {
    const remedy =
      "add it to permitted_enctypes in the server's krb5.conf, or remove it in the KDC";
    throw new TicketError('encryption type', `${why}, which is not permitted`, remedy);
  }
}

/** Returns the principals of keytab entries, for a message. */
export function listPrincipals(entries: readonly KeytabEntry[]): string {
  return listOf(entries.map(({ principal }) => showPrincipal(principal)));
}

/** Returns the encryption types of keytab entries, for a message. */
export function listTypes(entries: readonly KeytabEntry[]): string {
  return listOf(entries.map(({ key }) => encryptionTypeName(key.type)));
}

function listOf(items: readonly string[]): string {
  const distinct = [...new Set(items)];
  const more = distinct.length > MAX_LISTED_ITEMS ? ', …' : '';
  return `${distinct.slice(0, MAX_LISTED_ITEMS).join(', ')}${more}`;
}
