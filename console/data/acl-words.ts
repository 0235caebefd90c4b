/** ACLs as people read them, and as the command line writes them. */
import { PERMISSIONS, toLetters } from '../../lib/text/permission-letters.ts';
import type { ApiAclEntry, ApiMe } from '../../znodes/api/api-types.ts';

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

/**
 * Returns the permissions that `acl` certainly gives the caller. A page knows no hashes, so a
 * `digest` entry counts only by its name, and only if it is among the entries of `before`.
 */
export function certainPermissions(
  acl: readonly ApiAclEntry[],
  before: readonly ApiAclEntry[],
  caller: Pick<ApiMe, 'address' | 'users' | 'ignoresAddress'>,
): number {
  const applies = ({ scheme, id }: ApiAclEntry): boolean => {
    if (scheme === 'world') return id === 'anyone';
    if (scheme === 'auth') return caller.users.some((it) => !it.startsWith('ip:'));
    if (scheme === 'ip') return id === caller.address && !caller.ignoresAddress;
    if (scheme !== 'digest') return caller.users.includes(`${scheme}:${id}`);
    const isKnown = before.some((it) => it.scheme === scheme && it.id === id);
    return isKnown && caller.users.includes(`digest:${id?.split(':')[0]}`);
  };
  return acl.filter(applies).reduce((sum, it) => sum | it.perms, 0);
}
