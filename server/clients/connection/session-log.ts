import type { Timer } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import type { Clock } from '../../ports.ts';
import type { AccessControl } from '../auth/access-control.ts';
import { CLIENT_SILENT } from '../session/expiry-log.ts';
import type { ClientConnection } from './client-connection.ts';

export type SessionLogParts = {
  readonly access: AccessControl;
  readonly clock: Clock;
  readonly log: Log;
  /** Number of this server in its ensemble; null for a standalone server. */
  readonly serverId: number | null;
};

/** Why a connection with a session ended, and whether the session ended with it. */
export type SessionEnd = { readonly isOver: boolean; readonly reason: string };

/**
 * Time after which a new connection is logged. Clients authenticate right after they have
 * connected, and the line names their users.
 */
const INTERVAL_MS = 500;
/** Largest number of lines in an interval. Further connections are only counted. */
const MAX_LINES = 50;

type Opened = { readonly connection: ClientConnection; readonly isNew: boolean };

/**
 * Logs one line when a client has opened or resumed its session on this server, and one when it has
 * left. If there are too many for the log, a summary replaces the rest.
 */
export class SessionLog {
  readonly #parts: SessionLogParts;
  /** Connections to log at the end of the interval, the oldest first. */
  #opened: Opened[] = [];
  readonly #limit = new LogRateLimiter({ intervalMs: INTERVAL_MS, maxCount: MAX_LINES });
  #skipped = { opened: 0, resumed: 0, ended: 0, disconnected: 0 };
  /** End of the interval; null if nothing has happened in it. */
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(parts: SessionLogParts) {
    this.#parts = parts;
  }

  /** Called when a connection has got its session. */
  opened(connection: ClientConnection, isNew: boolean): void {
    if (!this.#takeLine()) this.#skipped[isNew ? 'opened' : 'resumed'] += 1;
    else this.#opened.push({ connection, isNew });
  }

  /** Called when a connection with a session was closed. */
  closed(connection: ClientConnection, { isOver, reason }: SessionEnd): void {
    const index = this.#opened.findIndex((opened) => opened.connection === connection);
    for (const opened of index < 0 ? [] : this.#opened.splice(index, 1)) this.#logOpened(opened);
    if (!this.#takeLine()) {
      this.#skipped[isOver ? 'ended' : 'disconnected'] += 1;
      return;
    }
    const { clock, log } = this.#parts;
    const connectedMs = Math.round(clock.monotonicMs() - (connection.sessionSinceMs ?? 0));
    const { requestCount: requests } = connection.stats;
    const silence = reason === CLIENT_SILENT && {
      silentMs: Math.round(clock.monotonicMs() - connection.heardMs),
    };
    log.info(
      { ...this.#factsOf(connection), connectedMs, requests, reason, ...silence },
      isOver ? 'session ended' : 'client of a session disconnected',
    );
  }

  /** Logs what is waiting. Later lines are logged without a timer. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#endInterval();
  }

  /** Returns whether there may be another line in this interval. */
  #takeLine(): boolean {
    const { clock } = this.#parts;
    if (this.#timer === null && !this.#isStopped) {
      this.#timer = clock.setTimer(INTERVAL_MS, () => this.#endInterval());
    }
    return this.#limit.passes('session', clock.monotonicMs());
  }

  #endInterval(): void {
    for (const opened of this.#opened.splice(0)) this.#logOpened(opened);
    const skipped = this.#skipped;
    this.#timer = null;
    this.#skipped = { opened: 0, resumed: 0, ended: 0, disconnected: 0 };
    if (Object.values(skipped).every((count) => count === 0)) return;
    this.#parts.log.info(
      { ...skipped, intervalMs: INTERVAL_MS },
      'further sessions were opened or ended; too many to log each',
    );
  }

  #logOpened({ connection, isNew }: Opened): void {
    const timeoutMs = connection.session?.timeoutMs;
    this.#parts.log.info(
      { ...this.#factsOf(connection), timeoutMs },
      isNew ? 'session opened' : 'session resumed',
    );
  }

  #factsOf(connection: ClientConnection): object {
    const { access, serverId } = this.#parts;
    return {
      session: connection.sessionHex,
      client: connection.remote,
      users: access.usersOf(connection.ids),
      ...(serverId === null ? {} : { server: serverId }),
    };
  }
}
