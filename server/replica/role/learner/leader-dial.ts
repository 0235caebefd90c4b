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
  /** Time after which no further attempt begins, once each address was tried. */
  readonly limitMs: number;
  /** Time limit of an attempt including the look-up of its name, which `limitMs` does not end. */
  readonly lookUpLimitMs: number;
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
 * further round. Each attempt looks the name up again, because the leader may have a new address.
 */
const QUICK_CONNECT_MS = 500;
/** Timeout of the first attempt with the only address of a slow leader; the next has four times. */
const SLOW_CONNECT_MS = 2000;

/**
 * Connects to a leader: tries all addresses in turn, in several rounds. The pauses between rounds
 * soon double, up to `retryDelayMs`. The attempts last as long as if all pauses had that length.
 */
export class LeaderDial {
  readonly #options: LeaderDialOptions;
  readonly #network: Network;
  readonly #clock: Clock;
  readonly #accept: (link: QuorumLink) => QuorumLinkHandler;
  readonly #onFailed: (reason: string, isSilent: boolean) => void;
  readonly #startedAtMs: number;
  #attempt = 0;
  #pauseMs: number = FIRST_RETRY_DELAY_MS;
  /** Ends the attempt in progress; null if there is none. */
  #cancelDial: (() => void) | null = null;
  #timer: Timer | null = null;

  constructor(
    options: LeaderDialOptions,
    ports: { readonly network: Network; readonly clock: Clock },
    events: {
      readonly accept: (link: QuorumLink) => QuorumLinkHandler;
      readonly onFailed: (reason: string, isSilent: boolean) => void;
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
    const { endpoints, lookUpLimitMs } = this.#options;
    const endpoint = endpoints[this.#attempt % endpoints.length]!;
    const timeoutMs = this.#timeoutMs;
    this.#attempt += 1;
    const fail = (reason: string, isSilent = false): void => {
      this.cancel();
      if (this.#isOver) this.#onFailed(`${endpoint.host}:${endpoint.port}: ${reason}`, isSilent);
      else this.#timer = this.#clock.setTimer(this.#takePause(), () => this.start());
    };
    const accept = (link: QuorumLink): QuorumLinkHandler => {
      this.cancel();
      return this.#accept(link);
    };
    const cancel = dialQuorum(this.#network, { endpoint, timeoutMs: lookUpLimitMs }, accept, fail);
    this.#cancelDial = cancel;
    // A slow name server is no silence of the leader, so the timeout begins with its answer.
    const beginTimeout = (): void => {
      if (this.#cancelDial !== cancel) return;
      const reason = `no connection within ${timeoutMs} ms`;
      this.#timer = this.#clock.setTimer(timeoutMs, () => fail(reason, true));
    };
    this.#network.addressesOf(endpoint.host).then(beginTimeout, beginTimeout);
  }

  /** Timeout of the next attempt. */
  get #timeoutMs(): number {
    const { endpoints, limitMs, isSlow = false } = this.#options;
    const round = Math.floor(this.#attempt / endpoints.length);
    const leftMs = Math.max(QUICK_CONNECT_MS, Math.ceil(limitMs - this.#elapsedMs));
    if (endpoints.length > 1) return Math.min(leftMs, QUICK_CONNECT_MS * 2 ** round);
    // With an Okapi leader, `limitMs` is short, and a slow handshake may need all of it.
    return isSlow ? Math.min(leftMs, SLOW_CONNECT_MS * 4 ** round) : leftMs;
  }

  get #elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#startedAtMs;
  }

  get #isOver(): boolean {
    const { endpoints, limitMs, retryDelayMs, isSlow = false } = this.#options;
    const elapsedMs = this.#elapsedMs;
    const hasTriedAll = this.#attempt >= MIN_ROUNDS * endpoints.length;
    const minMs = Math.max((MIN_ROUNDS - 1) * retryDelayMs, isSlow ? SLOW_START_MS : 0);
    if (hasTriedAll && elapsedMs >= minMs) return true;
    return elapsedMs >= limitMs && this.#attempt >= endpoints.length;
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
    this.#cancelDial?.();
    this.#cancelDial = null;
  }
}
