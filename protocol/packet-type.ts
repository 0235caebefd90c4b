/**
 * Types of a QuorumPacket on the wire (`Leader.java`). L→Ld is sent by a learner, Ld→L by the
 * leader; F is a follower, O an observer.
 */
export const PacketType = {
  /** L→Ld: a write or sync of a client. */
  REQUEST: 1,
  /** Ld→F: a transaction to log and acknowledge. */
  PROPOSAL: 2,
  /** L→Ld: the transaction is on disk; or, with counter 0, the history up to NEWLEADER. */
  ACK: 3,
  /** Ld→F: a quorum has the transaction on disk. */
  COMMIT: 4,
  /** Both directions, twice a tick. */
  PING: 5,
  /** Both directions: whether a session is alive. */
  REVALIDATE: 6,
  /** Ld→L: the oldest pending sync is complete. */
  SYNC: 7,
  /** Ld→O: a committed transaction. */
  INFORM: 8,
  /** Ld→F: a COMMIT that changes the ensemble. */
  COMMITANDACTIVATE: 9,
  /** Ld→L: the whole history has been sent. */
  NEWLEADER: 10,
  /** L→Ld: first packet of a follower. */
  FOLLOWERINFO: 11,
  /** Ld→L: a quorum has the history; the learner can serve clients. */
  UPTODATE: 12,
  /** Ld→L: the missing transactions follow as proposals. */
  DIFF: 13,
  /** Ld→L: truncate the log after this zxid. */
  TRUNC: 14,
  /** Ld→L: a whole snapshot follows, outside of any packet. */
  SNAP: 15,
  /** L→Ld: first packet of an observer. */
  OBSERVERINFO: 16,
  /** Ld→L: the new epoch. */
  LEADERINFO: 17,
  /** L→Ld: the epoch is accepted. */
  ACKEPOCH: 18,
  /** Ld→O: an INFORM that changes the ensemble. */
  INFORMANDACTIVATE: 19,

  // These are Okapi's own. They are sent only to servers that know them (`LEARNER_BITS`).

  /**
   * Ld→L: without data, let the requests of clients wait; then, the next leader. L→Ld: they wait.
   */
  HANDOVER: 1001,
  /** L→Ld: sessions whose clients have stayed connected while the leader changed. */
  STAYED: 1002,
  /** Ld→L: the client of a session has connected to another server. */
  MOVED: 1003,
  /**
   * Ld→L: without data, how many clients are there; then, how many may stay. L→Ld: their number.
   */
  CLIENTS: 1004,
  /**
   * JSON; see `MemberDirectory`. Ld→L: the members' ports for clients, and a request for the
   * learner's profile. L→Ld: its ports for clients, and the settings that must be equal.
   */
  PROFILE: 1010,
  /**
   * Ld→L: before the history, without data: the leader is there, and wants reports. L→Ld: the
   * synchronization has advanced; a text for the log says how far.
   */
  PROGRESS: 1011,
  /**
   * Ld→L: the data of UPTODATE has changed. Only for learners that have Keeper's requests.
   * L→Ld: the observers of a follower have changed. Only for leaders that know large multis.
   */
  CAPABILITIES: 1012,
  /** Both directions, from before NEWLEADER on: the admin token and the session keys. JSON. */
  SECRETS: 1013,
  /**
   * Both directions, until UPTODATE: the sender is running; see `election/zab/silence.ts`. Ld→L: to
   * a learner whose first packet asks for it, with the silence limit. L→Ld: after such a packet.
   */
  ALIVE: 1014,
  /** Ld→F: a COMMIT for each proposal up to this zxid that the follower has not committed. */
  COMMITTED: 1015,
  /**
   * Ld→F: the leader has everything up to this zxid on disk, and is a quorum with this follower,
   * which commits as much of it as is on its own disk.
   */
  DURABLE: 1016,
  /** Both directions: a light writer is active, so floods should yield for so many ms. */
  CONTENDED: 1017,
} as const;
export type PacketType = (typeof PacketType)[keyof typeof PacketType];

const NAMES: ReadonlyMap<number, string> = new Map(
  Object.entries(PacketType).map(([name, type]) => [type, name]),
);

/** Returns the name for logs and messages, or the number if there is none. */
export function packetTypeName(type: number): string {
  return NAMES.get(type) ?? String(type);
}
