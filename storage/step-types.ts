/** Transactions as the logs have them, from which the actions of clients are recognized. */
import type { Int64 } from 'jute-ts';
import type { ACL } from '../protocol/generated/data.ts';
import type { Zxid } from '../protocol/zxid.ts';

/** The transactions between two gaps. One call at a time. */
export interface StepLog {
  /** Returns a number that has the order of the zxids. */
  placeOf(zxid: Zxid): number;
  /** @param zxid of a logged transaction */
  at(zxid: Zxid): Promise<Step>;
  /** Yields transactions, the nearest first. Backwards, it can stop where the session began. */
  find(query: StepQuery): AsyncGenerator<Step>;
}

export type StepPoint = {
  readonly zxid: Zxid;
  readonly place: number;
  readonly wallMs: number;
  readonly session: Int64;
};

/** A transaction. */
export type Step = StepPoint & {
  readonly isMulti: boolean;
  /** Whether it may have ended because it was full. */
  readonly isLarge: boolean;
  /** Whether it has failed with NOTEMPTY. The log does not say at which znode. */
  readonly isRefusal: boolean;
  /** The deepest path that is, or is above, each changed znode. */
  readonly top: string;
  readonly ops: readonly {
    readonly op: 'create' | 'set' | 'acl' | 'delete';
    readonly path: string;
    readonly acl: readonly ACL[];
    /** The raw ephemeralOwner of a create. */
    readonly owner: Int64;
  }[];
};

/**
 * 'create' selects the creates of all sessions; the others, those of one. 'batch': a create or set
 * in a multi or a large transaction. 'refusal' is always below `/`.
 */
export type StepKind = 'create' | 'delete' | 'acl' | 'batch' | 'refusal';

export type StepSelector = { readonly kind: StepKind } & (
  | { readonly at: string }
  | { readonly below: string }
);

export type StepQuery = {
  /** Gives the session, and is not yielded. */
  readonly from: StepPoint;
  readonly direction: 1 | -1;
  readonly wanted: readonly StepSelector[];
  /** Are yielded at least as far as the last of `wanted`. */
  readonly beside?: readonly StepSelector[];
  /** The last place. */
  readonly until?: number;
};
