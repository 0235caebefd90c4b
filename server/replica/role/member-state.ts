import type { ServerId } from '../../../election/membership/server-id.ts';
import { NOT_RETAINED, type Retention } from '../../clients/connection/retained-clients.ts';
import { LeadingRole } from './leader/leading-role.ts';
import type { LearningRole } from './learner/learning-role.ts';
import { WitnessRole } from './learner/witness-role.ts';
import type { RoleParts } from './role.ts';

export type MemberRole = LeadingRole | LearningRole | WitnessRole;

/** Time without a message after which a silence has ended a role, not a closed connection. */
const SILENT_MS = 1000;

/** What a member knows from the end of one service until the next one, through all elections. */
export type Search = {
  /** Monotonic time in ms at which the member last entered `preparing`. */
  readonly sinceMs: number;
  /** As in LookInput, for a short time after the last role has ended by silence. */
  readonly suspect?: ServerId | undefined;
  /**
   * Minimum of `startLimitMs` for the next role. A busy machine or a slow handshake can look like
   * silence, so this is twice what the last role has needed, or has waited in vain.
   */
  readonly patienceMs: number;
  /** Epoch of the last service; 0 before the first. */
  readonly servedEpoch: number;
  /** Whether a silence has ended the last service. Apache's server tolerates a longer one. */
  readonly hasLeftEarly: boolean;
};

type SearchKind = 'new' | 'preparing' | 'electing' | 'claiming' | 'backoff';
type Elected = { readonly role: MemberRole; readonly leader: ServerId };

/** The states in which a member has a role. */
export type RoleState =
  | (Elected & {
      readonly kind: 'synchronizing';
      readonly search: Search;
      readonly startLimitMs: number | null;
    })
  | (Elected & {
      readonly kind: 'established' | 'handing over';
      readonly epoch: number;
      /** Monotonic time in ms at which the service started. */
      readonly sinceMs: number;
      readonly hideGauges: () => void;
    });

/** What a member is doing. "Server states" in docs/internals/replication.md describes each kind. */
export type MemberState =
  { readonly kind: SearchKind; readonly search: Search } | RoleState | { readonly kind: 'stopped' };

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

/**
 * Returns what the member takes into the next election when the role of `state` ends.
 *
 * @param lacksQuorum whether the role is that of a leader without a quorum
 */
export function searchAfter(state: RoleState, lacksQuorum: boolean): Search {
  const { role } = state;
  const isSilent = 'learner' in role ? role.learner.hasLeftSilentLeader : lacksQuorum;
  const suspect = isSilent ? state.leader : undefined;
  if (state.kind === 'synchronizing') {
    const waitedMs = isSilent ? (state.startLimitMs ?? 0) : 0;
    return {
      ...state.search,
      suspect,
      patienceMs: Math.max(state.search.patienceMs, 2 * waitedMs),
    };
  }
  const silentMs = role instanceof WitnessRole ? 0 : role.silentMs;
  const hasLeftEarly = state.kind === 'established' && silentMs >= SILENT_MS;
  return {
    sinceMs: state.sinceMs,
    suspect,
    patienceMs: 'learner' in role ? 2 * role.learner.answerMs : 0,
    servedEpoch: state.epoch,
    hasLeftEarly,
  };
}

/**
 * Returns the terms on which clients wait for the next leader when the role of `state` ends, or the
 * reason for which they are disconnected.
 */
export function retentionAfter(
  { kind, role }: RoleState,
  { config, ensemble, replica }: Pick<RoleParts, 'config' | 'ensemble' | 'replica'>,
): Retention | string {
  // Clients move just before Apache's server would disconnect them.
  const patienceMs = config.tickTimeMs * (ensemble.syncLimitTicks - 0.5);
  // With a leader of any release, no request is pending, and each MOVED has arrived.
  if (kind === 'handing over') return { limitMs: patienceMs, keepsRequests: true };
  if (role instanceof WitnessRole) return NOT_RETAINED.observerMaster;
  const limitMs = patienceMs - role.silentMs;
  if (role instanceof LeadingRole) {
    const isLate = kind === 'established' && limitMs <= 0;
    return isLate ? NOT_RETAINED.late : { limitMs, keepsRequests: true };
  }
  // The learner has not read from its leader, because its own log made no progress.
  if (replica.isLogBehind && role.silentMs >= SILENT_MS) return NOT_RETAINED.disk;
  const keepsRequests = role.learner.leaderCapabilities.fencesSessions;
  return { limitMs: keepsRequests ? limitMs : 0, keepsRequests };
}
