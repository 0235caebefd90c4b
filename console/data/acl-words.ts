/** ACLs as people read them, and as the command line writes them. */
import { PERMISSIONS, toLetters } from '../../lib/text/permission-letters.ts';
import type { ApiAclEntry, ApiMe } from '../../subtree/api/api-types.ts';

export const READ = 1;
export const ADMIN = 16;
export const ALL = 31;

export function toWords(perms: number): string {
  if ((perms & ALL) === ALL) return 'may do everything';
  const words = PERMISSIONS.flatMap((it) => (perms & it.bit ? it.word : []));
  return `may ${words.join(', ') || 'do nothing'}`;
}

/** Returns an ACL as the operand of `okapi acl --set`. */
export function toOperand(acl: readonly ApiAclEntry[]): string {
  return acl.map((it) => `${it.scheme}:${it.id ?? ''}:${toLetters(it.perms)}`).join(',');
}

/** Returns the permissions that `acl` certainly gives the caller. */
export function certainPermissions(
  acl: readonly ApiAclEntry[],
  caller: Pick<ApiMe, 'address' | 'users' | 'digestIds' | 'ignoresAddress'>,
): number {
  const applies = ({ scheme, id }: ApiAclEntry): boolean => {
    if (scheme === 'world') return id === 'anyone';
    if (scheme === 'auth') return caller.users.some((it) => !it.startsWith('ip:'));
    if (scheme === 'ip') return id === caller.address && !caller.ignoresAddress;
    // A login accepts any password, so the user's name proves nothing.
    if (scheme === 'digest') return caller.digestIds.includes(id ?? '');
    return caller.users.includes(`${scheme}:${id}`);
  };
  return acl.filter(applies).reduce((sum, it) => sum | it.perms, 0);
}

type Acl = readonly ApiAclEntry[];

/** Applies the edits from `base` to `mine` to `theirs`. For an id that both have edited, `mine` wins. */
export function mergeAcls(base: Acl, mine: Acl, theirs: Acl): Acl {
  const of = (acl: Acl, { scheme, id }: ApiAclEntry): string =>
    String(acl.filter((it) => it.scheme === scheme && it.id === id).map((it) => it.perms));
  const isEdited = (entry: ApiAclEntry): boolean => of(base, entry) !== of(mine, entry);
  return [...theirs.filter((it) => !isEdited(it)), ...mine.filter(isEdited)];
}
