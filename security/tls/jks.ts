import { hash, timingSafeEqual } from 'node:crypto';
import { ByteCursor } from '../../lib/byte-cursor.ts';
import { DerReader, Tag } from '../der.ts';
import { damaged, KeyStoreError, unsupported, wrongPassword } from './key-store-error.ts';
import { readAlgorithm } from './password-cipher.ts';
import { type StoreContent, toPrivateKey } from './store-content.ts';

/**
 * Reads a key store in Java's own format. All numbers are big-endian, and strings are preceded by
 * their length in 16 bits.
 *
 * ```
 * file = 0xfeedfeed, version:int32, count:int32, entry*, SHA-1 of password, phrase and content
 * entry = 1, alias, date:int64, length:int32, private key, count:int32, certificate*
 *       | 2, alias, date:int64, certificate
 * certificate = (type if version = 2), length:int32, DER
 * ```
 */
export function readJks(bytes: Buffer, password: string | null): StoreContent {
  const content = readEntries(bytes.subarray(0, -DIGEST_BYTES), password ?? '');
  // As in Java, the checksum is not compared without a password.
  if (password === null) return content;
  const expected = bytes.subarray(-DIGEST_BYTES);
  const actual = sha1(encodePassword(password), INTEGRITY_PHRASE, bytes.subarray(0, -DIGEST_BYTES));
  if (!timingSafeEqual(expected, actual)) throw explainDigest(content);
  return content;
}

/** First four bytes of the file. */
export const JKS_MAGIC = 0xfeedfeed;

const DIGEST_BYTES = 20;
const INTEGRITY_PHRASE = Buffer.from('Mighty Aphrodite');
/** Algorithm that protects private keys. */
const KEY_PROTECTOR = '1.3.6.1.4.1.42.2.17.1.1';

const EntryTag = { PRIVATE_KEY: 1, TRUSTED_CERTIFICATE: 2 } as const;

function readEntries(bytes: Buffer, password: string): StoreContent {
  const input = new ByteCursor(bytes, () => damaged('it is incomplete'));
  input.uint32();
  const version = input.uint32();
  if (version !== 1 && version !== 2) throw unsupported(`version ${version} of the JKS format`);
  const readCertificate = (): Buffer => {
    if (version === 2) input.counted16();
    return input.counted32();
  };
  const trusted: Buffer[] = [];
  const encryptedKeys: Buffer[] = [];
  const certificates: Buffer[] = [];
  for (let left = input.uint32(); left > 0; left--) {
    const tag = input.uint32();
    input.counted16();
    input.take(8);
    if (tag === EntryTag.TRUSTED_CERTIFICATE) {
      trusted.push(readCertificate());
    } else if (tag === EntryTag.PRIVATE_KEY) {
      encryptedKeys.push(input.counted32());
      for (let more = input.uint32(); more > 0; more--) certificates.push(readCertificate());
    } else {
      throw damaged(`an entry has the unknown type ${tag}`);
    }
  }
  if (input.remaining > 0) throw damaged('it continues after the last entry');
  return {
    keys: encryptedKeys.map((key) => () => toPrivateKey(decryptKey(key, password))),
    certificates,
    trusted,
  };
}

/** Finds out whether the digest of the file differs because of the password. */
function explainDigest({ keys: [readKey] }: StoreContent): KeyStoreError {
  if (readKey === undefined) return wrongPassword('the password is wrong or the file is damaged');
  try {
    readKey();
  } catch (error) {
    if (error instanceof KeyStoreError && error.code === 'WRONG_PASSWORD') return wrongPassword();
  }
  return damaged('its content differs from its checksum');
}

/**
 * Decrypts a private key with Java's own algorithm.
 *
 * ```
 * data = salt:byte[20], (key XOR key stream), SHA-1 of password and key
 * key stream = SHA-1 of password and salt, then each time of password and the previous 20 bytes
 * ```
 */
function decryptKey(info: Buffer, password: string): Buffer {
  const reader = new DerReader(info).enter(Tag.SEQUENCE);
  const { oid } = readAlgorithm(reader.next(Tag.SEQUENCE));
  if (oid !== KEY_PROTECTOR) throw unsupported(`encryption ${oid}`);
  const data = reader.next(Tag.OCTET_STRING).content;
  if (data.length < 2 * DIGEST_BYTES) throw damaged('the private key is incomplete');
  const secret = encodePassword(password);
  const key = Buffer.from(data.subarray(DIGEST_BYTES, -DIGEST_BYTES));
  let stream = data.subarray(0, DIGEST_BYTES);
  for (let i = 0; i < key.length; i++) {
    if (i % DIGEST_BYTES === 0) stream = sha1(secret, stream);
    key[i] = key[i]! ^ stream[i % DIGEST_BYTES]!;
  }
  if (timingSafeEqual(sha1(secret, key), data.subarray(-DIGEST_BYTES))) return key;
  throw new KeyStoreError(
    'WRONG_PASSWORD',
    'the private key has a password of its own',
    'give the private key the password of the file with keytool -keypasswd',
  );
}

function sha1(...parts: readonly Buffer[]): Buffer {
  return hash('sha1', Buffer.concat(parts), 'buffer');
}

function encodePassword(password: string): Buffer {
  return Buffer.from(password, 'utf16le').swap16();
}
