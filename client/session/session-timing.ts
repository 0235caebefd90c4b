/**
 * Periods derived from a session timeout. The server expires a session after this time without a
 * message. All other periods are shorter, so that the client notices first and has time to reach
 * another server.
 */
export type SessionTiming = {
  /** Time without received bytes after which the connection is closed. */
  readonly readTimeoutMs: number;
  /** Time without sent bytes after which a ping is sent. */
  readonly pingIntervalMs: number;
  /** Limit for TCP connect and handshake together. */
  readonly connectTimeoutMs: number;
  /** Time without confirmation by a server after which the session is given up (ZOOKEEPER-4508). */
  readonly expirationMs: number;
};

/** Upper limit of the silence on a connection, however long the session timeout is. */
const MAX_PING_INTERVAL_MS = 10_000;
/** A ping is sent earlier by this time, so that it arrives in time although the process is busy. */
const PING_MARGIN_MS = 1000;

/**
 * An attempt that hangs must leave time for another one before the session expires, even with a
 * single server: a server that is starting may accept a handshake and never reply to it.
 */
const MIN_ATTEMPT_COUNT = 3;

export function sessionTiming(facts: {
  readonly sessionTimeoutMs: number;
  readonly hostCount: number;
}): SessionTiming {
  const readTimeoutMs = Math.floor((facts.sessionTimeoutMs * 2) / 3);
  const half = Math.floor(readTimeoutMs / 2);
  const early = half <= PING_MARGIN_MS ? half : Math.max(PING_MARGIN_MS, half - PING_MARGIN_MS);
  return {
    readTimeoutMs,
    pingIntervalMs: Math.min(early, MAX_PING_INTERVAL_MS),
    connectTimeoutMs: Math.max(
      1,
      Math.floor(facts.sessionTimeoutMs / Math.max(facts.hostCount, MIN_ATTEMPT_COUNT)),
    ),
    expirationMs: Math.floor((facts.sessionTimeoutMs * 4) / 3),
  };
}

/** Many addresses of one name do not make an attempt shorter than five servers do. */
const MAX_ADDRESS_COUNT = 5;
/** Limit of the first attempts of a client, so that a silent server delays its start little. */
const FIRST_ATTEMPT_MS = 3000;

/** Returns the limit of the next attempt to connect. */
export function attemptLimitMs(
  { connectTimeoutMs }: SessionTiming,
  facts: {
    readonly sessionTimeoutMs: number;
    /** With all known addresses of the names. */
    readonly serverCount: number;
    /** Number of failed attempts; null if the client has been connected. */
    readonly failuresAtStart: number | null;
  },
): number {
  const { sessionTimeoutMs, serverCount, failuresAtStart } = facts;
  const shareMs = Math.ceil(sessionTimeoutMs / Math.min(serverCount, MAX_ADDRESS_COUNT));
  // After as many failures as an ensemble tolerates, the servers may all be slow.
  const isEarly = failuresAtStart !== null && failuresAtStart < Math.floor(serverCount / 2);
  return Math.min(connectTimeoutMs, shareMs, isEarly ? FIRST_ATTEMPT_MS : shareMs);
}
