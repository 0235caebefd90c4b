import { createDecipheriv, hash, pbkdf2Sync } from 'node:crypto';
import { type DerElement, DerError, DerReader, Tag, toCount, toOctets, toOid } from '../der.ts';
import { KeyStoreError, unsupported } from './key-store-error.ts';
import { decryptRc2, derivePkcs12Key } from './pkcs12-crypto.ts';

/**
 * Decrypts a structure that is encrypted with a password, in a PKCS12 file or a private key.
 *
 * @param algorithm AlgorithmIdentifier with the parameters
 * @returns the decrypted sequence; null if the password is wrong
 */
export function decryptSequence(
  algorithm: DerElement,
  data: Buffer,
  password: string,
): DerElement | null {
  const { oid, parameters } = readAlgorithm(algorithm);
  const { cipher, key, iv } =
    oid === PBES2 ? pbes2Key(parameters, password) : pbes1Key(oid, parameters, password);
  const blockBytes = iv.length;
  if (data.length === 0 || data.length % blockBytes !== 0) {
    throw new DerError('encrypted data has an impossible length');
  }
  const plain = cipher === 'rc2' ? decryptRc2(key, iv, data) : decrypt(cipher, key, iv, data);
  // The length at the beginning tells a wrong password from data that is damaged further on.
  try {
    const sequence = new DerReader(plain).next(Tag.SEQUENCE);
    const paddingBytes = plain.length - sequence.bytes.length;
    return paddingBytes >= 1 && paddingBytes <= blockBytes ? sequence : null;
  } catch (error) {
    if (error instanceof DerError) return null;
    throw error;
  }
}

/** Reads the parts of an AlgorithmIdentifier. */
export function readAlgorithm(algorithm: DerElement): {
  readonly oid: string;
  readonly parameters: DerReader;
} {
  const reader = new DerReader(algorithm.content);
  const oid = toOid(reader.next(Tag.OID));
  const parameters = reader.nextIf(Tag.SEQUENCE)?.content ?? Buffer.alloc(0);
  return { oid, parameters: new DerReader(parameters) };
}

/**
 * Reads how often a password is hashed.
 *
 * The limit is that of Java, so that a damaged number does not stop the program for hours.
 */
export function readIterations(reader: DerReader): number {
  const iterations = toCount(reader.next(Tag.INTEGER));
  if (iterations >= 1 && iterations <= MAX_ITERATIONS) return iterations;
  throw new KeyStoreError(
    'UNSUPPORTED',
    `its password is hashed ${iterations} times, but at most ${MAX_ITERATIONS} are supported`,
    'create the file again with fewer iterations',
  );
}

const MAX_ITERATIONS = 5_000_000;

const PBES2 = '1.2.840.113549.1.5.13';
const PBKDF2 = '1.2.840.113549.1.5.12';

/** Digests by the algorithm for HMAC. */
const HMAC_DIGESTS: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.2.7', 'sha1'],
  ['1.2.840.113549.2.8', 'sha224'],
  ['1.2.840.113549.2.9', 'sha256'],
  ['1.2.840.113549.2.10', 'sha384'],
  ['1.2.840.113549.2.11', 'sha512'],
]);

type Cipher = { readonly cipher: string; readonly keyBytes: number };

const PBES2_CIPHERS: ReadonlyMap<string, Cipher> = new Map([
  ['2.16.840.1.101.3.4.1.2', { cipher: 'aes-128-cbc', keyBytes: 16 }],
  ['2.16.840.1.101.3.4.1.22', { cipher: 'aes-192-cbc', keyBytes: 24 }],
  ['2.16.840.1.101.3.4.1.42', { cipher: 'aes-256-cbc', keyBytes: 32 }],
  ['1.2.840.113549.3.7', { cipher: 'des-ede3-cbc', keyBytes: 24 }],
]);

/** Algorithms of PKCS12, whose key and initialization vector are derived with SHA-1. */
const PKCS12_CIPHERS: ReadonlyMap<string, Cipher> = new Map([
  ['1.2.840.113549.1.12.1.3', { cipher: 'des-ede3-cbc', keyBytes: 24 }],
  ['1.2.840.113549.1.12.1.4', { cipher: 'des-ede3-cbc', keyBytes: 16 }],
  ['1.2.840.113549.1.12.1.5', { cipher: 'rc2', keyBytes: 16 }],
  ['1.2.840.113549.1.12.1.6', { cipher: 'rc2', keyBytes: 5 }],
]);

/** Algorithms of PKCS5 version 1 with DES, by their digest. Old private keys use them. */
const PKCS5_DIGESTS: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.1.5.3', 'md5'],
  ['1.2.840.113549.1.5.10', 'sha1'],
]);

type CipherKey = { readonly cipher: string; readonly key: Buffer; readonly iv: Buffer };

/** Derives a key as section 6.2 of RFC 8018 describes. */
function pbes2Key(parameters: DerReader, password: string): CipherKey {
  const derivation = readAlgorithm(parameters.next(Tag.SEQUENCE));
  if (derivation.oid !== PBKDF2) throw unsupported(`key derivation ${derivation.oid}`);
  const encryption = new DerReader(parameters.next(Tag.SEQUENCE).content);
  const encryptionOid = toOid(encryption.next());
  const known = PBES2_CIPHERS.get(encryptionOid);
  if (known === undefined) throw unsupported(`cipher ${encryptionOid}`);
  const iv = encryption.next(Tag.OCTET_STRING).content;
  if (iv.length !== (known.cipher === 'des-ede3-cbc' ? 8 : 16)) {
    throw new DerError('an initialization vector has an impossible length');
  }
  const salt = derivation.parameters.next(Tag.OCTET_STRING).content;
  const iterations = readIterations(derivation.parameters);
  derivation.parameters.nextIf(Tag.INTEGER); // The length of the key follows from the cipher.
  const hmac = derivation.parameters.nextIf(Tag.SEQUENCE);
  const hmacOid = hmac === null ? null : readAlgorithm(hmac).oid;
  const digest = hmacOid === null ? 'sha1' : HMAC_DIGESTS.get(hmacOid);
  if (digest === undefined) throw unsupported(`key derivation with ${hmacOid}`);
  const secret = password === '\0' ? '' : password;
  const key = pbkdf2Sync(secret, salt, iterations, known.keyBytes, digest);
  return { cipher: known.cipher, key, iv };
}

function pbes1Key(oid: string, parameters: DerReader, password: string): CipherKey {
  const salt = toOctets(parameters.next());
  const iterations = readIterations(parameters);
  const digest = PKCS5_DIGESTS.get(oid);
  if (digest !== undefined) return pkcs5Key(password, { digest, salt, iterations });
  const known = PKCS12_CIPHERS.get(oid);
  if (known === undefined) throw unsupported(`encryption ${oid}`);
  const derive = (purpose: 'encryption' | 'iv', length: number): Buffer =>
    derivePkcs12Key(password, { digest: 'sha1', purpose, salt, iterations, length });
  const key = derive('encryption', known.keyBytes);
  return { cipher: known.cipher, key, iv: derive('iv', 8) };
}

/** Derives a key as section 6.1 of RFC 8018 describes. */
function pkcs5Key(
  password: string,
  options: { readonly digest: string; readonly salt: Buffer; readonly iterations: number },
): CipherKey {
  let derived = Buffer.concat([Buffer.from(password), options.salt]);
  for (let i = 0; i < options.iterations; i++) derived = hash(options.digest, derived, 'buffer');
  return { cipher: 'des-cbc', key: derived.subarray(0, 8), iv: derived.subarray(8, 16) };
}

function decrypt(cipher: string, key: Buffer, iv: Buffer, data: Buffer): Buffer {
  // OpenSSL 3 provides DES only as triple DES. Its first key is repeated where one is missing.
  const isDes = cipher.startsWith('des');
  const fullKey = isDes ? Buffer.concat([key, key, key]).subarray(0, 24) : key;
  const decipher = createDecipheriv(isDes ? 'des-ede3-cbc' : cipher, fullKey, iv);
  decipher.setAutoPadding(false);
  return Buffer.concat([decipher.update(data), decipher.final()]);
}
