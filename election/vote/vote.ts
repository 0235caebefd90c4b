import type { Int64 } from 'jute-ts';
import { compareInt64, equalInt64 } from '../../protocol/int64.ts';
import type { PeerState } from '../../protocol/notification.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ServerId } from '../membership/server-id.ts';

/** A server that may lead, and its history. */
export type Candidate = {
  readonly leader: ServerId;
  /** Zxid of the last logged transaction. */
  readonly zxid: Zxid;
  /** The server's currentEpoch. */
  readonly peerEpoch: Int64;
};

/** The candidate that a server votes for in a round of the election. */
export type Vote = Candidate & {
  /** Number of the round. */
  readonly electionEpoch: Int64;
};

/** A vote as received. The collection that holds it records the voter. */
export type CastVote = Vote & {
  /**
   * State of the voter. If it is not LOOKING, the vote is the result of an election that is over
   * for the voter.
   */
  readonly state: PeerState;
  /** Version of the notification's format. */
  readonly version: number;
};

/**
 * Returns whether `a` is a better candidate than `b`: the later epoch, then the larger zxid, then
 * the larger sid. Because of this order, an elected leader has every committed transaction. It is
 * that of FastLeaderElection.totalOrderPredicate, without the rule about weights.
 */
export function outranks(a: Candidate, b: Candidate): boolean {
  return (compareHistories(a, b) || a.leader - b.leader) > 0;
}

/** Compares two histories: the later epoch, then the larger zxid. */
export function compareHistories(
  a: Pick<Candidate, 'peerEpoch' | 'zxid'>,
  b: Pick<Candidate, 'peerEpoch' | 'zxid'>,
): number {
  return compareInt64(a.peerEpoch, b.peerEpoch) || compareInt64(a.zxid, b.zxid);
}

/**
 * Returns whether two votes support the same candidate (Vote.equals).
 *
 * If one of the voters is LOOKING, leader, zxid, round and epoch must be equal. Two servers that
 * have a leader agree if leader and epoch are equal, because they may have found it in different
 * rounds (ZOOKEEPER-1732). If one of them is older than ZooKeeper 3.4.6 (version 0), which sends
 * another epoch, only the leader is compared (ZOOKEEPER-1805).
 */
export function agree(a: CastVote, b: CastVote): boolean {
  if (a.leader !== b.leader) return false;
  if (a.state === 'LOOKING' || b.state === 'LOOKING') {
    return (
      equalInt64(a.zxid, b.zxid) &&
      equalInt64(a.electionEpoch, b.electionEpoch) &&
      equalInt64(a.peerEpoch, b.peerEpoch)
    );
  }
  return a.version > 0 !== b.version > 0 || equalInt64(a.peerEpoch, b.peerEpoch);
}
