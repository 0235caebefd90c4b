/**
 * The algorithms of PKCS12 that Node.js lacks, from node-forge. Its own PKCS12 parser fails on
 * passwords outside ASCII and on RC2 with 128 bits.
 *
 * The bundle loads this file at its first call; see `DEFERRED` in `scripts/write-bundle.ts`.
 */
import { hash } from 'node:crypto';
import forge from 'node-forge/lib/forge.js';
import 'node-forge/lib/pbe.js';

/** What a derived key is for; part of its computation. */
const PURPOSES = { encryption: 1, iv: 2, mac: 3 } as const;

export type Pkcs12KeyOptions = {
  readonly digest: string;
  readonly purpose: keyof typeof PURPOSES;
  readonly salt: Buffer;
  readonly iterations: number;
  /** Length of the key in bytes; by default that of the digest. */
  readonly length?: number;
};

/**
 * Derives a key from a password, as appendix B of RFC 7292 describes.
 *
 * @param password '\0' stands for no bytes at all, which some programs use for an empty password
 */
export function derivePkcs12Key(password: string, options: Pkcs12KeyOptions): Buffer {
  const { digest, purpose, salt, iterations } = options;
  let input = '';
  // The library's own digests take several times as long, and lack SHA-224.
  const hasher = {
    digestLength: hash(digest, '', 'buffer').length,
    blockLength: /^sha(384|512)/.test(digest) ? 128 : 64,
    start: () => (input = ''),
    update: (bytes: string) => (input += bytes),
    digest: () => forge.util.createBuffer(hash(digest, Buffer.from(input, 'binary'), 'binary')),
  };
  const key = forge.pbe.generatePkcs12Key(
    password === '\0' ? null : password,
    toForge(salt),
    PURPOSES[purpose],
    iterations,
    options.length ?? hasher.digestLength,
    hasher,
  );
  return Buffer.from(key.getBytes(), 'binary');
}

/** Decrypts whole blocks with RC2 in CBC mode, using all bits of the key. The padding remains. */
export function decryptRc2(key: Buffer, iv: Buffer, data: Buffer): Buffer {
  const cipher = forge.rc2.createDecryptionCipher(key.toString('binary'), 8 * key.length);
  cipher.start(iv.toString('binary'));
  cipher.update(toForge(data));
  return Buffer.from(cipher.output.getBytes(), 'binary');
}

function toForge(bytes: Buffer) {
  return forge.util.createBuffer(bytes.toString('binary'));
}
