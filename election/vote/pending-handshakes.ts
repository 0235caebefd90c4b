import { ConnectionQuota } from '../../lib/connection-quota.ts';
import {
  type InitialMessageReading,
  readInitialMessage,
} from '../../protocol/election-handshake.ts';
import type { Millis } from '../ports.ts';
import type { LinkId } from './connection-events.ts';

type Handshake = { readonly remote: string; readonly untilMs: Millis; received: Buffer };

/** An accepted connection that was closed without a valid initial message. */
export type FailedHandshake = { readonly link: LinkId; readonly remote: string };

/**
 * Accepted connections without a complete initial message. Their number and duration are limited.
 * The length limit of the initial message limits the bytes that each can send.
 */
export class PendingHandshakes {
  readonly #timeoutMs: number;
  readonly #quota: ConnectionQuota<LinkId>;
  /** In order of acceptance, which is also the order of their deadlines. */
  readonly #handshakes = new Map<LinkId, Handshake>();

  constructor(timeoutMs: number, maxCount: number) {
    this.#timeoutMs = timeoutMs;
    this.#quota = new ConnectionQuota({ perAddress: maxCount, total: maxCount });
  }

  get deadline(): Millis | undefined {
    const [oldest] = this.#handshakes.values();
    return oldest?.untilMs;
  }

  /**
   * Adds a connection. If there are too many, removes and returns the oldest of the address with
   * the most, because a valid peer sends its initial message immediately.
   */
  add(now: Millis, link: LinkId, remote: string): FailedHandshake | undefined {
    const displaced = this.#quota.add(link, remote.replace(/:\d+$/, ''));
    const failed = displaced === undefined ? undefined : this.remove(displaced);
    this.#handshakes.set(link, { remote, untilMs: now + this.#timeoutMs, received: EMPTY });
    return failed;
  }

  /** Returns whether `link` has no complete initial message yet. */
  has(link: LinkId): boolean {
    return this.#handshakes.has(link);
  }

  /**
   * Adds received bytes, and returns the initial message as far as it is complete, with all bytes
   * received. The connection stays in this list until `remove`.
   */
  receive(link: LinkId, chunk: Buffer): InitialMessageReading & { readonly received: Buffer } {
    const handshake = this.#handshakes.get(link);
    const received = handshake === undefined ? chunk : Buffer.concat([handshake.received, chunk]);
    if (handshake !== undefined) handshake.received = received;
    return { ...readInitialMessage(received), received };
  }

  /** Removes a connection and returns it. */
  remove(link: LinkId): FailedHandshake | undefined {
    const handshake = this.#handshakes.get(link);
    this.#handshakes.delete(link);
    this.#quota.delete(link);
    return handshake === undefined ? undefined : { link, remote: handshake.remote };
  }

  /** Removes and returns the connections whose time limit has passed. */
  takeExpired(now: Millis): readonly FailedHandshake[] {
    const expired = [...this.#handshakes].filter(([, { untilMs }]) => untilMs <= now);
    for (const [link] of expired) this.remove(link);
    return expired.map(([link, { remote }]) => ({ link, remote }));
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
