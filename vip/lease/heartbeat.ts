import type { Timer } from '../../lib/clock.ts';
import { decodeHeartbeat, encodeHeartbeat, NO_HEARTBEAT } from './heartbeat-node.ts';
import type { Beat, Carriage } from './lease-events.ts';
import { addressIntervalMs, RETRY_MS, recordLeaseMs, renewalIntervalMs } from './lease-timing.ts';
import type { Clock, Ensemble, Gate, GatePlan, ReadResult, WriteResult } from './ports.ts';

export type HeartbeatOptions = {
  /** Its node. If that belongs to another machine or password, a number is appended. */
  readonly path: string;
  /** See `HeartbeatNode.owner`. */
  readonly owner: string;
  readonly leaseMs: number;
};

/** The lease of one instance, as the heartbeat knows it. Its `LeaseDriver` keeps the fields. */
export type SharedLease = {
  /** Its addresses in the fence. */
  readonly addresses: readonly string[];
  /** Set while the agent leaves the lease and the fence to the heartbeat. */
  carriage: Carriage | null;
  /** Time until which the gate may have been opened for it. The heartbeat sets it. */
  gateEndMs: number;
  /** Time since which the agent is idle, see `LeaseAgent.isIdle`; null if it is not. */
  idleSinceMs: number | null;
  /** Time from which the lifetime of its addresses must be extended. */
  keepAtMs: number;
  /** Lets the agent decide again. */
  readonly wake: () => void;
  readonly keepAddresses: () => void;
};

/**
 * Renews the leases of many instances with one write, the *beat*, and keeps their addresses open
 * with one gate. The instances have one lease time and one password. Their records name the node
 * and the *term* of the heartbeat.
 *
 * Invariants, see "Virtual IP leases" in docs/internals/invariants.md:
 * - A beat replaces only a version of the node that has its owner and term, and is not revoked.
 * - The gate is opened for a lease time from when a confirmed beat was sent, and only for leases
 *   whose record names the term of that beat and lasts at least as long.
 */
export class Heartbeat {
  readonly #options: HeartbeatOptions;
  readonly #clock: Clock;
  readonly #ensemble: Ensemble;
  readonly #gate: Gate;
  /** By node: the leases whose record may name the present term. */
  readonly #claims = new Map<string, SharedLease>();
  /** The leases that have been carried in the present term, and may still be. */
  readonly #carried = new Set<SharedLease>();
  #nodeCount = 0;
  #pathNumber = 1;
  #term = 0;
  /** Version of the node after the last known write of the term; null before the term begins. */
  #version: number | null = null;
  #beat: Beat | null = null;
  #isRunning = false;
  #beatTimer: Timer | null = null;
  #wakeTimer: Timer | null = null;
  /** Time up to which the turns of the addresses have been served. */
  #keptUntilMs = 0;
  #gateState: 'idle' | 'opening' | 'opening, and due again' = 'idle';
  /** Time of the first order to the gate since the last one that has succeeded; null for none. */
  #gateOrderedMs: number | null = null;

  constructor(
    options: HeartbeatOptions,
    ports: { readonly clock: Clock; readonly ensemble: Ensemble; readonly gate: Gate },
  ) {
    this.#options = options;
    this.#clock = ports.clock;
    this.#ensemble = ports.ensemble;
    this.#gate = ports.gate;
  }

  /** The last confirmed beat; null if there is no term. */
  get beat(): Beat | null {
    return this.#beat;
  }

  /** Longest time between two extensions of the lifetime of an address. */
  get addressIntervalMs(): number {
    return addressIntervalMs(this.#options.leaseMs, this.#nodeCount);
  }

  /** Sets the number of nodes that its instances have. 0 stops it: they renew their records. */
  setNodeCount(count: number): void {
    this.#nodeCount = count;
    if (count === 0) {
      this.#endTerm();
      if (this.#beatTimer !== null) this.#isRunning = false;
      this.#beatTimer?.cancel();
      this.#beatTimer = null;
    } else if (!this.#isRunning) {
      this.#isRunning = true;
      this.#read();
    }
  }

  /** Notes that records with the present term are about to be written. */
  claim(paths: readonly string[], lease: SharedLease): void {
    for (const path of paths) this.#claims.set(path, lease);
  }

  /** Notes that records have been replaced by ones without a term. */
  release(paths: readonly string[], lease: SharedLease): void {
    // A claim of another agent that is not idle is later than this write.
    for (const path of paths) {
      const claimant = this.#claims.get(path);
      if (claimant === lease || claimant?.idleSinceMs !== null) this.#claims.delete(path);
    }
  }

  /** Notes that a lease has got a `carriage`. @param isAgain whether it had one before its step */
  carry(lease: SharedLease, { isAgain }: { readonly isAgain: boolean }): void {
    this.#carried.add(lease);
    if (!isAgain) this.#openGate();
    if (this.#wakeTimer === null) this.#wakeLate();
  }

  get #path(): string {
    const { path } = this.#options;
    return this.#pathNumber === 1 ? path : `${path}:${this.#pathNumber}`;
  }

  /** Goes on after `delayMs`. One request or one timer is pending as long as it runs. */
  #after(delayMs: number, next: () => void): void {
    this.#isRunning = this.#nodeCount > 0;
    if (!this.#isRunning) return;
    this.#beatTimer = this.#clock.setTimer(Math.max(0, delayMs), () => {
      this.#beatTimer = null;
      next();
    });
  }

  #read(): void {
    this.#ensemble.read(
      this.#path,
      (result) => this.#onRead(result),
      () => {},
    );
  }

  #onRead(result: ReadResult): void {
    const again = (): void => this.#after(RETRY_MS, () => this.#read());
    if (result.kind === 'unknown') {
      again();
      return;
    }
    const { owner, leaseMs } = this.#options;
    const found = result.kind === 'node' ? decodeHeartbeat(result.data) : NO_HEARTBEAT;
    const isOwn = found.owner === owner && found.term === this.#term && !found.isRevoked;
    // Usually the reply to a beat was lost. A lower version is that of a restored backup.
    if (result.kind === 'node' && isOwn && result.version >= (this.#version ?? Infinity)) {
      this.#write(result.version);
      return;
    }
    // Another heartbeat uses the node, as when two machines have the same name.
    const isTaken = this.#beat !== null && found.term > this.#term && found.owner !== owner;
    this.#endTerm();
    if (result.kind === 'missing') {
      this.#ensemble.create(this.#path, encodeHeartbeat(NO_HEARTBEAT), again);
    } else if (result.kind === 'refused' || isTaken) {
      this.#pathNumber += 1;
      this.#after(renewalIntervalMs(leaseMs), () => this.#read());
    } else {
      this.#term = Math.max(this.#term, found.term);
      this.#write(result.version);
    }
  }

  #write(version: number): void {
    const sentMs = this.#clock.monotonicMs();
    const { owner, leaseMs } = this.#options;
    // Other machines must not wait for a record that no instance will renew or free.
    for (const { idleSinceMs } of this.#claims.values()) {
      if (idleSinceMs !== null && sentMs - idleSinceMs > leaseMs / 2) this.#endTerm();
    }
    if (this.#version === null) this.#term += 1;
    this.#version = version;
    const data = encodeHeartbeat({ owner, term: this.#term, isRevoked: false });
    this.#ensemble.write([{ path: this.#path, version, data }], (result) =>
      this.#onWritten(result, { sentMs, version }),
    );
  }

  #onWritten(
    result: WriteResult,
    sent: { readonly sentMs: number; readonly version: number },
  ): void {
    if (result.kind !== 'written') {
      if (result.kind === 'unknown') this.#after(RETRY_MS, () => this.#write(sent.version));
      else this.#after(0, () => this.#read());
      return;
    }
    const { leaseMs } = this.#options;
    const version = result.versions[0]!;
    const nextMs = sent.sentMs + renewalIntervalMs(leaseMs);
    this.#after(nextMs - this.#clock.monotonicMs(), () => this.#write(version));
    // The term has ended while the beat was in flight.
    if (this.#version === null || this.#nodeCount === 0) return;
    this.#version = version;
    this.#beat = {
      term: { path: this.#path, term: this.#term, leaseMs },
      endMs: sent.sentMs + leaseMs,
      recordLeaseMs: recordLeaseMs(leaseMs, this.#nodeCount),
    };
    for (const lease of this.#claims.values()) if (lease.carriage === null) lease.wake();
    if (this.#carried.size === 0) return;
    this.#openGate();
    this.#wakeLate();
  }

  #endTerm(): void {
    const leases = [...this.#carried];
    this.#carried.clear();
    this.#claims.clear();
    this.#version = null;
    this.#beat = null;
    this.#wakeTimer?.cancel();
    this.#wakeTimer = null;
    for (const lease of leases) lease.wake();
  }

  /** Wakes each carried lease when no beat has come by its `leadMs` before the end. */
  #wakeLate(): void {
    this.#wakeTimer?.cancel();
    this.#wakeTimer = null;
    const { leaseMs } = this.#options;
    const leftMs = (this.#beat?.endMs ?? 0) - this.#clock.monotonicMs();
    // No lease has a lead above half the lease time, and in normal times the next beat comes first.
    let leadMs = leftMs > leaseMs / 2 ? leaseMs / 2 : 0;
    const late: SharedLease[] = [];
    for (const lease of leadMs > 0 ? [] : this.#carried) {
      if (lease.carriage === null) continue;
      if (lease.carriage.leadMs >= leftMs) late.push(lease);
      else leadMs = Math.max(leadMs, lease.carriage.leadMs);
    }
    if (leftMs > 0) this.#wakeTimer = this.#clock.setTimer(leftMs - leadMs, () => this.#wakeLate());
    for (const lease of late) lease.wake();
  }

  #openGate(): void {
    if (this.#gateState !== 'idle') {
      this.#gateState = 'opening, and due again';
      return;
    }
    this.#gateState = 'opening';
    this.#gateOrderedMs ??= this.#clock.monotonicMs();
    this.#gate.open(
      () => this.#plan(),
      (isDone, failure) => {
        const isDue = this.#gateState !== 'opening';
        this.#gateState = 'idle';
        if (!isDone && !failure?.isObsolete) {
          this.#onGateFailed();
          return;
        }
        this.#gateOrderedMs = null;
        if (isDone) this.#keepAddresses();
        if (isDue) this.#openGate();
      },
    );
  }

  #plan(): GatePlan {
    this.#gateState = 'opening';
    const addresses = new Set<string>();
    const { endMs = 0, term } = this.#beat ?? {};
    for (const lease of this.#carried) {
      const { carriage } = lease;
      if (carriage === null) this.#carried.delete(lease);
      if (carriage === null || carriage.term !== term?.term || carriage.limitMs < endMs) continue;
      lease.gateEndMs = endMs;
      for (const address of lease.addresses) addresses.add(address);
    }
    return { addresses, endMs };
  }

  /** A permit expires now and then. If the gate stays shut, each lease finds out why by itself. */
  #onGateFailed(): void {
    const failingMs = this.#clock.monotonicMs() - (this.#gateOrderedMs ?? 0);
    if (failingMs < this.#options.leaseMs / 4) {
      this.#clock.setTimer(RETRY_MS, () => this.#openGate());
      return;
    }
    this.#gateOrderedMs = null;
    this.#endTerm();
  }

  #keepAddresses(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#keptUntilMs) return;
    // Several beats' turns at once cost less than waking `ip` for each.
    this.#keptUntilMs = nowMs + 0.7 * this.#options.leaseMs;
    for (const lease of this.#carried) {
      if (lease.carriage !== null && lease.keepAtMs <= this.#keptUntilMs) lease.keepAddresses();
    }
  }
}
