import type { Int64 } from 'jute-ts';
import type { ConnectRequest, ConnectResponse } from '../../protocol/client-codec.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import type { SessionIdentity, SessionOptions } from './session-events.ts';
import { type SessionTiming, sessionTiming } from './session-timing.ts';

/**
 * What the ensemble has granted to this client: a session with an id, which lives as long as the
 * server hears from the client. Times are in ms, of the clock that `heard` and `sent` receive.
 */
export class SessionLease {
  readonly #options: SessionOptions;
  #timing: SessionTiming;
  #timeoutMs: number;
  #minTimeoutMs: number;
  #id: Int64;
  #password: Buffer;
  #lastZxidSeen: Int64;
  /**
   * Whether a server with quorum has confirmed the session. Other servers do not know a session of
   * a read-only server.
   */
  #isResumable: boolean;
  #lastHeardMs = 0;
  #lastSentMs = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.#timeoutMs = options.sessionTimeoutMs;
    this.#minTimeoutMs = options.resume?.minTimeoutMs ?? Number.POSITIVE_INFINITY;
    this.#timing = this.#timingOf(options.sessionTimeoutMs);
    this.#id = options.resume?.id ?? INT64_ZERO;
    this.#password = options.resume?.password ?? Buffer.alloc(PASSWORD_BYTES);
    this.#lastZxidSeen = options.resume?.lastZxidSeen ?? INT64_ZERO;
    this.#isResumable = options.resume !== null;
  }

  /** Null before a server has granted a session. */
  get identity(): SessionIdentity | null {
    if (equalInt64(this.#id, INT64_ZERO)) return null;
    return {
      id: this.#id,
      password: this.#password,
      lastZxidSeen: this.#lastZxidSeen,
      minTimeoutMs: this.minTimeoutMs,
    };
  }

  /** Granted session timeout; before that, the requested one. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  get minTimeoutMs(): number {
    return Math.min(this.#minTimeoutMs, this.#timeoutMs);
  }

  get timing(): SessionTiming {
    return this.#timing;
  }

  get lastZxidSeen(): Int64 {
    return this.#lastZxidSeen;
  }

  /** Time at which a silent connection must be closed. */
  get silentUntilMs(): number {
    return this.#lastHeardMs + this.#timing.readTimeoutMs;
  }

  /** Time at which the next ping must be sent. */
  get pingAtMs(): number {
    return this.#lastSentMs + this.#timing.pingIntervalMs;
  }

  /** Time at which the session must be considered expired; Infinity if none was granted. */
  get expiresAtMs(): number {
    if (!this.#isResumable) return Number.POSITIVE_INFINITY;
    return this.#lastHeardMs + this.#timing.expirationMs;
  }

  heard(nowMs: number): void {
    this.#lastHeardMs = nowMs;
  }

  sent(nowMs: number): void {
    this.#lastSentMs = nowMs;
  }

  /** Returns the time since the last received bytes, in ms. */
  silenceMs(nowMs: number): number {
    return Math.floor(nowMs - this.#lastHeardMs);
  }

  /** Records a zxid that this client has seen. It must not see an older state afterwards. */
  see(zxid: Int64): void {
    if (compareInt64(zxid, this.#lastZxidSeen) > 0) this.#lastZxidSeen = zxid;
  }

  /** Returns the ConnectRequest for the next server: for a new session, or for this one. */
  request(): ConnectRequest & { readonly readOnly: boolean } {
    return {
      protocolVersion: 0,
      lastZxidSeen: this.#lastZxidSeen,
      timeOut: this.#options.sessionTimeoutMs,
      sessionId: this.#isResumable ? this.#id : INT64_ZERO,
      passwd: this.#password,
      // Always sent: servers know it since 3.4, and the C client always sends it.
      readOnly: this.#options.readOnly,
    };
  }

  /** Returns whether a server has answered the request to resume this session with another one. */
  isReplacedBy({ sessionId }: ConnectResponse): boolean {
    return this.#isResumable && !equalInt64(sessionId, this.#id);
  }

  /** Records the session that a server has granted. */
  grant(response: ConnectResponse): void {
    this.#id = response.sessionId;
    this.#password = Buffer.from(response.passwd ?? []);
    this.#isResumable ||= response.readOnly !== true;
    this.#timeoutMs = response.timeOut;
    this.#minTimeoutMs = this.minTimeoutMs;
    this.#timing = this.#timingOf(response.timeOut);
  }

  #timingOf(sessionTimeoutMs: number): SessionTiming {
    return sessionTiming({ sessionTimeoutMs, hostCount: this.#options.endpoints.length });
  }
}

const PASSWORD_BYTES = 16;
