import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { DIGEST_ALGORITHMS } from '../../../config/keys/keys-security.ts';
import type { AccessReport } from '../../../protocol/access-report.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL, Id } from '../../../protocol/generated/data.ts';
import { parentPath } from '../../../protocol/path.ts';
import { Permission } from '../../../protocol/permission.ts';
import { AccessControl } from '../../../server/clients/auth/access-control.ts';
import { DigestProvider } from '../../../server/clients/auth/digest-provider.ts';
import {
  type AccessCheck,
  decisionsOn,
  entriesOfDigestUsers,
  explainCheck,
  SUPER_USER_KEYS,
  shownAcl,
  shownEntry,
  shownIds,
  type Verdict,
} from '../../../server/clients/auth/explain-access.ts';
import { IpProvider } from '../../../server/clients/auth/ip-provider.ts';
import { SaslProvider } from '../../../server/clients/auth/sasl-provider.ts';
import { X509Provider } from '../../../server/clients/auth/x509-provider.ts';

/** What reads tell about a znode. `outside`: it is the parent of the client's chroot. */
type Observed =
  'absent' | 'hidden' | 'outside' | { readonly acl: readonly ACL[]; readonly isReadable: boolean };

/** End of a digest id in the reply to a client without the permission ADMIN. */
const MASK = ':x';

export type InferenceQuestion = {
  /** Path as the client writes it. */
  readonly path: string;
  /** Returns the server's path for one of the client. */
  readonly toServer: (path: string) => string;
  /** `user:password` of the client's digest identities, as far as they are known. */
  readonly digests: readonly string[];
};

/**
 * Returns what can be told about a client's permissions on a server that does not explain them,
 * such as Apache ZooKeeper. It uses whoAmI, getACL and getData, and writes nothing.
 */
export async function inferAccess(
  client: Pick<OkapiClient, 'whoAmI' | 'getACL' | 'getData'>,
  { path: clientPath, toServer, digests }: InferenceQuestion,
): Promise<AccessReport> {
  const ids = (await client.whoAmI()).map(({ authScheme, user }) => ({
    scheme: authScheme,
    id: user,
  }));
  const path = toServer(clientPath);
  const observed = new Map<string, Observed>();
  for (const znode of new Set([clientPath, parentPath(clientPath)])) {
    observed.set(toServer(znode), await observe(client, znode));
  }
  const exists = observed.get(path) !== 'absent';
  const inference = new Inference(ids, digests, [...observed.values()]);
  const decisions = decisionsOn(path, { exists }, (check) =>
    inference.decide(observed.get(check.znode) ?? 'outside', check),
  );
  const acls = [...observed].flatMap(([znode, seen]) =>
    typeof seen === 'string' ? [] : [shownAcl(znode, seen.acl)],
  );
  return { path, exists, identities: shownIds(ids), acls, decisions };
}

/** Returns the checks of a server with default settings. */
export function defaultAccess(): AccessControl {
  return new AccessControl({ skipAcl: false }, [
    new IpProvider(),
    new DigestProvider({ superDigest: null, algorithm: 'SHA1' }),
    new SaslProvider(null),
    new X509Provider(null),
  ]);
}

/** Returns the identities of each `user:password`, by each algorithm that a server may use. */
export function digestIds(digests: readonly string[]): Id[] {
  return [...new Set(DIGEST_ALGORITHMS.values())].flatMap((algorithm) => {
    const provider = new DigestProvider({ superDigest: null, algorithm });
    return digests.flatMap((digest) => provider.authenticate(Buffer.from(digest)) ?? []);
  });
}

async function observe(
  client: Pick<OkapiClient, 'getACL' | 'getData'>,
  path: string,
): Promise<Observed> {
  let acl: readonly ACL[] | undefined;
  try {
    acl = (await client.getACL(path)).acl;
    await client.getData(path);
    return { acl, isReadable: true };
  } catch (error) {
    if (isZkError(error, ErrorCode.NONODE)) return 'absent';
    if (!isZkError(error, ErrorCode.NOAUTH)) throw error;
    return acl === undefined ? 'hidden' : { acl, isReadable: false };
  }
}

/** Applies the server's checks, with default settings, to what a client has observed. */
class Inference {
  readonly #access = defaultAccess();
  /** The identities; a digest is there with the hash of each algorithm that the server may use. */
  readonly #ids: readonly Id[];
  /** Digest users whose passwords are known. */
  readonly #comparable: readonly Id[];
  readonly #hasSasl: boolean;
  /** Whether the server has refused or masked something, which it does not with `skipACL`. */
  readonly #checksAcls: boolean;

  constructor(ids: readonly Id[], digests: readonly string[], all: readonly Observed[]) {
    this.#comparable = digestIds(digests);
    this.#ids = [...ids, ...this.#comparable];
    this.#hasSasl = ids.some(({ scheme }) => scheme === 'sasl');
    this.#checksAcls = all.some((seen) =>
      typeof seen === 'string' ? seen === 'hidden' : !seen.isReadable || seen.acl.some(isMasked),
    );
  }

  decide(seen: Observed, { permission }: AccessCheck): Verdict {
    if (seen === 'absent') return { granted: false, cause: 'noNode' };
    if (this.#ids.some(({ scheme }) => scheme === 'super')) {
      const keys = Object.entries(SUPER_USER_KEYS)
        .filter(([name]) => this.#ids.some(({ scheme }) => scheme === name))
        .map(([, key]) => key);
      return { granted: true, cause: 'setting', setting: keys.join(' or ') };
    }
    if (typeof seen === 'string') {
      const isRefused = seen === 'hidden' && permission & (Permission.READ | Permission.ADMIN);
      return { granted: isRefused ? false : null, cause: 'hiddenAcl' };
    }
    const verdict = explainCheck(this.#access, seen.acl, permission, this.#idsFor(seen));
    if (verdict.granted) return verdict;
    const tried = triedPermission(seen, permission);
    if (tried === false) return verdict;
    const entries = seen.acl.filter(({ perms }) => perms & permission);
    const [unsure] = entriesOfDigestUsers(entries, this.#ids).filter((entry) =>
      this.#mayApply(entry, seen.isReadable),
    );
    if (unsure !== undefined) {
      return { granted: tried, cause: 'maskedPassword', entry: shownEntry(unsure) };
    }
    const hasSaslEntry = this.#hasSasl && entries.some(({ id }) => id.scheme === 'sasl');
    const unless = [
      ...(this.#checksAcls ? [] : ['skipACL']),
      ...(hasSaslEntry ? ['letAnySaslUserDoX'] : []),
    ];
    if (unless.length === 0) return tried ? { granted: true, cause: 'laterEntry' } : verdict;
    if (tried) return { granted: true, cause: 'setting', setting: unless.join(' or ') };
    return { ...verdict, granted: hasSaslEntry ? null : false, unless };
  }

  /** Returns the identities, with the id of a masked entry if only that can have granted READ. */
  #idsFor({ acl, isReadable }: Exclude<Observed, string>): readonly Id[] {
    const ids = this.#ids;
    if (!isReadable || this.#hasSasl || this.#access.permits(acl, Permission.READ, ids)) return ids;
    const named = entriesOfDigestUsers(acl, ids).filter(isMasked);
    // Masked entries of one user look alike, although their passwords can differ.
    return named.length === 1 ? [...ids, named[0]!.id] : ids;
  }

  /** Whether a digest entry that names a user of the client may have its password, too. */
  #mayApply(entry: ACL, isReadable: boolean): boolean {
    if (!isReadable && entry.perms & Permission.READ) return false;
    // With ADMIN, nothing would be masked.
    if (isMasked(entry)) return (entry.perms & Permission.ADMIN) === 0;
    return entriesOfDigestUsers([entry], this.#comparable).length === 0;
  }
}

function isMasked({ id }: ACL): boolean {
  return id.scheme === 'digest' && id.id?.endsWith(MASK) === true;
}

/** Returns whether the replies of the server have shown a permission; null if they do not tell. */
function triedPermission(
  { acl, isReadable }: Exclude<Observed, string>,
  permission: number,
): boolean | null {
  if (permission === Permission.READ) return isReadable;
  if (permission !== Permission.ADMIN) return null;
  if (!isReadable) return true;
  const digests = acl.filter(({ id }) => id.scheme === 'digest');
  return digests.length === 0 ? null : !digests.every(isMasked);
}
