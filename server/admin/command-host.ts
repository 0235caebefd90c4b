import type { Int64 } from 'jute-ts';
import type { GivenSetting } from '../../config/given-settings.ts';
import type { ListeningPort } from '../../health/member-report.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import type { ServerStatus } from './server-status.ts';

/** The server, as commands use it. While it loads its data, there is another host. */
export interface CommandHost {
  status(): ServerStatus;
  readonly settings: readonly GivenSetting[];
  resetStats(): void;
  resetConnectionStats(): void;
  resetObserverStats(): void;
  setTraceMask(mask: Int64): void;
  /**
   * Closes about `percentage` % of the connections, each when its requests have replies. Returns
   * the number.
   */
  shedConnections(percentage: number): number;
  /**
   * Ends a session as if it had expired, and writes that to the log and the audit log. With
   * `force`, it does not wait until no server can confirm the session.
   */
  endSession(
    session: Int64,
    by: Operator,
    options?: { readonly force?: boolean },
  ): Promise<SessionEnd>;
  /** Replaces the generated admin token, and writes that to the log and the audit log. */
  rotateToken(by: Operator): Promise<TokenRotation>;
  readonly transfers: DatabaseTransfers;
  /** Null while the data is loaded, and on a standalone server. */
  readonly maintenance: Maintenance | null;
}

/** Who has sent a command, for the audit log. */
export type Operator = { readonly user: string; readonly ip: string };

/** `notLeader`: only the leader ends the sessions of the ensemble. */
export type SessionEnd = 'ended' | 'unknown' | 'notLeader' | 'unconfirmed';

/**
 * `configured`: the server has `http.tokenFile`. `notLeader`: only the leader replaces a token that
 * the members share.
 */
export type TokenRotation =
  | {
      /** The servers that have not stored the new token, and may still accept the old one. */
      readonly pending: readonly number[];
      /** Whether this member has replaced a token of its own, which leaves those of the others. */
      readonly isLocal: boolean;
    }
  | 'configured'
  | 'notLeader';

/** Reason for which a command was not executed, and the HTTP status. */
export type TransferRefusal = {
  readonly status: 429 | 500 | 501 | 503 | 507;
  readonly reason: string;
};

/** A snapshot file that was written for a request. */
export type SnapshotDownload = {
  /** zxid of the last transaction in it. */
  readonly zxid: Zxid;
  /** Size of the file. */
  readonly bytes: number;
  read(): AsyncIterable<Uint8Array>;
};

/** Transfers all data of a server. */
export interface DatabaseTransfers {
  takeSnapshot(): Promise<SnapshotDownload | TransferRefusal>;
  /**
   * Replaces the data by that of a snapshot file. Returns the zxid of its last transaction. After a
   * refusal, nothing has changed.
   */
  restore(
    file: AsyncIterable<Uint8Array>,
    options: { readonly areClientsStopped: boolean },
  ): Promise<{ readonly zxid: Zxid } | TransferRefusal>;
}

/** Moves the leadership or the clients of a member, at the request of an operator. */
export interface Maintenance {
  /**
   * Makes another server lead: `to`, or any if it is null. `ms` is the time in which nobody could
   * write, at most.
   */
  handOver(
    to: number | null,
  ): Promise<{ readonly leader: number; readonly ms: number } | { readonly refusal: string }>;
  /** Moves all clients to other servers within about `overMs`. Returns their number. */
  drain(overMs: number): number;
  /** Returns the client port that a member has told; null if it has told none. */
  clientPortOf(id: number): ListeningPort | null;
  /** Accepts clients again. */
  endDrain(): void;
  /** Distributes the clients evenly over the members. Null if this server does not lead. */
  rebalance(): Promise<{
    readonly servers: readonly { readonly id: number; readonly clients: number }[];
    readonly target: number;
    readonly moving: number;
  }> | null;
}
