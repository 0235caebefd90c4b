import { isoUtcTime } from '../../lib/utc-time.ts';
import { DerReader, toOid } from '../der.ts';
import { type Certificate, Extension, KeyUsage, readBits, readSequence } from './certificate.ts';
import { type Weakness, whyWeakSignature } from './signature-algorithm.ts';

/** Why a certificate is not trusted. */
export type Distrust = {
  /** As the codes of OpenSSL in Node.js, such as CERT_HAS_EXPIRED. */
  readonly code: string;
  /** The cause and the remedy. */
  readonly text: string;
  /** Whether the cause is that no chain leads to the trust store. */
  readonly isForeign?: boolean;
};

/** What the holder of a certificate does with it. */
export type CertificateUse = {
  readonly side: 'client' | 'server';
  /** Whether the key decrypts a secret, as in suites without forward secrecy. Else it signs. */
  readonly decrypts?: boolean;
  readonly nowMs: number;
  readonly allowSha1?: boolean | undefined;
};

const ANY_POLICY = '2.5.29.32.0';
/** Tag of requireExplicitPolicy in PolicyConstraints. */
const REQUIRE_EXPLICIT_POLICY = 0x80;

const PURPOSES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const;
const ANY_PURPOSE = '2.5.29.37.0';
const NETSCAPE_TYPES = { client: 0x80, server: 0x40 } as const;
const KNOWN_CRITICAL: readonly string[] = Object.values(Extension).filter(
  (oid) => oid !== Extension.DISTRIBUTION_POINTS && oid !== Extension.ISSUING_DISTRIBUTION_POINT,
);
/** As in jdk.certpath.disabledAlgorithms. */
const MIN_MODULUS_BITS = 1024;
const MIN_CURVE_BITS = 224;

/**
 * Returns why Java would reject a path of certificates, or that one is signed with SHA-1; null if
 * there is no such fault. Constraints of names are not evaluated.
 *
 * The age of the trusted certificate is left to OpenSSL, which also finds a renewed one.
 *
 * @param path the certificate of a peer, then the signer of each; the last one is trusted
 */
export function whyPathInvalid(path: readonly Certificate[], use: CertificateUse): Distrust | null {
  for (const [at, certificate] of path.entries()) {
    const isTrusted = at === path.length - 1;
    const fault =
      whyKeyTooSmall(certificate) ??
      (isTrusted ? null : whyInvalid(certificate, use)) ??
      (at === 0 ? null : whyNoAuthority(certificate, path.slice(1, at), { isTrusted }));
    if (fault !== null) return fault;
  }
  if (path.length === 1) return null;
  const text = whyPolicyMissing(path.slice(0, -1));
  return text === null ? whyOtherUse(path[0]!, use) : { code: 'CERT_REJECTED', text };
}

/** Returns why a key is too short; null if it is not. */
export function whyWeakKey({ key, name, x509 }: Certificate): Weakness | null {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  // The names of curves contain their size, as in prime256v1.
  const curveBits =
    namedCurve && Number(/\d{3}/.exec(namedCurve)?.[0] ?? x509.toLegacyObject().bits);
  const bits = modulusLength ?? (curveBits || Number.POSITIVE_INFINITY);
  if (bits >= (modulusLength === undefined ? MIN_CURVE_BITS : MIN_MODULUS_BITS)) return null;
  const reason = `the key of ${name} has only ${bits} bits`;
  return { reason, remedy: 'create one with RSA 2048 or P-256' };
}

function whyKeyTooSmall(certificate: Certificate): Distrust | null {
  const weak = whyWeakKey(certificate);
  return weak && { code: 'KEY_TOO_SMALL', text: `${weak.reason}; ${weak.remedy}` };
}

/** Returns why a certificate is not valid at a time; null if it is. */
export function whyOutOfTime(certificate: Certificate, nowMs: number): Distrust | null {
  const { name, notBeforeMs, notAfterMs } = certificate;
  if (nowMs < notBeforeMs) {
    const text = `${name} is valid from ${isoUtcTime(notBeforeMs)}; compare the clocks`;
    return { code: 'CERT_NOT_YET_VALID', text };
  }
  if (nowMs <= notAfterMs) return null;
  const text = `${name} has expired at ${isoUtcTime(notAfterMs)}; renew it`;
  return { code: 'CERT_HAS_EXPIRED', text };
}

/** Returns why a certificate is not for a use; null if it is. */
export function whyOtherUse(
  { x509, name, keyUsage, extensions }: Certificate,
  { side, decrypts }: Pick<CertificateUse, 'side' | 'decrypts'>,
): Distrust | null {
  const lacks = (what: string): Distrust => ({
    code: 'INVALID_PURPOSE',
    text: `${name} lacks the ${what}; issue a certificate that has it`,
  });
  // Node.js returns the extended key usages by this name.
  const purposes: readonly string[] = extensions.has(Extension.EXTENDED_KEY_USAGE)
    ? (x509.keyUsage ?? [])
    : [ANY_PURPOSE];
  if (!purposes.includes(PURPOSES[side]) && !purposes.includes(ANY_PURPOSE)) {
    return lacks(`extended key usage ${side}Auth`);
  }
  const usage = decrypts === true ? 'keyEncipherment' : 'digitalSignature';
  if ((keyUsage & KeyUsage[usage]) === 0) return lacks(`key usage ${usage}`);
  const types = readBits(extensions, Extension.NETSCAPE_TYPE);
  return (types & NETSCAPE_TYPES[side]) === 0 ? lacks(`Netscape type ${side}`) : null;
}

function whyInvalid(certificate: Certificate, use: CertificateUse): Distrust | null {
  const { name, signature, extensions } = certificate;
  const weak = whyWeakSignature(signature, use);
  if (weak !== null)
    return { code: 'CA_MD_TOO_WEAK', text: `${name} ${weak.reason}; ${weak.remedy}` };
  for (const [oid, { isCritical }] of extensions) {
    if (!isCritical || KNOWN_CRITICAL.includes(oid)) continue;
    const text = `${name} has the unknown critical extension ${oid}; issue it without`;
    return { code: 'UNHANDLED_CRITICAL_EXTENSION', text };
  }
  return whyOutOfTime(certificate, use.nowMs);
}

/** @param below the authorities between this one and the peer */
function whyNoAuthority(
  { x509, name, isFirstVersion, maxPathLength }: Certificate,
  below: readonly Certificate[],
  { isTrusted }: { readonly isTrusted: boolean },
): Distrust | null {
  const remedy = 'let an authority sign the certificate';
  if (!x509.ca && !(isTrusted && isFirstVersion)) {
    const text = `the issuer ${name} lacks CA:TRUE or keyCertSign; ${remedy}`;
    return { code: 'INVALID_CA', text };
  }
  if (isTrusted || below.filter((it) => !it.isSelfIssued).length <= maxPathLength) return null;
  const text = `${name} permits ${maxPathLength} authorities below it; ${remedy} that is within this limit`;
  return { code: 'PATH_LENGTH_EXCEEDED', text };
}

/**
 * Returns why a chain lacks the certificate policy that one of its certificates requires, with the
 * remedy; null if it has one, or none is required. Node.js does not let OpenSSL check policies.
 *
 * This is stricter than RFC 5280, section 6.1: all certificates must name the same policy.
 * anyPolicy, mappings and the number of certificates to skip do not satisfy the requirement.
 *
 * @param chain the certificates of a path without the trusted one
 * @throws DerError if an extension is malformed
 */
function whyPolicyMissing(chain: readonly Certificate[]): string | null {
  const requiring = chain.find(requiresPolicy);
  if (requiring === undefined) return null;
  const [own = [], ...others] = chain.map(policiesOf);
  const isShared = own.some((policy) => others.every((policies) => policies.includes(policy)));
  const isMapped = chain.some(({ extensions }) => extensions.has(Extension.POLICY_MAPPINGS));
  if (isShared && !isMapped) return null;
  return `${requiring.name} requires a certificate policy, and the chain has none that all its certificates name without a mapping; issue them with one, or add that authority to the trust store`;
}

function requiresPolicy({ extensions }: Certificate): boolean {
  const fields = readSequence(extensions, Extension.POLICY_CONSTRAINTS);
  return fields.some(({ tag }) => tag === REQUIRE_EXPLICIT_POLICY);
}

function policiesOf({ extensions }: Certificate): readonly string[] {
  const entries = readSequence(extensions, Extension.POLICIES);
  const policies = entries.map(({ content }) => toOid(new DerReader(content).next()));
  return policies.filter((policy) => policy !== ANY_POLICY);
}
