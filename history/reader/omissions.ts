/** Why a history may lack changes that were made. */
import { LOCKED_OUT } from '../../lib/text/acl-remedy.ts';
import type { ApiReach } from '../../subtree/api/api-types.ts';
import { isFrom } from './history-rows.ts';

/** Why a caller who is no administrator gets no old value of an open znode, and what to do. */
export const NAMED_ONLY = 'old values need an administrator, or a user that their ACL names';
export const AS_ADMINISTRATOR = "run the command on a member's machine, or pass --token-file";

export type Omission = 'acl' | 'open' | 'reach' | 'gap' | 'members' | 'authors';

export type ListFacts = {
  readonly reach: ApiReach;
  readonly since?: string | undefined;
  /** Members that could not be asked. */
  readonly unread?: readonly string[];
  /** Whether a gap remains that no member has filled. Default: whether `reach` has one. */
  readonly hasGap?: boolean;
  /** Number of rows that a filter has left out because their author is unknown. */
  readonly anonymous?: number;
};

const TEXTS: Readonly<Record<Omission, string>> = {
  acl: 'ACLs can hide changes from you',
  open: `${NAMED_ONLY} (${AS_ADMINISTRATOR})`,
  reach: 'older changes are out of reach',
  gap: 'the logs have a gap',
  members: 'not all members were asked',
  authors: 'some authors are unknown',
};

/** Returns the reasons for which a list may be incomplete; none if it is complete. */
export function omissionsOf(facts: ListFacts): Omission[] {
  const { reach, since, unread = [], hasGap = reach.gaps.length > 0, anonymous = 0 } = facts;
  const isCovered = [reach.from, reach.changesFrom].some((it) => it !== null && isFrom(since, it));
  const applies: Record<Omission, boolean> = {
    acl: reach.aclsApply !== false,
    open: reach.isNamedOnly === true,
    reach: reach.from?.zxid !== '0x0' && !isCovered,
    gap: hasGap,
    members: unread.length > 0,
    authors: anonymous > 0,
  };
  return (Object.keys(applies) as Omission[]).filter((it) => applies[it]);
}

/** Returns the reasons as a sentence; null if there are none. */
export function omissionsText(omissions: readonly Omission[]): string | null {
  if (omissions.length === 0) return null;
  return `The history may be incomplete: ${omissions.map((it) => TEXTS[it]).join('; ')}.`;
}

/** As {@link omissionsText}, with a remedy for a user who has not found a change. */
export function notFoundText(omissions: readonly Omission[]): string | null {
  const text = omissionsText(omissions);
  if (!omissions.includes('acl')) return text;
  return `${text} Read the files with --from, or log in with READ permission; ${LOCKED_OUT}.`;
}
