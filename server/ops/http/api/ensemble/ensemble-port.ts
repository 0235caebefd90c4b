import type { Address } from '../../../../../health/address.ts';
import type { EnsemblePorts } from '../../../../../health/ensemble-ports.ts';
import type { EnsembleHints } from '../../../../../health/learned-ensemble.ts';
import type { TreeReader } from '../../../../../subtree/tree/tree-port.ts';
import type { ActionCall } from '../../../admin/actions.ts';
import type { ApiAdvice } from '../ensemble-types.ts';

/**
 * How a console reaches its ensemble, without credentials. A server and `okapi console` each have
 * one, and one `EnsembleApi` on it, which does all the rest.
 */
export interface EnsembleSource {
  /** What people call the ensemble. */
  readonly name: string | null;
  /** Returns what is known of the members before they are asked. */
  hints(): EnsembleHints;
  /** Returns the origins of a member's ports for clients. Default: the one that is asked. */
  originsOf?(address: Address): readonly string[];
  readonly servers: EnsemblePorts;
  /** Returns true if a server is known to be Okapi, so that it gets no four-letter word at all. */
  isOkapi?(address: Address): boolean;
  /** Returns the session of the console itself, as in `0x1f00`, which `top` leaves out. */
  ownSession?(): string | null;
  /** Returns the wall-clock time in ms. */
  nowMs(): number;
  /** Resolves after `ms`, and does not keep the process alive. */
  pause(ms: number): Promise<void>;
}

/** The reply of a member, or why there is none, as in `zk2:2181 does not answer`. */
export type MemberReply =
  | { readonly status: number; readonly text: string }
  /** `isUnsent`: the member has certainly not received the request. */
  | { readonly problem: string; readonly isUnsent?: boolean };

/** What one caller may do with the members. */
export interface EnsembleCaller {
  /** Null without a token or the super user's credentials. */
  readonly admin: AdminRequests | null;
  /** Says how to get admin credentials, as in `log in with the admin token`. */
  readonly adminRemedy: string;
  /** Returns whether the caller may see the reply to a word; equal for equal admin credentials. */
  allowsWord(word: string): boolean;
  /** Returns the tree with the caller's rights. Throws ApiError. */
  openTree(): TreeReader;
  /** Prefix of the caller's paths on the servers; empty without a chroot. */
  readonly chroot: string;
  /** Resolves with the findings about the machine of this console's server, if it has one. */
  findings(): Promise<ApiAdvice>;
}

/**
 * Sends requests with a caller's admin credentials, to addresses at which members have proven their
 * ids. No method rejects.
 */
export interface AdminRequests {
  /** Callers with the same key have the same rights on all members, and share replies. */
  readonly key: string;
  get(path: string, address: Address): Promise<MemberReply>;
  perform(call: ActionCall, address: Address): Promise<MemberReply>;
}

/** The members that keep a log, other than the server of this console. */
export type AskedMembers = {
  readonly members: readonly {
    readonly name: string;
    readonly get: (path: string) => Promise<MemberReply>;
  }[];
  readonly unreachable: readonly string[];
};
