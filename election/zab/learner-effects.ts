import type { Int64 } from 'jute-ts';
import type { KeeperCapabilities } from '../../protocol/keeper.ts';
import type { TouchedSession } from '../../protocol/quorum-bodies.ts';
import type { LearnerReport } from '../../protocol/quorum-packet.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { EpochIds, Lineage, LineageConflict } from '../membership/lineage.ts';
import type { ServerId } from '../membership/server-id.ts';

export type LearnerOptions = {
  readonly kind: 'follower' | 'observer' | 'witness';
  readonly sid: ServerId;
  /** Epochs from the epoch files. */
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** Whether its history is unknown, so that it helps no leader to begin an epoch. */
  readonly abstains?: boolean;
  /**
   * Zxid of the last transaction in this server's history. The history is on disk, but may not be
   * applied. For a witness, the last transaction that it has acknowledged.
   */
  readonly lastZxid: Zxid;
  /** Origin of this server's history. */
  readonly lineage: Lineage;
  /** Whether transactions are logged. Only an observer can run without a log (`syncEnabled`). */
  readonly isLogging: boolean;
  /** Whether observers can connect to this server, which may be Apache's. Absent if not. */
  readonly servesObservers?: boolean;
  /** Whether clients with pending requests have stayed connected. Absent if not. */
  readonly retainsClients?: boolean;
  /** This server's support of ClickHouse Keeper's requests. Default `NO_KEEPER`. */
  readonly keeper?: KeeperCapabilities | undefined;
  /** Version of the last seen quorum configuration. */
  readonly configVersion: Int64;
  readonly tickTimeMs: number;
  /** Time limit for a silent leader until this server serves clients, in ticks (`initLimit`). */
  readonly initLimitTicks: number;
  /** Time limit for a silent leader while this server serves clients, in ticks (`syncLimit`). */
  readonly syncLimitTicks: number;
  /**
   * Time in ms for which this server waits at least for a silent leader before it serves, and at
   * most for its first packet. Null or absent for `initLimit`, if the leader may not be Okapi.
   */
  readonly startLimitMs?: number | null;
};

/** Reason for which a learner does not replace its history with that of the leader. */
export type Rejection = {
  readonly conflict: LineageConflict | 'later epoch';
  readonly leaderEpoch: number;
  readonly historyEpoch: number;
};

/** What a learner tells its leader in the reply to each PING. */
export type PingReport = LearnerReport & {
  /** The sessions of this server's clients that were active since the last report. */
  readonly touched: readonly TouchedSession[];
};

/**
 * Operations that a learner requests from its driver. A write is durable when its completion is
 * reported, for example by `onAcceptedEpochWritten`. Whenever the machine stops, the history on
 * disk must be a prefix of a leader's history or a complete snapshot.
 */
export interface LearnerEffects {
  /** Sends encoded packets to the leader. */
  send(packets: Buffer): void;
  /** Passes what was sent to the network now, ahead of the replies to clients in this turn. */
  flush(): void;
  /** @param ids ids of the epochs in the leader's history, including its own */
  writeAcceptedEpoch(epoch: number, ids: EpochIds): void;
  writeCurrentEpoch(epoch: number, ids: EpochIds): void;
  /** Removes the transactions above `zxid` permanently. The driver replies with `onTruncated`. */
  truncate(zxid: Zxid): void;
  /**
   * Receives a snapshot of `zxid`, which follows on the stream with its signature. It replaces the
   * history in memory and on disk, atomically. The driver replies with `onSnapshotStored`.
   */
  receiveSnapshot(zxid: Zxid): void;
  /**
   * Adds a transaction to the history and logs it. The driver calls `onDurable` when it is on disk.
   * `txn` is a view of a buffer that is not changed afterwards. For a witness, it is empty unless
   * the transaction changes the ensemble; the driver then calls `onDurable` when `zxid` is on disk.
   */
  append(zxid: Zxid, txn: Buffer): void;
  /**
   * Applies the history up to `zxid`, which a quorum has.
   *
   * @param designatedLeader sid of the leader of the new ensemble, if the transaction `zxid`
   *   changes the ensemble; else null
   */
  commit(zxid: Zxid, designatedLeader: Int64 | null): void;
  /**
   * Puts the last proposed change of the ensemble into force, because it is committed. Called after
   * `commit`, or without it if this server does not serve clients yet.
   */
  activate(designatedLeader: Int64): void;
  /**
   * Reports the quorum configuration that the leader has last seen. Null if the leader did not send
   * one.
   */
  configure(text: Buffer | null): void;
  /** Starts serving clients, because the state is up to date. */
  serve(): void;
  /** Returns what the reply to a PING reports. The side protocols get the PING after the reply. */
  report(): PingReport;
  /**
   * Reports that this server's history and the leader's are from different ensembles. `ended`
   * follows.
   */
  rejected(why: Rejection): void;
  /**
   * Reports that this server has stopped following. The driver closes the connection. No call
   * follows.
   */
  ended(why: string): void;
}

/** Processing of transactions, which differs between followers and observers. */
export interface LearnerRole {
  /** Starts with a history that equals the leader's up to `zxid`. */
  begin(zxid: Zxid): void;
  onProposal(zxid: Zxid, txn: Buffer): void;
  /** Handles a commit. Returns the reason if it is invalid; else null. */
  onCommit(zxid: Zxid): string | null;
  onInform(zxid: Zxid, txn: Buffer): string | null;
  onDurable(zxid: Zxid): void;
  /** Starts to acknowledge transactions, because NEWLEADER is acknowledged. */
  acknowledge(): void;
  /** Zxid up to which a quorum has the history. */
  readonly committed: Zxid;
}
