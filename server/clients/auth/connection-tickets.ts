import { createHash, timingSafeEqual } from 'node:crypto';
import type { Int64 } from 'jute-ts';
import { int64FromHex, int64ToHex } from '../../../protocol/int64.ts';

/**
 * Tickets with which HTTP requests use the identities of a ZooKeeper connection: `SESSION.SECRET`.
 * The secret belongs to the connection, not to the session, because any client can take over a
 * session. A connection has one ticket, which ends with it.
 */
export class ConnectionTickets {
  readonly #secrets = new WeakMap<object, string>();
  readonly #newSecret: () => string;

  /** @param newSecret returns an unpredictable text */
  constructor(newSecret: () => string) {
    this.#newSecret = newSecret;
  }

  ticketOf(session: Int64, connection: object): string {
    const secret = this.#secrets.get(connection) ?? this.#newSecret();
    this.#secrets.set(connection, secret);
    return `${int64ToHex(session)}.${secret}`;
  }

  /** Returns the connection that has a ticket; null if there is none. */
  holderOf<T extends object>(ticket: string, connectionOf: (session: Int64) => T | null): T | null {
    const [, hex = '', given = ''] = /^([^.]*)\.(.*)$/s.exec(ticket) ?? [];
    const session = int64FromHex(hex);
    const connection = session === undefined ? null : connectionOf(session);
    const secret = connection === null ? undefined : this.#secrets.get(connection);
    return secret !== undefined && isSameSecret(given, secret) ? connection : null;
  }
}

/** Compares in a time that tells nothing about the content or the length of either text. */
export function isSameSecret(a: string, b: string): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(a), digest(b));
}
