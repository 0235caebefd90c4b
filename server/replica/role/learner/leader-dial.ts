import type { Network, PeerEndpoint } from '../../../../election/ports.ts';
import {
  dialQuorum,
  type QuorumLink,
  type QuorumLinkHandler,
} from '../../../../election/zab/quorum-link.ts';
import type { Timer } from '../../../../lib/clock.ts';
import type { Clock } from '../../../ports.ts';

export type LeaderDialOptions = {
  /** Addresses of the leader, tried in this order. */
  readonly endpoints: readonly PeerEndpoint[];
  /** Time limit for all attempts together. */
  readonly limitMs: number;
  /** Longest pause between two rounds of attempts. */
  readonly retryDelayMs: number;
  /** Whether the leader may need long until it listens, as a JVM does that has just started. */
  readonly isSlow?: boolean;
};

/**
 * Number of rounds after which the attempts can end. A leader that was just elected may not listen
 * yet (Learner.connectToLeader); one that has failed never will.
 */
const MIN_ROUNDS = 5;
/**
 * Minimum time for a slow leader. deviates: Apache's learner tries for 400 ms. It then looks for a
 * leader again, and the one that it has left waits for `initLimit` if it has no other follower.
 */
const SLOW_START_MS = 2000;
/**
 * A new leader usually listens a moment later. deviates: Apache's learner always waits for the
 * whole `retryDelayMs`.
 */
const FIRST_RETRY_DELAY_MS = 5;
/** Time in which it usually does, and the pauses do not grow. */
const QUICK_START_MS = 50;

/**
 * Timeout of an attempt in the first round, if there are several addresses. It doubles in each
 * further round.
 */
const QUICK_CONNECT_MS = 500;

/**
 * Connects to a leader: tries all addresses in turn, in several rounds. The pauses between rounds
 * soon double, up to `retryDelayMs`. The attempts last as long as if all pauses had that length.
 */
export class LeaderDial {
  readonly #options: LeaderDialOptions;
  readonly #network: Network;
  readonly #clock: Clock;
  readonly #accept: (link: QuorumLink) => QuorumLinkHandler;
  readonly #onFailed: (reason: string) => void;
  readonly #startedAtMs: number;
  #attempt = 0;
  #pauseMs: number = FIRST_RETRY_DELAY_MS;
  #cancelDial: () => void = () => {};
  #timer: Timer | null = null;

  constructor(
    options: LeaderDialOptions,
    ports: { readonly network: Network; readonly clock: Clock },
    events: {
      readonly accept: (link: QuorumLink) => QuorumLinkHandler;
      readonly onFailed: (reason: string) => void;
    },
  ) {
    this.#options = options;
    this.#network = ports.network;
    this.#clock = ports.clock;
    this.#accept = events.accept;
    this.#onFailed = events.onFailed;
    this.#startedAtMs = ports.clock.monotonicMs();
  }

  /** Index of the endpoint that was tried last. An established connection is to this endpoint. */
  get endpointIndex(): number {
    return Math.max(0, this.#attempt - 1) % this.#options.endpoints.length;
  }

  start(): void {
    const { endpoints } = this.#options;
    const endpoint = endpoints[this.#attempt % endpoints.length]!;
    this.#attempt += 1;
    this.#cancelDial = dialQuorum(
      this.#network,
      { endpoint, timeoutMs: this.#timeoutMs },
      this.#accept,
      (reason) => {
        if (this.#isOver) this.#onFailed(`${endpoint.host}:${endpoint.port}: ${reason}`);
        else this.#timer = this.#clock.setTimer(this.#takePause(), () => this.start());
      },
    );
  }

  /**
   * Timeout of the attempt that starts now. If there are several addresses, one that cannot be
   * reached must not take long.
   */
  get #timeoutMs(): number {
    const { endpoints, limitMs } = this.#options;
    const leftMs = Math.max(1, Math.ceil((limitMs - this.#elapsedMs) / endpoints.length));
    const round = Math.floor((this.#attempt - 1) / endpoints.length);
    return endpoints.length === 1 ? leftMs : Math.min(leftMs, QUICK_CONNECT_MS * 2 ** round);
  }

  get #elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#startedAtMs;
  }

  get #isOver(): boolean {
    const { endpoints, limitMs, retryDelayMs, isSlow = false } = this.#options;
    const elapsedMs = this.#elapsedMs;
    const hasTriedAll = this.#attempt >= MIN_ROUNDS * endpoints.length;
    const minMs = Math.max((MIN_ROUNDS - 1) * retryDelayMs, isSlow ? SLOW_START_MS : 0);
    return elapsedMs >= limitMs || (hasTriedAll && elapsedMs >= minMs);
  }

  /** Returns the pause before the next attempt: none between the addresses of a round. */
  #takePause(): number {
    const { endpoints, retryDelayMs } = this.#options;
    if (this.#attempt % endpoints.length !== 0) return 0;
    const pauseMs = Math.min(this.#pauseMs, retryDelayMs);
    if (this.#elapsedMs >= QUICK_START_MS) this.#pauseMs *= 2;
    return pauseMs;
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#cancelDial();
  }
}
