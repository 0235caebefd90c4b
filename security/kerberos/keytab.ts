import { ByteCursor } from '../../lib/byte-cursor.ts';
import type { EncryptionKey } from './encryption.ts';
import { findEncryptionType } from './encryption-types.ts';
import { KerberosError } from './kerberos-error.ts';
import { isSameIgnoringCase, isSamePrincipal, type Principal } from './principal.ts';

/** One key of a keytab. Its type may be unsupported. */
export type KeytabEntry = {
  readonly principal: Principal;
  /** Key version number. */
  readonly kvno: number;
  readonly key: EncryptionKey;
};

/** Room for some 10,000 keys. */
export const MAX_KEYTAB_BYTES: number = 1024 * 1024;

const VERSION = 0x0502;

/**
 * Returns all entries of a keytab. The keys share the memory of `bytes`.
 *
 *     keytab = 05 02, { int32 size, entry | hole of -size bytes }
 *     entry  = u16 count, realm, count × component, u32 name type, u32 time, u8 kvno,
 *              u16 type, key, [ u32 kvno ]          (texts and key: u16 length, bytes)
 *
 * @throws KerberosError if the bytes are no keytab, or end within an entry
 */
export function parseKeytab(bytes: Buffer): KeytabEntry[] {
  if (bytes.length === 0) throw new KerberosError('the file is empty');
  if (bytes.length > MAX_KEYTAB_BYTES) {
    throw new KerberosError(`the file has more than ${MAX_KEYTAB_BYTES} bytes`);
  }
  if (bytes.length < 2 || bytes.readUInt16BE() !== VERSION) {
    throw new KerberosError('the file does not begin with the bytes 05 02 of a keytab');
  }
  const truncated = () => new KerberosError('the file ends within an entry');
  const file = new ByteCursor(bytes.subarray(2), truncated);
  const entries: KeytabEntry[] = [];
  while (file.remaining > 0) {
    const size = file.take(4).readInt32BE();
    // MIT Kerberos writes the size last, and reads a zero as the end.
    if (size === 0) break;
    const record = file.take(Math.abs(size));
    if (size > 0) entries.push(readEntry(new ByteCursor(record, truncated)));
  }
  return entries;
}

/**
 * Returns the keys of a principal that have a supported type, the highest version first. If there
 * are none, those of its name in another letter case count, as in Java. The results have the name
 * `principal`, since a login must not change the spelling that ACLs have.
 */
export function usableKeys(entries: readonly KeytabEntry[], principal: Principal): KeytabEntry[] {
  const usable = entries.filter(isUsable);
  const exact = usable.filter((it) => isSamePrincipal(it.principal, principal));
  const own =
    exact.length > 0 ? exact : usable.filter((it) => isSameIgnoringCase(it.principal, principal));
  return own.map((entry) => ({ ...entry, principal })).sort((a, b) => b.kvno - a.kvno);
}

/** Returns whether a key has a supported type, and the length of that type. */
export function isUsable({ key }: KeytabEntry): boolean {
  return findEncryptionType(key.type)?.keyBytes === key.bytes.length;
}

function readEntry(record: ByteCursor): KeytabEntry {
  const count = record.take(2).readUInt16BE();
  const realm = record.counted16().toString();
  const components: string[] = [];
  while (components.length < count) components.push(record.counted16().toString());
  // Name type and time.
  record.take(8);
  const shortKvno = record.take(1).readUInt8();
  const key = { type: record.take(2).readInt16BE(), bytes: record.counted16() };
  const longKvno = record.remaining >= 4 ? record.uint32() : 0;
  return { principal: { components, realm }, kvno: longKvno === 0 ? shortKvno : longKvno, key };
}
