import type { Timer } from '../../lib/clock.ts';
import type { Heartbeat, SharedLease } from './heartbeat.ts';
import { LeaseAgent } from './lease-agent.ts';
import type { Health, LeaseInput, LeaseOutput, LeaseProblem, LeaseState } from './lease-events.ts';
import { type Term, termKey } from './lease-record.ts';
import type { LeaseSettings } from './lease-settings.ts';
import { RETRY_MS } from './lease-timing.ts';
import type {
  Addresses,
  Clock,
  Ensemble,
  Fence,
  GrantRequest,
  NodeChange,
  OnOrder,
  Peers,
  ReadResult,
} from './ports.ts';
import type { TermWatch } from './term-watch.ts';

export type LeasePorts = {
  readonly clock: Clock;
  readonly ensemble: Ensemble;
  readonly fence: Fence;
  readonly addresses: Addresses;
  readonly peers: Peers;
  /** What the instance shares with others. Without it, it only renews and watches its records. */
  readonly shared?: {
    readonly heartbeat: Heartbeat;
    readonly terms: TermWatch;
    /** The addresses of the instance in the fence. */
    readonly addresses: readonly string[];
    readonly random: () => number;
  };
};

export type LeaseListener = {
  /** Called with each change. With `master`, the addresses are in place. */
  onState(state: LeaseState): void;
  /** Called when a problem is found, and with null when it is solved. */
  onProblem(problem: LeaseProblem | null): void;
  /** Called when the programs of this machine, the holder, are to run again. */
  onRepeat(): void;
};

/** Runs the agent of one instance: passes its outputs to the ports, and their results back. */
export class LeaseDriver {
  readonly #agent: LeaseAgent;
  readonly #ports: LeasePorts;
  readonly #listener: LeaseListener;
  #timer: Timer | null = null;
  #isStopped = false;
  /** Report that waits until the addresses are in place. */
  #onKept: (() => void) | null = null;
  /** Number of reads of each node. */
  readonly #reads = new Map<string, number>();
  /** Inputs that came while the outputs of another one were executed. */
  #waiting: LeaseInput[] | null = null;
  readonly #leaseMs: number;
  readonly #shared: SharedLease;
  #mayUseHeartbeat = true;
  /** By `termKey`, the functions that end the watches of terms. */
  #termWatches = new Map<string, () => void>();
  #writeCount = 0;

  /** @param nonce see LeaseAgent */
  constructor(
    options: { readonly settings: LeaseSettings; readonly nonce: number },
    ports: LeasePorts,
    listener: LeaseListener,
  ) {
    this.#agent = new LeaseAgent(options.settings, options.nonce);
    this.#ports = ports;
    this.#listener = listener;
    this.#leaseMs = options.settings.leaseMs;
    this.#shared = {
      addresses: ports.shared?.addresses ?? [],
      carriage: null,
      gateEndMs: 0,
      idleSinceMs: null,
      keepAtMs: 0,
      wake: () => this.#step({ kind: 'timeout' }),
      keepAddresses: () => this.keepAddresses(),
    };
  }

  start(): void {
    this.#ports.fence.prepare((isOpen) => this.#step({ kind: 'start', isOpen }));
  }

  /** Reports the results of the checks. Nothing is taken before the first call. */
  setHealth(health: Health): void {
    this.#step({ kind: 'health', health });
  }

  /** Reports whether the addresses answer from a machine that has no lease. */
  setOccupied(isOccupied: boolean): void {
    this.#step({ kind: 'occupied', isOccupied });
  }

  /** Reports that the fence was installed again, and is closed. */
  onFenceRepaired(): void {
    this.#step({ kind: 'fenceRepaired' });
  }

  /** Sets whether the heartbeat may renew the lease. Agents of 0.5.0 do not watch it. */
  allowHeartbeat(isAllowed: boolean): void {
    if (isAllowed === this.#mayUseHeartbeat) return;
    this.#mayUseHeartbeat = isAllowed;
    this.#step({ kind: 'timeout' });
  }

  /** Renews the record now, if the heartbeat carries the lease. */
  renew(): void {
    this.#step({ kind: 'renew' });
  }

  /** Puts the addresses in place again, if the heartbeat carries the lease. */
  keepAddresses(): void {
    if (this.#shared.carriage !== null) this.#keepAddresses(this.#leaseMs, true);
  }

  /** Moves the addresses to the machine of this name; null for any but the holder. */
  move(to: string | null): void {
    this.#step({ kind: 'move', to });
  }

  /** Reports that the programs have ended after a change that was `isLate`. */
  setToldLate(): void {
    this.#step({ kind: 'toldLate' });
  }

  /** Hands over and stops. The state `stopped` follows within one lease time. */
  leave(): void {
    this.#step({ kind: 'leave' });
  }

  /**
   * Stops without handing over, because another driver continues the lease with other settings.
   * Nothing is called afterwards.
   */
  abandon(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#shared.carriage = null;
    this.#shared.idleSinceMs ??= this.#ports.clock.monotonicMs();
    this.#watchTerms([]);
  }

  /** Passes a question of a peer on, after its signature was checked. */
  onAsked(peer: string, request: GrantRequest): void {
    this.#step({ kind: 'asked', peer, request });
  }

  /** Passes a grant of a peer on, after its signature was checked. */
  onGranted(peer: string, round: number): void {
    this.#step({ kind: 'granted', peer, round });
  }

  #step(first: LeaseInput): void {
    if (this.#isStopped) return;
    if (this.#waiting !== null) {
      this.#waiting.push(first);
      return;
    }
    const { clock, shared } = this.#ports;
    const lease = this.#shared;
    this.#waiting = [first];
    for (let input = this.#waiting.shift(); input !== undefined; input = this.#waiting.shift()) {
      if (this.#isStopped) break;
      lease.carriage = null;
      const beat = this.#mayUseHeartbeat ? (shared?.heartbeat.beat ?? null) : null;
      this.#agent.setHeartbeat(beat, lease.gateEndMs);
      const nowMs = clock.monotonicMs();
      const outputs = this.#agent.step(nowMs, input);
      lease.idleSinceMs = this.#agent.isIdle ? (lease.idleSinceMs ?? nowMs) : null;
      for (const output of outputs) this.#execute(output);
    }
    this.#waiting = null;
    this.#timer?.cancel();
    this.#timer = null;
    const { deadline } = this.#agent;
    if (deadline === undefined || this.#isStopped) return;
    const delayMs = Math.max(0, deadline - clock.monotonicMs());
    this.#timer = clock.setTimer(delayMs, () => this.#step({ kind: 'timeout' }));
  }

  #execute(output: LeaseOutput): void {
    const { ensemble, fence, addresses, peers } = this.#ports;
    const onFence: OnOrder = (isDone, failure) =>
      this.#step({ kind: 'fence', isDone, isUnsent: failure?.isUnsent === true });
    switch (output.kind) {
      case 'read': {
        const { path } = output;
        const read = (this.#reads.get(path) ?? 0) + 1;
        this.#reads.set(path, read);
        const onChanged = (): void => {
          // A change that a later read has not seen is reported by the watch of that read, too.
          if (this.#reads.get(path) === read) this.#step({ kind: 'changed', path });
        };
        ensemble.read(path, (result) => this.#step({ kind: 'read', path, result }), onChanged);
        break;
      }
      case 'create': {
        const { path, data } = output;
        ensemble.create(path, data, () => this.#step({ kind: 'created', path }));
        break;
      }
      case 'write':
        this.#write(output);
        break;
      case 'post':
        ensemble.write(output.changes, () => {});
        break;
      case 'watchTerms':
        this.#watchTerms(output.terms);
        break;
      case 'carry':
        this.#shared.carriage = output.carriage;
        this.#ports.shared?.heartbeat.carry(this.#shared, { isAgain: output.isAgain });
        break;
      case 'open':
        fence.open(output.endMs, onFence);
        break;
      case 'silence':
        fence.silence(onFence);
        break;
      case 'keepAddresses':
        this.#keepAddresses(output.validMs, output.hasTerm);
        break;
      case 'removeAddresses':
        this.#onKept = null;
        addresses.remove();
        break;
      case 'ask':
        peers.ask(output.request);
        break;
      case 'grant':
        peers.grant(output.peer, output.round);
        break;
      case 'state': {
        const report = (): void => this.#listener.onState(output);
        if (output.state === 'master') this.#onKept = report;
        else report();
        if (output.state === 'stopped') this.abandon();
        break;
      }
      case 'repeat':
        this.#listener.onRepeat();
        break;
      case 'problem':
        this.#listener.onProblem(output.problem);
        break;
    }
  }

  #write({ changes, hasTerm }: Extract<LeaseOutput, { kind: 'write' }>): void {
    const { ensemble, shared } = this.#ports;
    const paths = changes.map(({ path }) => path);
    const count = ++this.#writeCount;
    if (hasTerm) shared?.heartbeat.claim(paths, this.#shared);
    ensemble.write(changes, (result) => {
      if (result.kind === 'written' && hasTerm) {
        for (const [at, path] of paths.entries()) {
          this.#watchRecord({ path, version: result.versions[at]! }, count);
        }
      } else if (result.kind === 'written') shared?.heartbeat.release(paths, this.#shared);
      this.#step({ kind: 'written', result });
    });
  }

  /** No beat fails when a record is deleted by hand, so its holder watches it. */
  #watchRecord(written: Omit<NodeChange, 'data'>, writeCount: number): void {
    if (this.#isStopped || writeCount !== this.#writeCount) return;
    const { ensemble, clock } = this.#ports;
    const again = (): void => this.#watchRecord(written, writeCount);
    const onRead = (result: ReadResult): void => {
      if (writeCount !== this.#writeCount) return;
      if (result.kind === 'unknown') clock.setTimer(RETRY_MS, again);
      else if (result.kind !== 'node' || result.version !== written.version) this.renew();
    };
    ensemble.read(written.path, onRead, again);
  }

  #watchTerms(terms: readonly Term[]): void {
    const before = this.#termWatches;
    this.#termWatches = new Map();
    for (const term of terms) {
      const key = termKey(term);
      const onOver = (): void => this.#step({ kind: 'termOver', term });
      const end = before.get(key) ?? this.#ports.shared?.terms.watch(term, onOver);
      before.delete(key);
      if (end !== undefined) this.#termWatches.set(key, end);
    }
    for (const end of before.values()) end();
  }

  /** Behind a gate, the addresses take turns, and each lasts until a lease time after its turn. */
  #keepAddresses(validMs: number, hasTerm: boolean): void {
    const { addresses, clock, shared } = this.#ports;
    let lifetimeMs = validMs;
    this.#shared.keepAtMs = 0;
    if (hasTerm && shared !== undefined) {
      const { addressIntervalMs } = shared.heartbeat;
      const nowMs = clock.monotonicMs();
      // Addresses that have come together get different turns.
      const isTurn = this.#shared.carriage !== null;
      this.#shared.keepAtMs = nowMs + addressIntervalMs * (isTurn ? 1 : shared.random());
      // The next turns may have been served already.
      lifetimeMs = this.#leaseMs + Math.max(this.#leaseMs, addressIntervalMs);
    }
    addresses.keep(lifetimeMs, () => this.#onAddressesKept());
  }

  #onAddressesKept(): void {
    const report = this.#onKept;
    this.#onKept = null;
    if (!this.#isStopped) report?.();
  }
}
