import type { ClientAddress } from '../../../election/membership/server-line.ts';

/** `clientPort`, or `secureClientPort`. */
export type ClientPortKind = 'plain' | 'secure';

/** The methods of the server that a member of an ensemble and its roles call. */
export interface MemberHost {
  /** Whether this server is going to remain, so that it may become the leader by a hand-over. */
  canTakeOver(): boolean;
  /** Called when a change of the ensemble opens or moves a client port, or closes it (null). */
  moveClientPort(kind: ClientPortKind, address: ClientAddress | null): void;
  /** Called when the committed or the proposed members have changed. */
  onMembersChanged(): void;
  /** Called when the server cannot continue. */
  fatal(error: Error, what: string): void;
}
