import type { Int64 } from 'jute-ts';
import type { GivenSetting } from '../../../config/given-settings.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { ServerStatus } from '../../server-status.ts';
import type { ActionHost } from './actions.ts';

/** The server, as commands use it. While it loads its data, there is another host. */
export interface CommandHost extends ActionHost {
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
  readonly transfers: DatabaseTransfers;
}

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
