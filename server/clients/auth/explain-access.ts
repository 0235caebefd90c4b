import type { KeyName } from '../../../config/keys/keys.ts';
import { shortened } from '../../../lib/client-text.ts';
import type {
  AccessAction,
  AccessDecision,
  AccessReport,
  ShownAcl,
  ShownEntry,
  ShownId,
} from '../../../protocol/access-report.ts';
import type { ACL, Id } from '../../../protocol/generated/data.ts';
import { isSpecialPath, parentPath, QUOTA_PATH } from '../../../protocol/path.ts';
import { Permission } from '../../../protocol/permission.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { AccessControl } from './access-control.ts';
import { isWorld } from './acl-index.ts';

/** Limits of a report: its size, and the time that a very long ACL takes. */
const MAX_SHOWN = 100;
const MAX_SHOWN_LENGTH = 256;
const MAX_SEARCHED_ENTRIES = 2000;

/** Keys that name the super users of each scheme. */
export const SUPER_USER_KEYS = {
  digest: 'DigestAuthenticationProvider.superDigest',
  x509: 'X509AuthenticationProvider.superUser',
  sasl: 'superUser',
} as const satisfies Record<string, KeyName>;

/** The check of an ACL that an operation makes. */
export type AccessCheck = {
  readonly action: AccessAction;
  readonly znode: string;
  readonly permission: number;
};

/** The result of a check. */
export type Verdict = Omit<AccessDecision, 'action' | 'znode'>;

/** `znode` is present if another ACL than that of the check decides. */
type PlacedVerdict = Verdict & { readonly znode?: string };

export type AccessQuestion = {
  /** A valid path. */
  readonly path: string;
  readonly ids: readonly Id[];
  /** Whether the report may show ACLs that getACL refuses to `ids`: only to an administrator. */
  readonly showsAllAcls: boolean;
};

/** Returns what a client may do with a znode, and which ACL entry or setting decides that. */
export function explainAccess(
  access: AccessControl,
  tree: Pick<DataTree, 'find' | 'acl'>,
  { path, ids, showsAllAcls }: AccessQuestion,
): AccessReport {
  const exists = tree.find(path) >= 0;
  const acls = new Map<string, ShownAcl>();
  const checkAcl = (znode: string, permission: number): Verdict => {
    const node = tree.find(znode);
    if (node < 0) return { granted: false, cause: 'noNode' };
    const acl = tree.acl(node);
    if (!showsAllAcls && !access.permits(acl, Permission.READ | Permission.ADMIN, ids)) {
      // The client would learn as much by trying the operation.
      return { granted: access.permits(acl, permission, ids), cause: 'hiddenAcl' };
    }
    if (!acls.has(znode)) acls.set(znode, shownAcl(znode, acl));
    return explainCheck(access, acl, permission, ids);
  };
  const decide = ({ action, znode, permission }: AccessCheck): PlacedVerdict => {
    const own = checkAcl(znode, permission);
    // As `permitsQuota`: a change of a quota also needs the permission on `/zookeeper/quota`.
    if (action === 'read' || own.cause === 'noNode' || !path.startsWith(QUOTA_PATH)) return own;
    const top = checkAcl(QUOTA_PATH, permission);
    return top.granted || top.cause === 'noNode' ? own : { ...top, znode: QUOTA_PATH };
  };
  const decisions = decisionsOn(path, { exists }, decide);
  return { path, exists, identities: shownIds(ids), acls: [...acls.values()], decisions };
}

/** Returns the decisions on a path, of which `decide` makes those that depend on an ACL. */
export function decisionsOn(
  path: string,
  { exists }: { readonly exists: boolean },
  decide: (check: AccessCheck) => PlacedVerdict,
): AccessDecision[] {
  const parent = parentPath(path);
  const checks: readonly AccessCheck[] = exists
    ? [
        { action: 'read', znode: path, permission: Permission.READ },
        { action: 'write', znode: path, permission: Permission.WRITE },
        { action: 'admin', znode: path, permission: Permission.ADMIN },
        { action: 'createChild', znode: path, permission: Permission.CREATE },
        { action: 'deleteChild', znode: path, permission: Permission.DELETE },
        { action: 'delete', znode: parent, permission: Permission.DELETE },
      ]
    : [{ action: 'create', znode: parent, permission: Permission.CREATE }];
  return checks.map((check) => {
    const { action, znode } = check;
    return action === 'delete' && isSpecialPath(path)
      ? { action, znode: path, granted: false, cause: 'systemNode' }
      : { action, znode, ...decide(check) };
  });
}

/** Returns the report for a client whose requests are all refused until it authenticates. */
export function unauthenticatedReport(path: string, ids: readonly Id[]): AccessReport {
  // Both keys have the same effect, and a refused client is not told which is set.
  const setting = 'enforce.auth.enabled or sessionRequireClientSASLAuth';
  const verdict: Verdict = { granted: false, cause: 'authenticationRequired', setting };
  const decisions = decisionsOn(path, { exists: true }, () => verdict);
  return { path, exists: null, identities: shownIds(ids), acls: [], decisions };
}

/**
 * Returns the result of {@link AccessControl.permits} with its cause. The deciding entry is found
 * by applying that function to parts of the ACL, so no rule exists twice.
 */
export function explainCheck(
  access: AccessControl,
  acl: readonly ACL[],
  permission: number,
  ids: readonly Id[],
): Verdict {
  const granted = access.permits(acl, permission, ids);
  const entries = acl.slice(0, MAX_SEARCHED_ENTRIES).filter(({ perms }) => perms & permission);
  if (!granted) {
    const [named] = entriesOfDigestUsers(entries, ids);
    if (named === undefined) return { granted, cause: 'noEntry' };
    return { granted, cause: 'otherPassword', entry: shownEntry(named) };
  }
  if (access.skipsAcl) return { granted, cause: 'setting', setting: 'skipACL' };
  if (ids.some(({ scheme }) => scheme === 'super')) {
    return { granted, cause: 'setting', setting: superUserKey(access, ids) };
  }
  if (acl.length === 0) return { granted, cause: 'emptyAcl' };
  // Digests are last. Otherwise the report would confirm a guessed password where no operation
  // does, because another entry grants the same.
  const rank = ({ id }: ACL): number => (isWorld(id) ? 0 : id.scheme === 'digest' ? 2 : 1);
  const entry = firstGranting(
    entries.sort((a, b) => rank(a) - rank(b)),
    (part) => access.permits(part, permission, ids),
  );
  if (entry === undefined || (rank(entry) === 2 && acl.length > MAX_SEARCHED_ENTRIES)) {
    return { granted, cause: 'laterEntry' };
  }
  return { granted, ...causeOfEntry(entry, ids), entry: shownEntry(entry) };
}

/** Returns the first entry that grants, by bisection. */
function firstGranting(
  entries: readonly ACL[],
  grants: (part: readonly ACL[]) => boolean,
): ACL | undefined {
  if (entries.length === 0 || !grants(entries)) return undefined;
  let rest = entries;
  while (rest.length > 1) {
    const half = rest.slice(0, rest.length >> 1);
    rest = grants(half) ? half : rest.slice(half.length);
  }
  return rest[0];
}

/** Returns why an entry applies; one of the scheme `sasl` can name another user. */
function causeOfEntry({ id }: ACL, ids: readonly Id[]): Pick<Verdict, 'cause' | 'setting'> {
  const users = ids.filter(({ scheme }) => scheme === 'sasl').map((own) => own.id);
  if (id.scheme !== 'sasl' || users.includes(id.id)) return { cause: 'entry' };
  if (users.includes('super')) return { cause: 'saslSuper' };
  return { cause: 'entry', setting: 'letAnySaslUserDoX' };
}

function superUserKey(access: AccessControl, ids: readonly Id[]): string {
  for (const scheme of ['digest', 'x509'] as const) {
    const provider = access.provider(scheme);
    if (ids.some((own) => own.scheme === scheme && provider?.isSuperUser?.(own.id ?? ''))) {
      return SUPER_USER_KEYS[scheme];
    }
  }
  return SUPER_USER_KEYS.sasl;
}

/** Returns the digest entries that name the user of one of `ids`, with whatever password. */
export function entriesOfDigestUsers(acl: readonly ACL[], ids: readonly Id[]): ACL[] {
  const users = new Set(ids.filter(({ scheme }) => scheme === 'digest').map(userOf));
  return acl.filter(({ id }) => id.scheme === 'digest' && users.has(userOf(id)));
}

function userOf({ id }: Id): string {
  return (id ?? '').split(':', 1)[0] ?? '';
}

function shownId(id: Id): ShownId {
  const text = id.scheme === 'digest' ? userOf(id) : (id.id ?? '');
  return {
    scheme: shortened(id.scheme ?? '', MAX_SHOWN_LENGTH),
    id: shortened(text, MAX_SHOWN_LENGTH),
  };
}

/** Returns the first identities, without secrets. */
export function shownIds(ids: readonly Id[]): ShownId[] {
  return ids.slice(0, MAX_SHOWN).map(shownId);
}

/** Returns an entry without secrets. */
export function shownEntry({ id, perms }: ACL): ShownEntry {
  return { ...shownId(id), perms };
}

/** Returns the first entries of an ACL, without secrets. */
export function shownAcl(znode: string, acl: readonly ACL[]): ShownAcl {
  return { znode, entries: acl.slice(0, MAX_SHOWN).map(shownEntry), entryCount: acl.length };
}
