import { shortened } from '../../../lib/client-text.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL, Id } from '../../../protocol/generated/data.ts';
import { MalformedRequestError } from '../../../protocol/malformed-request-error.ts';
import { isOpenAcl, OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { AclIndex, isWorld } from './acl-index.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';
import { isStandIn } from './token-id.ts';

export type AccessControlOptions = {
  /** Every check passes. */
  readonly skipAcl: boolean;
};

/** Largest ACL that is searched entry by entry. */
const MAX_SCANNED_ENTRIES = 16;
/** Largest number of identities, and length of each, that are compared anew at each check. */
const MAX_SCANNED_IDS = 8;
const MAX_SCANNED_ID_LENGTH = 1024;
/** Size of an encoded ACL entry with empty strings. */
const MIN_ENTRY_BYTES = 12;
/** Length above which the name of a user is shortened for reports. */
const MAX_USER_LENGTH = 256;

/** Decides whether an ACL permits an access, by the registered authentication schemes. */
export class AccessControl {
  /** Whether every check passes, by the setting `skipACL`. */
  readonly skipsAcl: boolean;
  readonly #providers: ReadonlyMap<string, AuthenticationProvider>;
  readonly #indexes = new WeakMap<readonly ACL[], AclIndex>();
  readonly #namedEntries = new WeakMap<readonly ACL[], readonly ACL[]>();
  /**
   * Permissions by identities and ACL, if one of the lists is long; neither is ever modified. One
   * multi can check the same pair 50,000 times.
   */
  readonly #granted = new WeakMap<readonly Id[], WeakMap<readonly ACL[], number>>();

  constructor(options: AccessControlOptions, providers: Iterable<AuthenticationProvider>) {
    this.skipsAcl = options.skipAcl;
    this.#providers = new Map([...providers].map((provider) => [provider.scheme, provider]));
  }

  provider(scheme: string | null): AuthenticationProvider | undefined {
    return scheme === null ? undefined : this.#providers.get(scheme);
  }

  get schemes(): string[] {
    return [...this.#providers.keys()];
  }

  /** Returns the identities of a new connection: its address, and its verified certificate. */
  initialIds(remoteAddress: string, certificate: Uint8Array | null): readonly Id[] {
    const x509 = certificate === null ? undefined : this.provider('x509');
    const ids = x509?.authenticate(null, remoteAddress, certificate) ?? [];
    return [{ scheme: 'ip', id: remoteAddress }, ...ids];
  }

  /**
   * Returns the authenticated users as `scheme:user`, without the hashes of their passwords. The
   * address of a client is no user. Digest credentials without a colon are a password as a whole,
   * and would be their own user name, so that name is omitted.
   */
  usersOf(ids: readonly Id[]): string[] {
    return ids
      .filter((it) => it.scheme !== 'ip' && !isStandIn(it))
      .map(({ scheme, id }) => {
        const user = this.provider(scheme)?.userName(id ?? '') ?? (id ?? '').split(':', 1)[0];
        const isPassword =
          scheme === 'digest' &&
          this.provider(scheme)
            ?.authenticate(Buffer.from(user ?? ''), '')
            ?.at(-1)?.id === id;
        if (user === '' || isPassword) return `${scheme}`;
        return `${scheme}:${shortened(user ?? '', MAX_USER_LENGTH)}`;
      });
  }

  /**
   * Whether one of `ids` has one of the permissions in `permissions`. An entry counts if any of the
   * bits asked for is in it; an empty list lets everybody in; the scheme `super` passes always.
   */
  permits(acl: readonly ACL[], permissions: number, ids: readonly Id[]): boolean {
    // The open list is interned in the tree, so one comparison decides for most nodes.
    if (acl === OPEN_ACL_UNSAFE || this.skipsAcl || acl.length === 0) return true;
    const isShort = acl.length <= MAX_SCANNED_ENTRIES && areShort(ids);
    if (!isShort) return (this.#grantedTo(ids, acl) & permissions) !== 0;
    if (ids.some(isSuper)) return true;
    for (const entry of acl) {
      if ((entry.perms & permissions) !== 0 && this.#applies(entry, ids)) return true;
    }
    return false;
  }

  /** As {@link permits}, but neither `world:anyone` nor `skipACL` grants anything. */
  permitsByName(acl: readonly ACL[], permissions: number, ids: readonly Id[]): boolean {
    const named = this.#namedEntries.get(acl) ?? acl.filter(({ id }) => !isWorld(id));
    this.#namedEntries.set(acl, named);
    return (this.#grantedTo(ids, named) & permissions) !== 0;
  }

  #applies(entry: ACL, ids: readonly Id[]): boolean {
    if (isWorld(entry.id)) return true;
    const provider = this.provider(entry.id.scheme);
    if (provider === undefined) return false;
    for (const id of ids) {
      if (id.scheme !== entry.id.scheme) continue;
      if (provider.matches(id.id ?? '', entry.id.id ?? '')) return true;
    }
    return false;
  }

  /** Returns the bits of all permissions of `ids`, which are computed once for each ACL. */
  #grantedTo(ids: readonly Id[], acl: readonly ACL[]): number {
    const byAcl = this.#granted.get(ids) ?? new WeakMap<readonly ACL[], number>();
    const known = byAcl.get(acl);
    if (known !== undefined) return known;
    const granted = this.#computeGranted(ids, acl);
    this.#granted.set(ids, byAcl.set(acl, granted));
    return granted;
  }

  #computeGranted(ids: readonly Id[], acl: readonly ACL[]): number {
    if (ids.some(isSuper)) return ~0;
    if (acl.length <= MAX_SCANNED_ENTRIES) {
      return acl.reduce((all, entry) => (this.#applies(entry, ids) ? all | entry.perms : all), 0);
    }
    const index = this.#indexes.get(acl) ?? new AclIndex(acl, this.#providers);
    this.#indexes.set(acl, index);
    return index.grantedTo(ids);
  }

  /**
   * Returns the list to store for a client's request: without duplicates, with `auth` expanded to
   * the client's own identities, and with valid entries only (PrepRequestProcessor.fixupACL).
   *
   * @param maxBytes size of the longest transaction. A list that cannot fit is incomplete, but too
   *   long nevertheless, so that the write fails in the same way
   * @throws MalformedRequestError if an id is null that a scheme must examine
   */
  resolve(
    acl: readonly ACL[] | null,
    ids: readonly Id[],
    maxBytes: number = Number.POSITIVE_INFINITY,
  ): readonly ACL[] | typeof ErrorCode.INVALIDACL {
    if (acl === null || acl.length === 0) return ErrorCode.INVALIDACL;
    // Most nodes have the open list, which is compared by identity elsewhere.
    if (isOpenAcl(acl)) return OPEN_ACL_UNSAFE;
    const resolved: ACL[] = [];
    let own: readonly Id[] | undefined;
    for (const entry of withoutDuplicates(acl)) {
      const { scheme, id } = entry.id;
      if (scheme === null) return ErrorCode.INVALIDACL;
      if (scheme === 'auth') {
        own ??= ids.filter(({ scheme }) => this.provider(scheme)?.authenticates === true);
        if (own.length === 0) return ErrorCode.INVALIDACL;
        if (resolved.length * MIN_ENTRY_BYTES > maxBytes) continue;
        for (const ownId of own) resolved.push({ perms: entry.perms, id: ownId });
        continue;
      }
      const provider = this.provider(scheme);
      if (id === null && (scheme === 'world' || provider !== undefined)) {
        throw new MalformedRequestError(
          `the id of an ACL entry of scheme ${scheme} must not be null`,
        );
      }
      if (!isWorld(entry.id) && provider?.isValid(id as string) !== true) {
        return ErrorCode.INVALIDACL;
      }
      resolved.push(entry);
    }
    return resolved;
  }
}

function isSuper({ scheme }: Id): boolean {
  return scheme === 'super';
}

function areShort(ids: readonly Id[]): boolean {
  if (ids.length > MAX_SCANNED_IDS) return false;
  for (const { id } of ids) if (id !== null && id.length > MAX_SCANNED_ID_LENGTH) return false;
  return true;
}

/**
 * Returns the entries in their order, each once.
 *
 * @throws MalformedRequestError for a null that must be compared, before any entry is examined, as
 *   in Apache's server
 */
function withoutDuplicates(acl: readonly ACL[]): readonly ACL[] {
  if (acl.length === 1) return acl;
  // Apache's server compares permissions, scheme and id in this order, until they differ. So a null
  // is compared if an earlier entry has the same fields before it. No key is a number, because V8
  // hashes those without a secret.
  const seen = new Set<string>();
  return acl.filter(({ perms, id: { scheme, id } }) => {
    const ofPerms = `${perms}:`;
    const ofScheme = `${ofPerms}${scheme?.length}:${scheme}`;
    if (scheme === null && seen.has(ofPerms)) {
      throw new MalformedRequestError('the scheme of an ACL entry is null');
    }
    if (id === null && seen.has(ofScheme)) {
      throw new MalformedRequestError('the id of an ACL entry is null');
    }
    const ofEntry = id === null ? ofScheme : `${ofScheme}:${id}`;
    const isNew = !seen.has(ofEntry);
    seen.add(ofPerms).add(ofScheme).add(ofEntry);
    return isNew;
  });
}
