import type { ACL, Id } from '../../../protocol/generated/data.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';

/** The permissions of the entries of one scheme. */
type SchemeEntries = {
  readonly provider: AuthenticationProvider;
  readonly byKey: Map<string, number>;
  /** Permissions of all entries together. */
  all: number;
};

/** A long ACL as tables, so that the time of a check does not depend on its length. */
export class AclIndex {
  readonly #byScheme = new Map<string | null, SchemeEntries>();
  #ofWorld = 0;

  constructor(acl: readonly ACL[], providers: ReadonlyMap<string, AuthenticationProvider>) {
    for (const provider of providers.values()) {
      this.#byScheme.set(provider.scheme, { provider, byKey: new Map(), all: 0 });
    }
    for (const { perms, id } of acl) {
      if (isWorld(id)) this.#ofWorld |= perms;
      const entries = this.#byScheme.get(id.scheme);
      if (entries === undefined) continue;
      const { provider, byKey } = entries;
      const key = provider.keyOf === undefined ? (id.id ?? '') : provider.keyOf(id.id ?? '');
      if (key !== undefined) byKey.set(key, (byKey.get(key) ?? 0) | perms);
      entries.all |= perms;
    }
  }

  /** Returns the bits of all permissions that the ACL gives to one of `ids`. */
  grantedTo(ids: readonly Id[]): number {
    let granted = this.#ofWorld;
    for (const { scheme, id } of ids) {
      const entries = this.#byScheme.get(scheme);
      if (entries === undefined || entries.all === 0) continue;
      const keys = entries.provider.keysMatching(id ?? '');
      if (keys === 'all') granted |= entries.all;
      else for (const key of keys) granted |= entries.byKey.get(key) ?? 0;
    }
    return granted;
  }
}

/** Returns whether an entry with this id applies to every client. */
export function isWorld(id: Id): boolean {
  return id.scheme === 'world' && id.id === 'anyone';
}
