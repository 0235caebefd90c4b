import type { LeadingRole } from './leader/leading-role.ts';
import type { LearningRole } from './learner/learning-role.ts';
import type { WitnessRole } from './learner/witness-role.ts';

export type MemberRole = LeadingRole | LearningRole | WitnessRole;

/** What a member of an ensemble is doing. */
export type MemberState =
  | { readonly kind: 'new' }
  /** Waits until everything that earlier roles have written is on disk, to vote with it. */
  | { readonly kind: 'preparing' }
  /** An election runs, or its result has not reached the member yet. */
  | { readonly kind: 'electing' }
  /** Writes an epoch with which its data wins against an ensemble that has none. */
  | { readonly kind: 'claiming' }
  /** Has a leader, whose history a quorum may not have yet. */
  | { readonly kind: 'synchronizing'; readonly role: MemberRole }
  /** Runs the service of its role. */
  | { readonly kind: 'established'; readonly role: MemberRole }
  /** The next leader is named, the clients are retained, and the role is about to end. */
  | { readonly kind: 'handing over'; readonly role: MemberRole }
  /** Takes part in no election for some time, because its roles have failed. */
  | { readonly kind: 'backoff' }
  | { readonly kind: 'stopped' };

type Kind = MemberState['kind'];

/** The states that can follow each state. A role starts only as the result of an election. */
export const MEMBER_TRANSITIONS: Readonly<Record<Kind, readonly Kind[]>> = {
  new: ['preparing', 'stopped'],
  preparing: ['electing', 'stopped'],
  electing: ['preparing', 'claiming', 'synchronizing', 'stopped'],
  claiming: ['preparing', 'stopped'],
  synchronizing: ['electing', 'established', 'preparing', 'backoff', 'stopped'],
  established: ['handing over', 'preparing', 'backoff', 'stopped'],
  'handing over': ['preparing', 'stopped'],
  backoff: ['preparing', 'stopped'],
  stopped: [],
};
