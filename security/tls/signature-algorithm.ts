import { constants, type KeyObject, verify } from 'node:crypto';
import { unlessThrown } from '../../lib/error-code.ts';
import { type DerElement, DerReader, Tag, toOid } from '../der.ts';

/** How a certificate or a revocation list is signed. */
export type SignatureAlgorithm = {
  readonly oid: string;
  /** Name in Node.js; null if the algorithm has no separate digest, or is unknown. */
  readonly digest: string | null;
};

const RSA_PSS = '1.2.840.113549.1.1.10';
const EDWARDS: readonly string[] = ['1.3.101.112', '1.3.101.113'];

/** Digests by the identifiers of signatures (RSA, ECDSA, DSA), and by their own. */
const DIGESTS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    md2: '1.2.840.113549.1.1.2',
    md4: '1.2.840.113549.1.1.3',
    md5: '1.2.840.113549.1.1.4',
    sha1: '1.2.840.113549.1.1.5 1.3.14.3.2.29 1.2.840.10045.4.1 1.2.840.10040.4.3 1.3.14.3.2.26',
    sha224:
      '1.2.840.113549.1.1.14 1.2.840.10045.4.3.1 2.16.840.1.101.3.4.3.1 2.16.840.1.101.3.4.2.4',
    sha256:
      '1.2.840.113549.1.1.11 1.2.840.10045.4.3.2 2.16.840.1.101.3.4.3.2 2.16.840.1.101.3.4.2.1',
    sha384: '1.2.840.113549.1.1.12 1.2.840.10045.4.3.3 2.16.840.1.101.3.4.2.2',
    sha512: '1.2.840.113549.1.1.13 1.2.840.10045.4.3.4 2.16.840.1.101.3.4.2.3',
  }).flatMap(([digest, oids]) => oids.split(' ').map((oid) => [oid, digest] as const)),
);

/** Reads an AlgorithmIdentifier. */
export function readSignatureAlgorithm({ content }: DerElement): SignatureAlgorithm {
  const reader = new DerReader(content);
  const oid = toOid(reader.next());
  if (oid !== RSA_PSS) return { oid, digest: DIGESTS.get(oid) ?? null };
  const hash = reader.enter(Tag.SEQUENCE).nextIf(Tag.CONTEXT_0);
  // RFC 4055, section 3.1: the default.
  if (hash === null) return { oid, digest: 'sha1' };
  const hashOid = toOid(new DerReader(hash.content).enter(Tag.SEQUENCE).next());
  return { oid, digest: DIGESTS.get(hashOid) ?? null };
}

/**
 * Returns why a signature is too weak, with the remedy; null if it is not. Completes a sentence
 * that begins with the signed object.
 */
export function whyWeakSignature(
  { digest }: SignatureAlgorithm,
  { allowSha1 }: { readonly allowSha1?: boolean | undefined },
): Weakness | null {
  const remedy = 'sign it again with SHA-256';
  if (digest?.startsWith('md')) return { reason: `is signed with ${digest.toUpperCase()}`, remedy };
  if (digest !== 'sha1' || allowSha1 === true) return null;
  return {
    reason: 'is signed with SHA-1',
    remedy: `${remedy}, or set ssl.allowSha1=true (between servers: ssl.quorum.allowSha1)`,
  };
}

/** Why a signature or a key is too weak, and what to do. */
export type Weakness = { readonly reason: string; readonly remedy: string };

/** Returns whether the holder of `key` has signed `data`. False if the algorithm is unknown. */
export function isSignedBy(
  key: KeyObject,
  { oid, digest }: SignatureAlgorithm,
  { data, signature }: { readonly data: Buffer; readonly signature: Buffer },
): boolean {
  if (digest === null && !EDWARDS.includes(oid)) return false;
  const padding = oid === RSA_PSS ? { padding: constants.RSA_PKCS1_PSS_PADDING } : {};
  // `verify` throws if the algorithm does not fit the key.
  return unlessThrown(() => verify(digest, data, { key, ...padding }, signature), false);
}
