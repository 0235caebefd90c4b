import { type Certificate, readCertificate } from './certificate.ts';
import { type CertificateUse, whyOtherUse, whyOutOfTime, whyWeakKey } from './certificate-rules.ts';
import { fromPem } from './pem.ts';
import { type Weakness, whyWeakSignature } from './signature-algorithm.ts';
import type { OwnKey, TlsContext } from './tls-settings.ts';

/**
 * Returns the best of the keys of a store for a use, as Java's PKIX key manager does: one that TLS
 * can use, that is meant for this side, and whose certificates are valid. Of equal ones, the
 * first; or its renewal, which has the same subject and is valid for longer.
 *
 * @param keys at least one
 * @throws DerError if a certificate is malformed
 */
export function chooseKey(
  keys: readonly OwnKey[],
  use: CertificateUse & Pick<TlsContext, 'ciphers' | 'minVersion'>,
): OwnKey {
  if (keys.length === 1) return keys[0]!;
  const ranked = keys.map((key) => {
    const chain = checkedChainOf(key);
    const own = chain[0]!;
    const faults = [
      whyKeyUnusable(key, use) !== null,
      use.side === 'server' && !fitsSuites(own, use),
      whyOtherUse(own, use) !== null,
      chain.some((each) => whyOutOfTime(each, use.nowMs) !== null),
    ];
    const penalty = faults.reduce((sum, isFault) => sum * 2 + Number(isFault), 0);
    return { key, penalty, own };
  });
  const first = ranked.sort((a, b) => a.penalty - b.penalty)[0]!;
  return ranked
    .filter(({ penalty, own }) => penalty === first.penalty && own.name === first.own.name)
    .sort((a, b) => b.own.notAfterMs - a.own.notAfterMs)[0]!.key;
}

/** Returns why OpenSSL would reject a key or its chain, with the remedy; null if it would not. */
export function whyKeyUnusable(
  key: OwnKey,
  use: Pick<CertificateUse, 'allowSha1'>,
): Weakness | null {
  for (const certificate of checkedChainOf(key)) {
    const weak = certificate.isSelfIssued ? null : whyWeakSignature(certificate.signature, use);
    if (weak !== null) return { ...weak, reason: `${certificate.name} ${weak.reason}` };
    const weakKey = whyWeakKey(certificate);
    if (weakKey !== null) return weakKey;
  }
  return null;
}

/** Returns the certificates of a key that peers check: all but that of a root authority. */
function checkedChainOf({ cert }: OwnKey): readonly Certificate[] {
  return fromPem(cert)
    .map(readCertificate)
    .filter(({ isSelfIssued }, at) => at === 0 || !isSelfIssued);
}

/** Each suite of TLS 1.2 needs a certain type of key. */
function fitsSuites(
  { key }: Certificate,
  { ciphers = '', minVersion }: Pick<TlsContext, 'ciphers' | 'minVersion'>,
): boolean {
  if (minVersion === 'TLSv1.3') return true;
  const isRsa = key.asymmetricKeyType?.startsWith('rsa') === true;
  const suites = ciphers.split(':').filter((suite) => !/^(TLS_|@)/.test(suite));
  return suites.some((suite) => suite.includes('ECDSA') !== isRsa);
}
