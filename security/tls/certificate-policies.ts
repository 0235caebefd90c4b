import { DerReader, Tag, toOid } from '../der.ts';
import { type Certificate, Extension } from './certificate.ts';

const ANY_POLICY = '2.5.29.32.0';
/** Tag of requireExplicitPolicy in PolicyConstraints. */
const REQUIRE_EXPLICIT_POLICY = 0x80;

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
export function whyPolicyMissing(chain: readonly Certificate[]): string | null {
  const requiring = chain.find(requiresPolicy);
  if (requiring === undefined) return null;
  const [own = [], ...others] = chain.map(policiesOf);
  const isShared = own.some((policy) => others.every((policies) => policies.includes(policy)));
  const isMapped = chain.some(({ extensions }) => extensions.has(Extension.POLICY_MAPPINGS));
  if (isShared && !isMapped) return null;
  return `${requiring.name} requires a certificate policy, and the chain has none that all its certificates name without a mapping; issue them with one, or add that authority to the trust store`;
}

function requiresPolicy({ extensions }: Certificate): boolean {
  const value = extensions.get(Extension.POLICY_CONSTRAINTS)?.value;
  const fields = value === undefined ? [] : new DerReader(value).enter(Tag.SEQUENCE).rest();
  return fields.some(({ tag }) => tag === REQUIRE_EXPLICIT_POLICY);
}

function policiesOf({ extensions }: Certificate): readonly string[] {
  const value = extensions.get(Extension.POLICIES)?.value;
  const entries = value === undefined ? [] : new DerReader(value).enter(Tag.SEQUENCE).rest();
  const policies = entries.map(({ content }) => toOid(new DerReader(content).next()));
  return policies.filter((policy) => policy !== ANY_POLICY);
}
