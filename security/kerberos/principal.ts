import { escapeUnprintable, shortened } from '../../lib/client-text.ts';
import { KerberosError } from './kerberos-error.ts';

/** `name[/host]@REALM`. Comparisons ignore the name type. */
export type Principal = { readonly components: readonly string[]; readonly realm: string };

const MAX_SHOWN_CHARS = 200;

/**
 * Parses `name[/host][@REALM]`. A backslash escapes the next character.
 *
 * @param defaultRealm realm of a text without one; null if none is known
 * @throws KerberosError if a part is empty or the realm is unknown
 */
export function parsePrincipal(text: string, defaultRealm: string | null): Principal {
  const parts = [''];
  let hasRealm = false;
  for (const [token] of text.matchAll(/\\.|./gsu)) {
    if (token === '@' && hasRealm) throw invalid(text, 'has a second @');
    if (token === '@' || (token === '/' && !hasRealm)) {
      hasRealm = token === '@';
      parts.push('');
    } else {
      parts[parts.length - 1] += token.replace(/^\\(?=.)/s, '');
    }
  }
  if (parts.includes('')) throw invalid(text, 'has an empty part');
  const realm = hasRealm ? parts.pop()! : defaultRealm;
  if (realm === null) throw invalid(text, 'has no realm, and no default realm is known');
  return { components: parts, realm };
}

/** Returns the text that {@link parsePrincipal} reads. No two principals share a text. */
export function formatPrincipal({ components, realm }: Principal): string {
  const name = components.map((part) => part.replace(/[\\/@]/g, '\\$&')).join('/');
  return `${name}@${realm.replace(/[\\@]/g, '\\$&')}`;
}

/** Returns a principal for a message: limited in length, and without control characters. */
export function showPrincipal(principal: Principal): string {
  return escapeUnprintable(shortened(formatPrincipal(principal), MAX_SHOWN_CHARS));
}

/** Returns whether realm and all components are equal. */
export function isSamePrincipal(a: Principal, b: Principal): boolean {
  return (
    a.realm === b.realm &&
    a.components.length === b.components.length &&
    a.components.every((part, index) => part === b.components[index])
  );
}

/**
 * Compares as `PrincipalName.match` of the JDK, to find credentials. It must not decide who a
 * client is: only Active Directory ignores case.
 */
export function isSameIgnoringCase(a: Principal, b: Principal): boolean {
  return formatPrincipal(a).toLowerCase() === formatPrincipal(b).toLowerCase();
}

function invalid(text: string, why: string): KerberosError {
  return new KerberosError(`the principal ${JSON.stringify(text)} ${why}`);
}
