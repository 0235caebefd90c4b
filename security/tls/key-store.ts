import { type KeyObject, X509Certificate } from 'node:crypto';
import { asBuffer } from '../../lib/as-buffer.ts';
import { DerError, DerReader, Tag } from '../der.ts';
import { chainOf, inCircles } from './certificate-chain.ts';
import { JKS_MAGIC, readJks } from './jks.ts';
import { damaged, KeyStoreError, unsupported } from './key-store-error.ts';
import { readPem, toPem } from './pem.ts';
import { readPkcs12 } from './pkcs12.ts';
import type { StoreContent } from './store-content.ts';
import type { OwnKey } from './tls-settings.ts';

/**
 * Reads the private keys of a key store, each with its certificate and those of its issuers. As in
 * Java, a key that has another password is skipped if there is one that has not.
 *
 * The format follows from the content. Since Java 9, many files with the name of a JKS file are in
 * PKCS12, and Java accepts them, too.
 *
 * @param password of the file and of the private keys; '' if there is none
 * @returns at least one; a key with several certificates occurs once for each
 * @throws {KeyStoreError} without the name of the file
 */
export function readKeyStore(bytes: Uint8Array, password: string): OwnKey[] {
  return reading(() => {
    const content = readContent(asBuffer(bytes), password);
    if (content.keys.length === 0) throw incomplete('it contains no private key');
    const keys = decryptKeys(content);
    const certificates = content.certificates.map(toCertificate);
    const found = certificates.flatMap((own, at) => {
      const key = keys.find((each) => own.checkPrivateKey(each));
      const isRepeated = certificates.findIndex(({ raw }) => raw.equals(own.raw)) < at;
      if (key === undefined || isRepeated) return [];
      const chain = chainOf(own, certificates).map(({ raw }) => toPem(raw));
      return { key: key.export({ type: 'pkcs8', format: 'pem' }).toString(), cert: chain.join('') };
    });
    if (found.length === 0) throw incomplete('it contains no certificate for its private key');
    return found;
  });
}

function decryptKeys({ keys }: StoreContent): KeyObject[] {
  const errors: unknown[] = [];
  const decrypted = keys.flatMap((readKey) => {
    try {
      return [readKey()];
    } catch (error) {
      errors.push(error);
      return [];
    }
  });
  if (decrypted.length === 0) throw errors[0];
  return decrypted;
}

/**
 * Reads the certificates of a trust store, in any of the formats of `readKeyStore`.
 *
 * @param password null if it is not known, which is sufficient for JKS
 * @returns the certificates in PEM, at least one
 * @throws {KeyStoreError} without the name of the file
 */
export function readTrustStore(bytes: Uint8Array, password: string | null): string[] {
  return reading(() => {
    const { trusted } = readContent(asBuffer(bytes), password);
    if (trusted.length > 0) {
      return withoutCircles(trusted.map(toCertificate)).map(({ raw }) => toPem(raw));
    }
    throw new KeyStoreError(
      'INCOMPLETE',
      'it contains no trusted certificate',
      'add the certificate of an authority with keytool -importcert',
    );
  });
}

/**
 * Node.js follows the issuers of a peer through the trust store, and never ends if authorities
 * there have signed each other. Such a certificate adds no trust beside the self-signed one.
 */
function withoutCircles(certificates: readonly X509Certificate[]): readonly X509Certificate[] {
  const circular = inCircles(certificates);
  const roots = certificates.filter((each) => each.checkIssued(each));
  const rest = certificates.filter(
    (each) =>
      !circular.includes(each) ||
      !roots.some((root) => root.subject === each.subject && root.publicKey.equals(each.publicKey)),
  );
  const [left] = inCircles(rest);
  if (left === undefined) return rest;
  const reason = `authorities in it have signed each other (${left.subject.replaceAll('\n', ',')})`;
  throw new KeyStoreError('UNUSABLE', reason, 'add the self-signed certificate of one of them');
}

function readContent(bytes: Buffer, password: string | null): StoreContent {
  if (bytes.length === 0) throw damaged('it is empty');
  if (bytes.length > 4) {
    const magic = bytes.readUInt32BE();
    if (magic === JKS_MAGIC) return readJks(bytes, password);
    if (magic === JCEKS_MAGIC) throw unsupported('the format JCEKS');
  }
  // Text can begin with the same byte, but not with the length that follows it.
  if (bytes[0] === Tag.SEQUENCE && bytes[1]! >= 0x80) {
    return readDer(bytes, password ?? '');
  }
  const content = readPem(bytes, password ?? '');
  if (content.keys.length > 0 || content.certificates.length > 0) return content;
  if (bytes.includes('-----BEGIN PKCS7-----')) throw inPkcs7('PEM');
  if (bytes.includes('CERTIFICATE REQUEST-----')) {
    throw new KeyStoreError(
      'INCOMPLETE',
      'it is a request for a certificate',
      'use the certificate that the authority has issued for it',
    );
  }
  if (bytes.includes('-----BEGIN X509 CRL-----')) {
    throw new KeyStoreError('INCOMPLETE', 'it is a revocation list', 'name it in crl.location');
  }
  throw new KeyStoreError(
    'UNSUPPORTED',
    'it is not in the format JKS, PKCS12 or PEM',
    'check the path in the configuration',
  );
}

const JCEKS_MAGIC = 0xcececece;

/** Tells PKCS12 from the other files in DER that are taken for a store, by their first fields. */
function readDer(bytes: Buffer, password: string): StoreContent {
  const fields = new DerReader(bytes).enter(Tag.SEQUENCE);
  const { tag, content } = fields.next();
  if (tag === Tag.OID) throw inPkcs7('DER');
  const others = tag === Tag.SEQUENCE ? fields.rest().map((it) => it.tag) : [];
  if (others[1] === Tag.BIT_STRING) {
    const remedy = 'convert it to PEM with openssl x509 -inform DER -in FILE -out FILE.pem';
    throw new KeyStoreError(
      'UNSUPPORTED',
      'it is a single certificate, request or revocation list in DER',
      remedy,
    );
  }
  // Private keys are encrypted, or have version 0 or 1. PKCS12 has version 3.
  if (others[0] === Tag.OCTET_STRING || (tag === Tag.INTEGER && content[0]! < 2)) {
    const remedy =
      'convert it to PEM with openssl pkey -inform DER -in FILE, and append its certificate';
    throw new KeyStoreError('UNSUPPORTED', 'it is a private key in DER', remedy);
  }
  if (tag === Tag.SEQUENCE) throw unsupported('the format BCFKS');
  return readPkcs12(bytes, password);
}

function inPkcs7(form: 'PEM' | 'DER'): KeyStoreError {
  const remedy = `convert it with openssl pkcs7 -print_certs -inform ${form} -in FILE -out FILE.pem`;
  return new KeyStoreError('UNSUPPORTED', 'it is a bundle of certificates in PKCS7', remedy);
}

function incomplete(reason: string): KeyStoreError {
  return new KeyStoreError('INCOMPLETE', reason, 'add the private key and its certificate');
}

function toCertificate(der: Buffer): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    throw damaged('a certificate is invalid');
  }
}

/** Converts errors of the DER reader, which mean that the file is damaged. */
function reading<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof DerError) throw damaged(error.message);
    throw error;
  }
}
