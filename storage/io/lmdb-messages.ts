import type { CheckpointTable } from '../ports.ts';
import type { LmdbAccess } from './lmdb-view.ts';

/**
 * Number of lists of records that are requested in advance, so that the worker reads while the main
 * thread builds the tree.
 */
export const LISTS_AHEAD = 3;

/** Data for the start of the worker. */
export type LmdbWorkerData = {
  readonly directory: string;
  readonly access: LmdbAccess;
  /**
   * Whether this process uses the checkpoint for the first time. If so, earlier crashes must be
   * checked.
   */
  readonly isFirst: boolean;
};

/** Requests from the store to its worker. */
export type LmdbRequest =
  | { readonly kind: 'open' }
  /** Opens the environment for changes, and creates it if it does not exist. */
  | { readonly kind: 'prepare' }
  | { readonly kind: 'read'; readonly table: CheckpointTable }
  /**
   * Requests the next list of records for `read`. `isKept` is true if the main thread keeps the
   * memory of the list before the last `LISTS_AHEAD` ones, which is otherwise used for this list.
   */
  | { readonly kind: 'more'; readonly isKept: boolean }
  | { readonly kind: 'begin'; readonly base: Uint8Array | null }
  | { readonly kind: 'changes'; readonly list: Uint8Array }
  | { readonly kind: 'commit'; readonly meta: Uint8Array }
  | { readonly kind: 'abort' }
  /** Closes the environment, so that its directory can be moved. */
  | { readonly kind: 'release' };

/** Messages from the worker. */
export type LmdbAnswer =
  /**
   * `open`, `prepare`, `begin`, `commit`, `abort` or `release` is done. `meta` is set for `open`.
   */
  | { readonly kind: 'done'; readonly meta: Uint8Array | null }
  | {
      readonly kind: 'failed';
      readonly problem: string;
      readonly isDamage: boolean;
      /** Whether LMDB cannot be used in this place, whatever is stored there. */
      readonly isUnavailable: boolean;
      /** Code of the system error, as in EACCES; null for other errors. */
      readonly code: string | null;
    }
  /**
   * A list of puts of the table that is being read, in shared memory; see LmdbRecords. The last
   * list is empty. `isIntact` is true if all records match their checksums.
   */
  | { readonly kind: 'records'; readonly list: Uint8Array; readonly isIntact: boolean }
  /** Changes of `bytes` bytes have left the worker's memory. */
  | { readonly kind: 'written'; readonly bytes: number };
