import type { Id } from '../../../protocol/generated/data.ts';
import { isDistinguishedName, subjectOf } from '../../../security/tls/distinguished-name.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';

/**
 * The scheme `x509`: a client has the subject of its certificate as an identity, in the format of
 * RFC 2253. TLS has verified the certificate.
 */
export class X509Provider implements AuthenticationProvider {
  readonly scheme = 'x509';
  readonly authenticates = true;
  readonly #superSubject: string | null;

  /** @param superSubject subject of the identity that passes every ACL; null if there is none */
  constructor(superSubject: string | null) {
    this.#superSubject = superSubject;
  }

  authenticate(
    _data: Uint8Array | null,
    _remoteAddress: string,
    certificate: Uint8Array | null = null,
  ): readonly Id[] | undefined {
    if (certificate === null) return undefined;
    const id = { scheme: this.scheme, id: subjectOf(certificate) };
    return this.isSuperUser(id.id) ? [{ scheme: 'super', id: id.id }, id] : [id];
  }

  isSuperUser(id: string): boolean {
    return id === this.#superSubject;
  }

  isValid(id: string): boolean {
    return isDistinguishedName(id);
  }

  matches(id: string, expression: string): boolean {
    return id === expression || id === this.#superSubject;
  }

  keysMatching(id: string): readonly string[] | 'all' {
    return id === this.#superSubject ? 'all' : [id];
  }

  userName(id: string): string {
    return id;
  }
}
