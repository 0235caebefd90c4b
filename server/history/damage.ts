import type { Zxid } from '../../protocol/zxid.ts';

/** What a member knows it has lost. It counts towards no quorum until it has caught up. */
export type Damage = {
  /**
   * Whether only a quorum of intact members can repair it, because its files do not show how far
   * its history reached. Otherwise its data loads, and the end is missing.
   */
  readonly needsQuorum: boolean;
  /** A write that it has committed and lost; null if it knows none. */
  readonly committed: Zxid | null;
  /** The place, the problem, and the remedy without a quorum. Other servers do not receive it. */
  readonly text: string;
};
