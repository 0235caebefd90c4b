import assert from 'node:assert/strict';
import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from 'node:crypto';
import { type EncryptionType, encryptionTypeName, findEncryptionType } from './encryption-types.ts';
import { KerberosError } from './kerberos-error.ts';

/**
 * A long-term key, session key or subkey. All functions of this file throw a KerberosError for a
 * key of an unsupported type or a wrong length.
 */
export type EncryptionKey = { readonly type: number; readonly bytes: Buffer };

/** Returns `count` unpredictable bytes, as `randomBytes` of `node:crypto`. */
export type RandomBytes = (count: number) => Buffer;

const BLOCK_BYTES = 16;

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

/**
 * Encrypts with AES in CBC mode with ciphertext stealing and an IV of zeros (RFC 3962, section 5).
 * The last two blocks are always swapped, and the result is as long as `plain`.
 *
 * @param key 16 or 32 bytes
 * @param plain at least one block
 */
export function encryptCts(key: Buffer, plain: Buffer): Buffer {
  const lastStart = startOfLastBlock(plain);
  const padded = Buffer.concat([plain], lastStart + BLOCK_BYTES);
  const blocks = createCipheriv(cbcOf(key), key, Buffer.alloc(BLOCK_BYTES))
    .setAutoPadding(false)
    .update(padded);
  if (lastStart === 0) return blocks;
  const previousStart = lastStart - BLOCK_BYTES;
  return Buffer.concat(
    [
      blocks.subarray(0, previousStart),
      blocks.subarray(lastStart),
      blocks.subarray(previousStart, lastStart),
    ],
    plain.length,
  );
}

/** Reverses {@link encryptCts}. `cipher` has at least one block. */
export function decryptCts(key: Buffer, cipher: Buffer): Buffer {
  const lastStart = startOfLastBlock(cipher);
  if (lastStart === 0) return decryptCbc(key, cipher);
  const previousStart = lastStart - BLOCK_BYTES;
  const swapped = cipher.subarray(previousStart, lastStart);
  const shortened = cipher.subarray(lastStart);
  // The padding was zeros, so the last block of CBC decrypts to the bytes that were left out.
  const stolen = decryptCbc(key, swapped).subarray(shortened.length);
  const blocks = Buffer.concat([cipher.subarray(0, previousStart), shortened, stolen, swapped]);
  return decryptCbc(key, blocks).subarray(0, cipher.length);
}

function startOfLastBlock(bytes: Buffer): number {
  assert(bytes.length >= BLOCK_BYTES, 'ciphertext stealing has at least one block');
  return Math.floor((bytes.length - 1) / BLOCK_BYTES) * BLOCK_BYTES;
}

function decryptCbc(key: Buffer, blocks: Buffer): Buffer {
  return createDecipheriv(cbcOf(key), key, Buffer.alloc(BLOCK_BYTES))
    .setAutoPadding(false)
    .update(blocks);
}

function cbcOf(key: Buffer): string {
  return `aes-${key.length * 8}-cbc`;
}

/** Stretches or folds `input`, which is not empty, to `length` bytes (RFC 3961, section 5.1). */
export function nFold(input: Buffer, length: number): Buffer {
  const sums = new Array<number>(length).fill(0);
  const bitCount = input.length * 8;
  // Copies of the input, each rotated 13 bits further to the right, until one ends with a block.
  let offset = 0;
  do {
    const rotation = (13 * (offset / input.length)) % bitCount;
    for (let index = 0; index < input.length; index++, offset++) {
      const firstBit = (index * 8 + bitCount - rotation) % bitCount;
      const pair = (input[firstBit >> 3]! << 8) | input[((firstBit >> 3) + 1) % input.length]!;
      sums[offset % length]! += (pair >> (8 - (firstBit & 7))) & 0xff;
    }
  } while (offset % length !== 0);
  // Addition in ones' complement: the carry of the first byte goes to the last.
  let carry = 0;
  do {
    for (let index = length - 1; index >= 0; index--) {
      const sum = sums[index]! + carry;
      sums[index] = sum & 0xff;
      carry = sum >> 8;
    }
  } while (carry !== 0);
  return Buffer.from(sums);
}
