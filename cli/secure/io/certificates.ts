// The library needs this before it is loaded.
import 'reflect-metadata';
import { createPrivateKey, KeyObject, randomBytes, webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';
import { CommandError } from '../../command/exit.ts';
import type { Issued, KeyAndCertificate } from '../authority.ts';
import { isAddress } from '../member-operand.ts';

/** Every Java, Python and OpenSSL in use supports it, and a key takes a millisecond to make. */
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const DAY_MS = 86_400_000;
const ISSUER_DAYS = 7305;
/** Time by which the clock of a server may be behind. */
const BACKDATED_MS = DAY_MS;

type CertificateRequest = {
  readonly subject: string;
  /** Names and addresses of a server; none for a client. */
  readonly hosts: readonly string[];
  readonly days: number;
};

/** Makes the key and the certificate of an authority that signs no other authorities. */
export async function makeIssuer(subject: string, nowMs: number): Promise<KeyAndCertificate> {
  const keys = await newKeys();
  const usages = x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign;
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: subject,
    serialNumber: newSerial(),
    notBefore: new Date(nowMs - BACKDATED_MS),
    notAfter: new Date(nowMs + ISSUER_DAYS * DAY_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(usages, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { key: keyText(keys), certificate: `${certificate.toString('pem')}\n` };
}

/**
 * Makes a key with a certificate, which ends with that of the issuer at the latest.
 *
 * @returns `text` has both in PEM
 * @throws CommandError if the issuer has expired
 */
export async function issue(
  issuer: KeyAndCertificate,
  { subject, hosts, days }: CertificateRequest,
  nowMs: number,
): Promise<{ readonly text: string } & Pick<Issued, 'serial' | 'expiresMs'>> {
  const signer = await signerOf(issuer);
  const expiresMs = Math.min(nowMs + days * DAY_MS, signer.endMs);
  if (expiresMs <= nowMs) {
    throw new CommandError('cannot make a certificate: the CA has expired; use a new --dir');
  }
  const keys = await newKeys();
  const serial = newSerial();
  const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
  const isServer = hosts.length > 0;
  const names = hosts.map((value) => ({ type: isAddress(value) ? 'ip' : 'dns', value }) as const);
  const certificate = await x509.X509CertificateGenerator.create({
    ...signer.fields,
    subject,
    serialNumber: serial,
    notBefore: new Date(nowMs - BACKDATED_MS),
    notAfter: new Date(expiresMs),
    publicKey: keys.publicKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(isServer ? [serverAuth, clientAuth] : [clientAuth]),
      ...(isServer ? [new x509.SubjectAlternativeNameExtension(names)] : []),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      signer.keyId,
    ],
  });
  return { text: `${keyText(keys)}${certificate.toString('pem')}\n`, serial, expiresMs };
}

/**
 * Returns a revocation list in PEM. It is valid as long as the issuer, because servers reject all
 * certificates once their list has expired.
 */
export async function revocationList(
  issuer: KeyAndCertificate,
  revoked: readonly Issued[],
): Promise<string> {
  const signer = await signerOf(issuer);
  const changes = revoked.map(({ revokedMs }) => revokedMs! - BACKDATED_MS);
  const list = await x509.X509CrlGenerator.create({
    ...signer.fields,
    thisUpdate: new Date(Math.max(signer.startMs, ...changes)),
    nextUpdate: new Date(signer.endMs),
    extensions: [signer.keyId],
    entries: revoked.map(({ serial, revokedMs }) => ({
      serialNumber: serial,
      revocationDate: new Date(revokedMs! - BACKDATED_MS),
    })),
  });
  return `${x509.PemConverter.encode(list.rawData, 'X509 CRL')}\n`;
}

async function signerOf({ key, certificate }: KeyAndCertificate) {
  const { subjectName, publicKey, notBefore, notAfter } = new x509.X509Certificate(certificate);
  const der = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  const signingKey = await webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, false, ['sign']);
  return {
    fields: { issuer: subjectName, signingKey, signingAlgorithm: ALGORITHM },
    keyId: await x509.AuthorityKeyIdentifierExtension.create(publicKey),
    startMs: notBefore.getTime(),
    endMs: notAfter.getTime(),
  };
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}

function keyText({ privateKey }: webcrypto.CryptoKeyPair): string {
  return String(KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }));
}

/** Returns 16 bytes in hexadecimal. The first makes the number positive, without leading zeros. */
function newSerial(): string {
  return `4f${randomBytes(15).toString('hex')}`;
}
