import type { Term } from './lease-record.ts';
import type { GrantRequest, NodeChange, ReadResult, WriteResult } from './ports.ts';

/** What the checks say about this machine. */
export type Health = {
  /** Priority with the weights of all checks. */
  readonly priority: number;
  /** Whether a failed check has lowered the priority. */
  readonly hasLostPoints: boolean;
  /** Whether a check without weight or the kernel fails: the machine must hold nothing. */
  readonly isFaulty: boolean;
  /** The part of the kernel that fails; absent if none does. */
  readonly kernelFault?: 'fence' | 'address';
  /** Whether the machine does not preempt, after a fault that may persist; absent if it does. */
  readonly isOnProbation?: boolean;
  /** Whether the startup delay still runs: the machine is a backup, and takes nothing. */
  readonly isDelayed?: boolean;
};

/** A confirmed beat of this machine's `Heartbeat`. */
export type Beat = {
  readonly term: Term;
  /** End of the leases that it extends. */
  readonly endMs: number;
  /** The lease time to write into a record that names the term. */
  readonly recordLeaseMs: number;
};

/** The conditions on which an agent leaves its lease and its fence to the heartbeat. */
export type Carriage = {
  /** The term that its record names. */
  readonly term: number;
  /** End of the record's own lease time, beyond which no beat extends the lease. */
  readonly limitMs: number;
  /** Time before the end of the last beat at which the agent must decide again. */
  readonly leadMs: number;
};

export type LeaseInput =
  /** First input, after `Fence.prepare`. */
  | { readonly kind: 'start'; readonly isOpen: boolean }
  /** `deadline` has been reached, or the heartbeat has changed. */
  | { readonly kind: 'timeout' }
  | { readonly kind: 'read'; readonly path: string; readonly result: ReadResult }
  | { readonly kind: 'changed'; readonly path: string }
  | { readonly kind: 'created'; readonly path: string }
  /** Result of the last `write`. */
  | { readonly kind: 'written'; readonly result: WriteResult }
  /** Result of the oldest order to the fence that has none yet. */
  | { readonly kind: 'fence'; readonly isDone: boolean; readonly isUnsent: boolean }
  /** The fence was installed again, and is closed. */
  | { readonly kind: 'fenceRepaired' }
  /** A term of `watchTerms` extends no lease any more. */
  | { readonly kind: 'termOver'; readonly term: Term }
  /** The record must be renewed now, also if the heartbeat carries the lease. */
  | { readonly kind: 'renew' }
  /** Nothing is taken before the first one. */
  | { readonly kind: 'health'; readonly health: Health }
  /**
   * Whether the address answers from a machine that has no lease, such as one with keepalived. It
   * is not taken as long as this is so.
   */
  | { readonly kind: 'occupied'; readonly isOccupied: boolean }
  /** Command to move the addresses to the machine of this name; null for any but the holder. */
  | { readonly kind: 'move'; readonly to: string | null }
  /** The programs of this machine have ended after it had lost the addresses unnoticed. */
  | { readonly kind: 'toldLate' }
  /** Command to hand over and stop. The state `stopped` is the last output. */
  | { readonly kind: 'leave' }
  | { readonly kind: 'asked'; readonly peer: string; readonly request: GrantRequest }
  | { readonly kind: 'granted'; readonly peer: string; readonly round: number };

export type LeaseOutput =
  | { readonly kind: 'read'; readonly path: string }
  | { readonly kind: 'create'; readonly path: string; readonly data: Uint8Array }
  /** At most one at a time. */
  | { readonly kind: 'write'; readonly changes: readonly NodeChange[]; readonly hasTerm: boolean }
  /** A write whose result is not needed. */
  | { readonly kind: 'post'; readonly changes: readonly NodeChange[] }
  /** Replaces the terms of other machines whose end is to be reported. */
  | { readonly kind: 'watchTerms'; readonly terms: readonly Term[] }
  /** The heartbeat keeps the fence open, until the next step. */
  | { readonly kind: 'carry'; readonly carriage: Carriage; readonly isAgain: boolean }
  | { readonly kind: 'open'; readonly endMs: number }
  | { readonly kind: 'silence' }
  | { readonly kind: 'keepAddresses'; readonly validMs: number; readonly hasTerm: boolean }
  | { readonly kind: 'removeAddresses' }
  | { readonly kind: 'ask'; readonly request: GrantRequest }
  | { readonly kind: 'grant'; readonly peer: string; readonly round: number }
  | ({ readonly kind: 'state' } & LeaseState)
  /** The programs of the holder are to run again, see `MoveRequest`. */
  | { readonly kind: 'repeat' }
  | { readonly kind: 'problem'; readonly problem: LeaseProblem | null };

/** State of an instance on this machine, for notifications. */
export type LeaseState = {
  readonly state: 'master' | 'backup' | 'fault' | 'stopped';
  /** Epoch of the last lease that this machine knows. */
  readonly epoch: number;
  /** Name of the previous holder; '' if there was none. */
  readonly previous: string;
  /** Reason for the change, as text. */
  readonly why: string;
  /** Whether another machine may have taken the addresses before; absent if not. */
  readonly isLate?: true;
};

/**
 * What keeps this machine from ever taking the addresses:
 * - `password`: the nodes belong to machines with another password;
 * - `not a member`: the holder asks its peers for grants, and does not know this machine.
 */
export type LeaseProblem = 'password' | 'not a member';
