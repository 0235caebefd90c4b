import assert from 'node:assert/strict';
import { createHmac, timingSafeEqual } from 'node:crypto';
import { BLOCK_BYTES, decryptCts, encryptCts } from './aes-cts.ts';
import { type EncryptionType, encryptionTypeName, findEncryptionType } from './encryption-types.ts';
import { KerberosError } from './kerberos-error.ts';
import { nFold } from './n-fold.ts';

/**
 * A long-term key, session key or subkey. All functions of this file throw a KerberosError for a
 * key of an unsupported type or a wrong length.
 */
export type EncryptionKey = { readonly type: number; readonly bytes: Buffer };

/** Returns `count` unpredictable bytes, as `randomBytes` of `node:crypto`. */
export type RandomBytes = (count: number) => Buffer;

/** Key usage numbers (RFC 4120, section 7.5.1; RFC 4121, section 2). */
export const KeyUsage = {
  AS_REQ_TIMESTAMP: 1,
  TICKET: 2,
  AS_REP: 3,
  TGS_REQ_CHECKSUM: 6,
  TGS_REQ_AUTHENTICATOR: 7,
  TGS_REP: 8,
  AP_REQ_AUTHENTICATOR: 11,
  AP_REP: 12,
  ACCEPTOR_SEAL: 22,
  INITIATOR_SEAL: 24,
} as const;

/** Last byte of the constant from which the keys Kc, Ke and Ki are derived. */
const Purpose = { CHECKSUM: 0x99, ENCRYPTION: 0xaa, INTEGRITY: 0x55 } as const;

/** Returns the ciphertext of a random block and `plain`, followed by the HMAC. */
export function encrypt(
  key: EncryptionKey,
  usage: number,
  plain: Buffer,
  random: RandomBytes,
): Buffer {
  const confounder = random(BLOCK_BYTES);
  assert(confounder.length === BLOCK_BYTES, 'the confounder is one block');
  const confounded = Buffer.concat([confounder, plain]);
  const cipher = encryptCts(deriveKey(key, usage, Purpose.ENCRYPTION), confounded);
  return Buffer.concat([cipher, integrityOf(key, usage, { confounded, cipher })]);
}

/** Reverses {@link encrypt}. Returns null if key or usage is another, or the bytes were altered. */
export function decrypt(key: EncryptionKey, usage: number, bytes: Buffer): Buffer | null {
  const cipherBytes = bytes.length - typeOfKey(key).checksumBytes;
  if (cipherBytes < BLOCK_BYTES) return null;
  const cipher = bytes.subarray(0, cipherBytes);
  const confounded = decryptCts(deriveKey(key, usage, Purpose.ENCRYPTION), cipher);
  const expected = integrityOf(key, usage, { confounded, cipher });
  if (!timingSafeEqual(expected, bytes.subarray(cipherBytes))) return null;
  return confounded.subarray(BLOCK_BYTES);
}

/** Returns the keyed checksum of `data`, of the type `typeOfKey(key).checksumType`. */
export function checksum(key: EncryptionKey, usage: number, data: Buffer): Buffer {
  return hmac(typeOfKey(key), deriveKey(key, usage, Purpose.CHECKSUM), [data]);
}

/** Returns a random key of a supported type, for use as a subkey. */
export function randomKey(type: number, random: RandomBytes): EncryptionKey {
  return { type, bytes: random(supportedType(type).keyBytes) };
}

/** Returns the parameters of the key's type. */
export function typeOfKey(key: EncryptionKey): EncryptionType {
  const type = supportedType(key.type);
  if (key.bytes.length !== type.keyBytes) {
    throw new KerberosError(`a key of ${type.name} has ${key.bytes.length} bytes`);
  }
  return type;
}

function supportedType(id: number): EncryptionType {
  const type = findEncryptionType(id);
  if (type === undefined) throw new KerberosError(`${encryptionTypeName(id)} is not supported`);
  return type;
}

/** RFC 3962 authenticates the plaintext, RFC 8009 the IV and the ciphertext. */
function integrityOf(
  key: EncryptionKey,
  usage: number,
  { confounded, cipher }: { readonly confounded: Buffer; readonly cipher: Buffer },
): Buffer {
  const type = typeOfKey(key);
  const parts = type.hash === 'sha1' ? [confounded] : [Buffer.alloc(BLOCK_BYTES), cipher];
  return hmac(type, deriveKey(key, usage, Purpose.INTEGRITY), parts);
}

function hmac(type: EncryptionType, key: Buffer, parts: readonly Buffer[]): Buffer {
  const mac = createHmac(type.hash, key);
  for (const part of parts) mac.update(part);
  return mac.digest().subarray(0, type.checksumBytes);
}

function deriveKey(key: EncryptionKey, usage: number, purpose: number): Buffer {
  const type = typeOfKey(key);
  const constant = Buffer.of(0, 0, 0, 0, purpose);
  constant.writeUInt32BE(usage);
  if (type.hash === 'sha1') {
    // RFC 3961, section 5.1: the folded constant, encrypted again for each further block.
    const first = encryptCts(key.bytes, nFold(constant, BLOCK_BYTES));
    if (type.keyBytes === BLOCK_BYTES) return first;
    return Buffer.concat([first, encryptCts(key.bytes, first)]);
  }
  // RFC 8009, section 3: HMAC(key, 00000001 | constant | 00 | length in bits).
  const length = purpose === Purpose.ENCRYPTION ? type.keyBytes : type.checksumBytes;
  const input = Buffer.concat([Buffer.of(0, 0, 0, 1), constant, Buffer.alloc(5)]);
  input.writeUInt32BE(length * 8, input.length - 4);
  return createHmac(type.hash, key.bytes).update(input).digest().subarray(0, length);
}
