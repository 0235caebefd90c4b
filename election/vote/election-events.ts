import type { Int64 } from 'jute-ts';
import type { Notification, OutgoingNotification, PeerState } from '../../protocol/notification.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { Lineage, LineageConflict } from '../membership/lineage.ts';
import type { Oracle } from '../membership/oracle.ts';
import type { QuorumConfig } from '../membership/quorum-config.ts';
import type { ServerId } from '../membership/server-id.ts';
import type { ListDifference } from './other-lists.ts';
import type { Candidate, Vote } from './vote.ts';

export type ElectionOptions = {
  readonly myId: ServerId;
  /** Role of this server if another one is elected. An observer observes even if it has a vote. */
  readonly learnerType: 'participant' | 'observer';
  /**
   * Whether this server votes without data. It must never stand for election, and supports only
   * servers of Okapi that have everything that it has acknowledged. Defaults to false.
   */
  readonly isWitness?: boolean;
  readonly committed: QuorumConfig;
  /** The last proposed configuration. Null if there is none besides `committed`. */
  readonly lastSeen: QuorumConfig | null;
  /** Decides between two voters; absent or null if there is none. */
  readonly oracle?: Oracle | null;
  /** Whether this server takes over a newer configuration from a notification. */
  readonly reconfigEnabled: boolean;
  /**
   * Returns the origin of this server's history, which notifications carry. Null to send none, as
   * Apache's servers do.
   */
  readonly lineage: (() => Lineage) | null;
  /**
   * Time to wait for a notification before sending again: initial and maximum value, in ms.
   * Apache's server uses 200 and 60,000.
   */
  readonly minNotificationIntervalMs: number;
  readonly maxNotificationIntervalMs: number;
  /**
   * Time for which a candidate with a quorum must remain the best, in ms. Apache's server uses 200.
   */
  readonly finalizeWaitMs: number;
  /**
   * Returns whether the last result has had no effect yet, so that the election may continue: no
   * epoch has begun with it. Absent if every result is final.
   */
  readonly isTentative?: () => boolean;
  /** Returns comment lines for the configuration in the reply to a probe. */
  readonly onProbe?: (from: ServerId) => string;
};

/**
 * This server needs a leader. `zxid` is that of its last logged transaction; -1 if its data may
 * have been lost. For a witness, it is the last one that it has acknowledged. If `isCandidate` is
 * false, this server cannot lead now and votes for the best other candidate.
 */
export type LookInput = {
  readonly kind: 'look';
  readonly zxid: Zxid;
  readonly currentEpoch: Int64;
  /** Defaults to true. */
  readonly isCandidate?: boolean;
  /**
   * Whether this server stands even if only a pending change of the ensemble gives it a vote.
   * Servers that do not know the change do not support it. Defaults to false.
   */
  readonly isCandidateByChange?: boolean;
  /**
   * Whether this server joins a leader that lacks only one follower. If false, it joins only when
   * the election has stalled, because it may be unable to connect to that leader. Defaults to true.
   */
  readonly completesQuorum?: boolean;
  /** Whether this server may vote for another one. By default it may. */
  readonly votesFor?: (candidate: Candidate) => boolean;
  /** Whether this server may follow a leader that others have elected. By default it may. */
  readonly follows?: (leader: Candidate) => boolean;
  /**
   * A leader that has just lost its followers by silence, and may be frozen or unreachable. It
   * often has the best vote, and would be elected again. If it is another server, this one neither
   * waits for it, votes for it nor follows it. If it is this server, it is no candidate, and
   * supports no shorter history, whose leader its own would end.
   */
  readonly suspect?: ServerId | undefined;
  /**
   * Whether this server asks the others for their members. Newer ones in a notification from before
   * this election are then ignored, because its sender may have had another volume.
   */
  readonly hasAskedMembers?: boolean;
};

/** A voter whose notifications keep this server from electing a leader with it. */
export type Obstacle = {
  readonly server: ServerId;
  readonly kind: LineageConflict | 'recovery' | 'server lines';
};

export type ElectionInput =
  | LookInput
  /**
   * This server pauses before it looks for a leader again. Until then it votes for no server,
   * including itself.
   */
  | { readonly kind: 'pause' }
  /** `from` is the server at the other end of the connection. */
  | { readonly kind: 'notification'; readonly from: ServerId; readonly notification: Notification }
  /** The connection with a server was lost. The last message to it may be lost too. */
  | { readonly kind: 'lost'; readonly id: ServerId }
  /** A server cannot be connected to: it is not running, or the network is interrupted. */
  | { readonly kind: 'unreached'; readonly id: ServerId }
  /** `deadline` has passed. `delivered` is `ConnectionManager.hasDelivered`. */
  | { readonly kind: 'timeout'; readonly delivered: boolean }
  /** The elected leader has established its epoch. */
  | { readonly kind: 'epochEstablished'; readonly epoch: Int64 }
  /**
   * The previous leader has designated `leader` when the ensemble was changed, so no election is
   * needed. `zxid` and `currentEpoch` are those of this server.
   */
  | {
      readonly kind: 'designated';
      readonly leader: ServerId;
      readonly zxid: Zxid;
      readonly currentEpoch: Int64;
    }
  /** The ensemble has changed, or a change was proposed. */
  | {
      readonly kind: 'reconfigured';
      /** New role of this server; absent if it remains. */
      readonly learnerType?: ElectionOptions['learnerType'];
      readonly committed: QuorumConfig;
      readonly lastSeen: QuorumConfig | null;
    };

export type ElectionOutput =
  /** `to` may be this server. */
  | {
      readonly kind: 'send';
      readonly to: ServerId;
      readonly notification: OutgoingNotification;
    }
  /** Dial every peer that has a message waiting. */
  | { readonly kind: 'connectAll' }
  /** The election is over. `supporters` are the known voters for the leader. */
  | {
      readonly kind: 'elected';
      readonly role: Exclude<PeerState, 'LOOKING'>;
      readonly vote: Vote;
      readonly supporters: ReadonlySet<ServerId>;
    }
  /**
   * The elected server has lost its votes before it could lead, and the election continues. Another
   * `elected` follows.
   */
  | { readonly kind: 'revoked' }
  /**
   * A notification contains a newer configuration, and its vote is not counted. The driver takes
   * the configuration over and replies with `reconfigured`.
   */
  | { readonly kind: 'newerConfig'; readonly from: ServerId; readonly config: QuorumConfig }
  /**
   * The history of a voter must not replace that of this server, so this server does not follow it.
   * Reported once per change.
   */
  | { readonly kind: 'conflict'; readonly with: ServerId; readonly conflict: LineageConflict }
  /** The server lines of a voter differ from those of this server. Reported once per change. */
  | ({ readonly kind: 'otherList'; readonly from: ServerId } & ListDifference)
  /** This server has data and looks for a leader, but the leader of `epoch` has never had data. */
  | { readonly kind: 'emptyLeader'; readonly id: ServerId; readonly epoch: number }
  /** This server has a leader or is one, and a voter looks for a leader. */
  | { readonly kind: 'voterLooks'; readonly from: ServerId }
  /**
   * This server takes part in no election now, and the servers that look for a leader have no
   * quorum without it.
   */
  | { readonly kind: 'voteNeeded' };
