import type { PeerState } from '../../protocol/notification.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { Millis } from '../ports.ts';
import type { RunningElection } from './running-election.ts';
import type { Vote } from './vote.ts';

/** The result of an election. */
export type Settled = {
  readonly kind: 'settled';
  readonly role: Exclude<PeerState, 'LOOKING'>;
  readonly vote: Vote;
  /** Time at which a leader notifies the other voters again. */
  readonly repeatAtMs: Millis;
  /** The election with this result; null if there was none. */
  readonly election: RunningElection | null;
  /** Voters for the leader that have not looked for another one since. */
  readonly supporters: Set<ServerId>;
};

export type ElectionState =
  /**
   * No election and no leader. This server sends nothing, and stores notifications for the next
   * election.
   */
  { readonly kind: 'idle' } | RunningElection | Settled;
