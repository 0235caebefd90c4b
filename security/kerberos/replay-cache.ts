import { createHash } from 'node:crypto';
import { Fifo } from '../../lib/fifo.ts';

export type ReplayLimits = {
  /**
   * Number of entries from which a client gets no further one if it has its share: a twentieth of
   * the remaining room, and at least `clientShare`.
   */
  readonly sharedCount: number;
  readonly clientShare: number;
  /** Number of entries from which no client gets one. */
  readonly maxCount: number;
};

/** About 30 MB. With the default skew, one client can log in 330 times a second without end. */
const REPLAY_LIMITS: ReplayLimits = {
  sharedCount: 100_000,
  clientShare: 100,
  maxCount: 200_000,
};

export type SeenAuthenticator = {
  /** The encrypted authenticator. Its HMAC covers all of it, so a replay has the same bytes. */
  readonly cipher: Buffer;
  /** The authenticated principal. */
  readonly client: string;
  /** Time in ms after which the authenticator is refused for its age. */
  readonly endMs: number;
};

/** Number of ended entries that one call removes, unless it needs room. */
const REMOVAL_BATCH = 100;
/** All region servers of HBase can have one principal, which then logs in thousands of times. */
const SHARE_OF_ROOM = 1 / 20;
const HASH_BYTES = 16;

type Client = { readonly name: string; count: number };
type Entry = { readonly hash: string; readonly client: Client; readonly endMs: number };

/**
 * Remembers the accepted authenticators (RFC 4120, section 3.2.3). A full cache refuses logins and
 * forgets nothing early, so that a flood cannot enable a replay. It first refuses the clients that
 * have filled it.
 */
export class ReplayCache {
  readonly #limits: ReplayLimits;
  readonly #hashes = new Set<string>();
  readonly #entries = new Fifo<Entry>();
  readonly #clients = new Map<string, Client>();

  constructor(limits: ReplayLimits = REPLAY_LIMITS) {
    this.#limits = limits;
  }

  /** Adds an authenticator that has passed all other checks. */
  add(seen: SeenAuthenticator, nowMs: number): 'added' | 'replay' | 'full' {
    this.#removeEnded(nowMs);
    const hash = createHash('sha256')
      .update(seen.cipher)
      .digest()
      .toString('latin1', 0, HASH_BYTES);
    if (this.#hashes.has(hash)) return 'replay';
    const { sharedCount, clientShare, maxCount } = this.#limits;
    const client = this.#clients.get(seen.client) ?? { name: seen.client, count: 0 };
    const share = Math.max(clientShare, (maxCount - this.#hashes.size) * SHARE_OF_ROOM);
    if (this.#hashes.size >= (client.count < share ? maxCount : sharedCount)) return 'full';
    client.count += 1;
    this.#clients.set(client.name, client);
    this.#hashes.add(hash);
    this.#entries.push({ hash, client, endMs: seen.endMs });
    return 'added';
  }

  #removeEnded(nowMs: number): void {
    for (let n = 0; n < REMOVAL_BATCH || this.#hashes.size >= this.#limits.sharedCount; n++) {
      const oldest = this.#entries.first;
      if (oldest === undefined || oldest.endMs >= nowMs) return;
      this.#entries.shift();
      this.#hashes.delete(oldest.hash);
      oldest.client.count -= 1;
      if (oldest.client.count === 0) this.#clients.delete(oldest.client.name);
    }
  }
}
