import type { Id } from '../../../../protocol/generated/data.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import type { HistoryCall } from '../../../../subtree/api/api-query.ts';
import type { ZnodeCaller } from '../caller-access.ts';

/** What the API needs from a server whose data is loaded. Methods fail with ApiError. */
export interface ApiBackend {
  /** Whether the available memory is below its low-water mark. */
  readonly isMemoryLow: boolean;
  /** Returns the identities of the connection that has this ticket; null if there is none. */
  idsOfTicket(ticket: string): readonly Id[] | null;
  /**
   * Resolves with a zxid that is committed, is in the log, and includes all completed writes. Fails
   * with NO_AUTH unless the ACLs at that zxid let the caller read `top`, or its nearest ancestor.
   */
  committed(caller: ZnodeCaller, top: string): Promise<Zxid>;
  /** Resolves when the authors of all applied transactions are in their files, or after 1 s. */
  authorsWritten(): Promise<void>;
  /** Returns the bits of `PresentRight` for each path. */
  presentRights(caller: ZnodeCaller, paths: readonly string[], since: Zxid): Uint8Array;
}

export type HistoryJob = {
  readonly call: HistoryCall;
  /** Identities of the caller. */
  readonly ids: readonly Id[];
  readonly address: string;
  /** Whether the caller is an administrator, who sees as far back as the files reach. */
  readonly isAdmin: boolean;
  /** Whether an old value needs an ACL entry that names the caller. */
  readonly isNamedOnly: boolean;
  /** Later transactions are ignored. */
  readonly upTo: Zxid;
  readonly presentRights: (paths: readonly string[], since: Zxid) => Uint8Array;
  /** Ends the job. */
  readonly signal: AbortSignal;
};

/** Reads the past outside of the main thread. */
export interface HistoryRunner {
  /**
   * Yields the body of the reply in chunks of whole lines, and fails with ApiError. A chunk is
   * produced when the previous one was taken.
   */
  run(job: HistoryJob): AsyncGenerator<Uint8Array>;
}
