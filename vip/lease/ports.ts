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

/** Result of listing the children of a node. */
export type ListResult =
  | { readonly kind: 'node'; readonly names: readonly string[] }
  | Exclude<ReadResult, { kind: 'node' }>;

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

export interface ListedEnsemble extends Ensemble {
  /** As `read`, for the names of a node's children. */
  list(path: string, onResult: (result: ListResult) => void, onChanged: () => void): void;
}

/**
 * Receives the result of an order: true if the kernel has confirmed it; false if it was rejected or
 * its fate is unknown.
 */
export type OnOrder = (isDone: boolean, failure?: OrderFailure) => void;

export type OrderFailure = {
  /** Whether it was cancelled or came too late, without a fault of the kernel. */
  readonly isObsolete?: boolean;
  /** Whether no part of it has reached the kernel, or ever will. */
  readonly isUnsent?: boolean;
};

/**
 * The packet filter in front of all addresses of one instance. It is what keeps two machines from
 * answering: the agent may be stopped or killed at any moment, also between two orders, and then
 * the kernel silences the addresses alone.
 *
 * Results come in the order of the calls: exactly once for each, never from within its own call.
 */
export interface Fence {
  /**
   * Prepares the filter. It keeps the timeouts that an earlier agent of this machine has set, so
   * that a restart interrupts nothing. Reports whether all addresses pass at this moment; false
   * also if this is unknown.
   */
  prepare(onDone: (isOpen: boolean) => void): void;
  /**
   * Lets the addresses pass until shortly before `endMs`, whatever their timeouts were before.
   * However late it is executed, it lets nothing pass from `endMs` on.
   */
  open(endMs: number, onDone: OnOrder): void;
  /**
   * After true, nothing passes, and no earlier order can open the addresses any more, not even one
   * that waits in a child process of an agent that was killed. The record is freed only after true,
   * or after the lease.
   */
  silence(onDone: OnOrder): void;
}

/** The addresses that a gate is to let pass, and the time until which all their leases last. */
export type GatePlan = { readonly addresses: ReadonlySet<string>; readonly endMs: number };

/** One timeout in the packet filter for any number of addresses. */
export interface Gate {
  /** As `Fence.open`. Calls `plan` at the last moment, once for each transaction. */
  open(plan: () => GatePlan, onDone: OnOrder): void;
}

/** One transaction of the packet filter. Its parts take effect in this order. */
export type FenceChange = {
  /**
   * The permit to use up: if it has ended, the transaction fails as a whole. Null deletes all
   * permits instead, and is only for a transaction that opens nothing.
   */
  readonly permit: number | null;
  /** Gates that are open for `timeoutMs` from now on, with the addresses to put behind them. */
  readonly gates: readonly {
    readonly gate: string;
    readonly timeoutMs: number;
    readonly join: readonly string[];
  }[];
  /** Addresses that lose their own timeout, and their place behind a gate. */
  readonly close: readonly { readonly address: string; readonly gate: string | null }[];
  /** The new timeouts in ms of some of those addresses. */
  readonly open: ReadonlyMap<string, number>;
  /** A permit to add, which ends by itself after PERMIT_MS (lease-timing.ts); null for none. */
  readonly nextPermit: number | null;
};

/**
 * The kernel's packet filter in front of all addresses of an agent. An address passes while its own
 * timeout runs, or that of a gate which it is behind. Each callback comes once, later.
 */
export interface PacketFilter {
  /**
   * Deletes the permits of earlier agents. Reports the addresses that pass and would stop with
   * `install`, and until when they pass at least.
   */
  takeOver(
    onDone: (inherited: readonly { readonly address: string; readonly endMs: number }[]) => void,
  ): void;
  /** Installs the rules, if they have changed. The first call empties the gates. */
  install(onDone: () => void): void;
  /** Returns whether addresses pass by their own timeouts; false also if this is unknown. */
  passes(addresses: readonly string[]): boolean;
  change(change: FenceChange, onDone: (isDone: boolean) => void): void;
}

/** The addresses of one instance on this machine's interfaces. The fence decides who answers. */
export interface Addresses {
  /**
   * Adds the addresses where they are missing and limits their lifetime to `validMs`, rounded up.
   * Called after every `open`. If they were missing, announces them. `onDone` comes once, later,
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

/** Receives what other machines send. */
export type PeerEvents = {
  readonly onAsked: (peer: string, request: GrantRequest) => void;
  readonly onGranted: (peer: string, round: number) => void;
};
