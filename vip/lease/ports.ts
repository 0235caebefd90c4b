import type { MonotonicClock } from '../../lib/clock.ts';

/**
 * Monotonic time and timers of the agent. It may pause while the whole machine is stopped, and
 * differ by 0.5 % from real time. It never jumps, and the wall clock does not change it.
 */
export type Clock = MonotonicClock;

/** Result of reading a node. */
export type ReadResult =
  | { readonly kind: 'node'; readonly version: number; readonly data: Uint8Array }
  | { readonly kind: 'missing' }
  /** The ACL rejects this machine: the node belongs to machines with another password. */
  | { readonly kind: 'refused' }
  /** No server replied. */
  | { readonly kind: 'unknown' };

/**
 * Result of a write. Only `written` is a proof. After any other result, the write may have been
 * executed, or may still be: an answer was lost, or another copy of the request is on its way.
 */
export type WriteResult =
  | {
      readonly kind: 'written';
      /** The new version of each node, in the order of the changes. */
      readonly versions: readonly number[];
      /** Time of the write in ms since 1970, by the clock of the ensemble's leader. */
      readonly wallMs: number;
    }
  /** A node has another version than expected, or does not exist. */
  | { readonly kind: 'conflict' }
  | { readonly kind: 'refused' }
  | { readonly kind: 'unknown' };

export type NodeChange = {
  readonly path: string;
  /** Version that the node must have; −1 for any. */
  readonly version: number;
  readonly data: Uint8Array;
};

/**
 * The ensemble, through sessions whose end means nothing: all nodes are persistent.
 *
 * Every callback comes later, never from within the call. Each result comes exactly once, within
 * `requestLimitMs` (server-connection.ts): a request without a reply then ends as `unknown`.
 */
export interface Ensemble {
  /**
   * Reads a node, and watches it if it exists. After the result, `onChanged` comes at most once:
   * the node has changed since, or it is unknown whether it has, because the watch was lost with
   * its connection. The reader then reads again.
   */
  read(path: string, onResult: (result: ReadResult) => void, onChanged: () => void): void;
  /**
   * Replaces the data of all nodes in one transaction, or of none. The same request may be sent to
   * several servers: the versions see to it that it is executed once.
   */
  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void;
  /**
   * Creates a persistent node with an ACL that admits only machines with the same password, and its
   * parents for all machines. Has no effect if it exists.
   *
   * @param access `public` lets every client read and write the node
   */
  create(path: string, data: Uint8Array, onDone: () => void, access?: 'public'): void;
}

/**
 * The kernel's packet filter in front of all addresses of one instance. It is what keeps two
 * machines from answering: the agent may be stopped or killed at any moment, also between two
 * orders, and then the kernel silences the addresses alone.
 *
 * The filter drops everything to and from an address, ARP and neighbour discovery included, unless
 * the address is in a set with timeouts. Nothing but `refresh` puts it there.
 *
 * Orders are executed in the order in which they were given. `onDone` comes exactly once for each,
 * later, never from within the call: true if the kernel has confirmed it; false if it was rejected
 * or if its fate is unknown.
 */
export interface Fence {
  /**
   * Prepares the filter: from then on it drops as described. It keeps the timeouts that an earlier
   * agent of this machine has set, so that a restart interrupts nothing. Reports whether all
   * addresses pass at this moment; false also if this is unknown.
   */
  prepare(onDone: (isOpen: boolean) => void): void;
  /**
   * Adds the permit to the kernel's set of permits, where it ends by itself after PERMIT_MS
   * (lease-timing.ts). A permit admits only the `refresh` with the same number.
   *
   * @param permit number of 32 bits that no other permit has, of this agent or an earlier one
   */
  permit(permit: number, onDone: (isDone: boolean) => void): void;
  /**
   * In one transaction of the kernel: deletes the permit, and lets all addresses pass for
   * `timeoutMs` from the moment of the transaction, whatever their timeouts were before. If the
   * permit has ended, the transaction fails as a whole and changes nothing.
   *
   * So an agent that was stopped after it had computed `timeoutMs` cannot open the addresses too
   * late: `timeoutMs` is computed after the permit was confirmed, and allows for its whole life.
   */
  refresh(permit: number, timeoutMs: number, onDone: (isDone: boolean) => void): void;
  /**
   * In one transaction of the kernel: removes all addresses of the instance from the set, and all
   * permits (those of other instances may go, too: they ask again). After true, nothing passes,
   * and no earlier `refresh` can open the addresses any more, not even one that waits in a child
   * process of an agent that was killed. The record is freed only after true, or after the lease.
   */
  silence(onDone: (isDone: boolean) => void): void;
}

/** The addresses of one instance on this machine's interfaces. The fence decides who answers. */
export interface Addresses {
  /**
   * Adds the addresses where they are missing and limits their lifetime to `validMs`, rounded up.
   * Called after every `refresh`. If they were missing, announces them. `onDone` comes once, later,
   * when they are in place or that has failed: the next call tries again.
   */
  keep(validMs: number, onDone: () => void): void;
  /** Removes the addresses, also those that an earlier agent has left. The fence is closed. */
  remove(): void;
}

/** A question of a holder that cannot reach the ensemble, see `Peers`. */
export type GrantRequest = {
  /** Number of the question; a grant repeats it, and counts for no other. */
  readonly round: number;
  readonly leaseMs: number;
};

/**
 * The other machines, directly: datagrams that are signed with the password. They may be lost,
 * late, or arrive twice.
 */
export interface Peers {
  /** Sends a question to every machine of `LeaseSettings.peers`. */
  ask(request: GrantRequest): void;
  /** Sends a grant to the machine that asked. */
  grant(peer: string, round: number): void;
}
