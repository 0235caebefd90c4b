import type { AuthenticationProvider } from './authentication-provider.ts';

/** User that every ACL entry of this scheme means. */
const SUPER = 'super';

/**
 * The scheme `sasl`: a client has the name of its user as an identity. Clients authenticate by an
 * exchange of tokens (`SaslExchanges`), not by an auth packet.
 */
export class SaslProvider implements AuthenticationProvider {
  readonly scheme = 'sasl';
  readonly authenticates = true;
  readonly #anyUserId: string | null;

  /** @param anyUserId id in ACLs that stands for every user; null if there is none */
  constructor(anyUserId: string | null) {
    this.#anyUserId = anyUserId;
  }

  authenticate(): undefined {
    return undefined;
  }

  /** Accepts names as of Kerberos: without `@`, or `service@realm`, or `service/host@realm`. */
  isValid(id: string): boolean {
    return !id.includes('@') || /^[^/@]*(\/[^/@]*)?@[^/@]*$/.test(id);
  }

  matches(id: string, expression: string): boolean {
    return id === SUPER || id === expression || expression === this.#anyUserId;
  }

  keysMatching(id: string): readonly string[] | 'all' {
    if (id === SUPER) return 'all';
    return this.#anyUserId === null ? [id] : [id, this.#anyUserId];
  }

  userName(id: string): string {
    return id;
  }
}
