/** Parts of several messages (RFC 4120, section 5.2). The readers throw a DerError. */

import { type DerElement, DerError, der, derInteger, Tag, toInteger } from '../der.ts';
import type { EncryptionKey } from './encryption.ts';
import { derBytes, derFields, derText, Fields, toBytes, toList, toText } from './fields.ts';
import type { Principal } from './principal.ts';

/** `pvno` and `tkt-vno` of all messages. */
export const KERBEROS_VERSION = 5;

export const NameType = { PRINCIPAL: 1, SERVICE_INSTANCE: 2 } as const;

/** Limit of the encoding of a realm and a name together. */
const MAX_PRINCIPAL_BYTES = 1024;
const MAX_COMPONENTS = 8;

export type EncryptedData = {
  /** Encryption type. */
  readonly type: number;
  /** Version of a long-term key; null with a session key. */
  readonly kvno: number | null;
  readonly cipher: Buffer;
};

export type Checksum = { readonly type: number; readonly bytes: Buffer };

/** Returns an UInt32. Some implementations encode values from 2^31 as negative numbers. */
export function toUint32(element: DerElement): number {
  return toInteger(element) >>> 0;
}

/**
 * Returns the principal of a Realm and a PrincipalName.
 *
 *     PrincipalName = { [0] name-type, [1] SEQUENCE OF KerberosString }
 */
export function toPrincipal(realm: DerElement, name: DerElement): Principal {
  if (realm.bytes.length + name.bytes.length > MAX_PRINCIPAL_BYTES) {
    throw new DerError(`a principal has more than ${MAX_PRINCIPAL_BYTES} bytes`);
  }
  const components = toList(new Fields(name).get(1), MAX_COMPONENTS).map(toText);
  return { components, realm: toText(realm) };
}

/** Encodes the PrincipalName of a principal. The realm is a separate field. */
export function derPrincipalName(
  { components }: Principal,
  nameType: number = NameType.PRINCIPAL,
): Buffer {
  return derFields([derInteger(nameType), der(Tag.SEQUENCE, ...components.map(derText))]);
}

/**     EncryptedData = { [0] etype, [1] kvno OPTIONAL, [2] cipher } */
export function toEncryptedData(element: DerElement): EncryptedData {
  const fields = new Fields(element);
  return {
    type: toInteger(fields.get(0)),
    kvno: fields.optional(1, toUint32),
    cipher: toBytes(fields.get(2)),
  };
}

/** Reverses {@link toEncryptedData}. */
export function derEncryptedData({ type, kvno, cipher }: EncryptedData): Buffer {
  return derFields([derInteger(type), kvno === null ? null : derInteger(kvno), derBytes(cipher)]);
}

/** Returns an EncryptionKey, a Checksum or a TransitedEncoding: `{ [0] type, [1] bytes }`. */
export function toTypedBytes(element: DerElement): EncryptionKey & Checksum {
  const fields = new Fields(element);
  return { type: toInteger(fields.get(0)), bytes: toBytes(fields.get(1)) };
}

/** Reverses {@link toTypedBytes}. */
export function derTypedBytes({ type, bytes }: EncryptionKey | Checksum): Buffer {
  return derFields([derInteger(type), derBytes(bytes)]);
}
