import type { Timer } from '../../lib/clock.ts';
import { LeaseAgent } from './lease-agent.ts';
import type { Health, LeaseInput, LeaseOutput, LeaseProblem, LeaseState } from './lease-events.ts';
import type { LeaseSettings } from './lease-settings.ts';
import type { Addresses, Clock, Ensemble, Fence, GrantRequest, Peers } from './ports.ts';

export type LeasePorts = {
  readonly clock: Clock;
  readonly ensemble: Ensemble;
  readonly fence: Fence;
  readonly addresses: Addresses;
  readonly peers: Peers;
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

  /** @param nonce see LeaseAgent */
  constructor(
    options: { readonly settings: LeaseSettings; readonly nonce: number },
    ports: LeasePorts,
    listener: LeaseListener,
  ) {
    this.#agent = new LeaseAgent(options.settings, options.nonce);
    this.#ports = ports;
    this.#listener = listener;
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
    const { clock } = this.#ports;
    this.#waiting = [first];
    for (let input = this.#waiting.shift(); input !== undefined; input = this.#waiting.shift()) {
      for (const output of this.#agent.step(clock.monotonicMs(), input)) this.#execute(output);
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
    const onFence = (isDone: boolean): void => this.#step({ kind: 'fence', isDone });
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
        ensemble.write(output.changes, (result) => this.#step({ kind: 'written', result }));
        break;
      case 'post':
        ensemble.write(output.changes, () => {});
        break;
      case 'permit':
        fence.permit(output.permit, onFence);
        break;
      case 'refresh':
        fence.refresh(output.permit, output.timeoutMs, onFence);
        break;
      case 'silence':
        fence.silence(onFence);
        break;
      case 'keepAddresses':
        addresses.keep(output.validMs, () => this.#onAddressesKept());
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

  #onAddressesKept(): void {
    const report = this.#onKept;
    this.#onKept = null;
    if (!this.#isStopped) report?.();
  }
}
