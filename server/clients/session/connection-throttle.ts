import type { ConnectionThrottleConfig } from '../../../config/config-type.ts';

/**
 * Limits the rate of new sessions with a token bucket (BlueThrottle), so that many clients that
 * connect at once do not overload the server.
 *
 * With a freeze time, connections are also rejected at random. The probability rises while there
 * are too few tokens, and falls while there are enough.
 */
export class ConnectionThrottle {
  readonly #config: ConnectionThrottleConfig;
  readonly #random: () => number;
  /** Tokens that are missing from a full bucket, whose size a reload can change. */
  #spent = 0;
  #filledAtMs: number;
  #frozenAtMs: number;
  #dropProbability = 0;

  /** @param random uniform in [0, 1) */
  constructor(config: ConnectionThrottleConfig, nowMs: number, random: () => number) {
    this.#config = config;
    this.#random = random;
    this.#filledAtMs = nowMs;
    this.#frozenAtMs = nowMs;
  }

  /** Probability with which a connection is rejected, from 0 to 1. */
  get dropProbability(): number {
    const { tokens, freezeTimeMs } = this.#config;
    return tokens === null || freezeTimeMs === null ? 0 : this.#dropProbability;
  }

  /** Number of tokens that are missing from a full bucket. */
  get deficit(): number {
    return Math.min(this.#spent, this.#config.tokens ?? 0);
  }

  /** Whether a connection is accepted. If so, its tokens are taken. */
  admit(kind: 'new' | 'renew', nowMs: number): boolean {
    const { tokens, freezeTimeMs } = this.#config;
    if (tokens === null) return true;
    this.#spent = this.deficit;
    this.#fill(nowMs);
    if (freezeTimeMs !== null) {
      this.#adjust(tokens, freezeTimeMs, nowMs);
      if (this.#random() < this.#dropProbability) return false;
    }
    const cost = this.#costOf(kind);
    if (this.#spent + cost > tokens) return false;
    this.#spent += cost;
    return true;
  }

  #costOf(kind: 'new' | 'renew'): number {
    const { weightEnabled, globalSessionWeight, renewSessionWeight } = this.#config;
    if (!weightEnabled) return 1;
    return kind === 'new' ? globalSessionWeight : renewSessionWeight;
  }

  #fill(nowMs: number): void {
    const { fillTimeMs, fillCount } = this.#config;
    const passedMs = nowMs - this.#filledAtMs;
    if (passedMs <= fillTimeMs) return;
    const refill = Math.floor((passedMs * fillCount) / fillTimeMs);
    this.#spent = Math.max(0, this.#spent - refill);
    this.#filledAtMs = nowMs;
  }

  #adjust(capacity: number, freezeTimeMs: number, nowMs: number): void {
    if (nowMs - this.#frozenAtMs <= freezeTimeMs) return;
    this.#frozenAtMs = nowMs;
    const { decreaseRatio, dropIncrease, dropDecrease } = this.#config;
    if (this.#spent >= capacity) {
      this.#dropProbability = Math.min(1, this.#dropProbability + dropIncrease);
    } else if (this.deficit <= Math.round(capacity * decreaseRatio)) {
      this.#dropProbability = Math.max(0, this.#dropProbability - dropDecrease);
    }
  }
}
