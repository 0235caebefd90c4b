import type { Int64, JuteReader } from 'jute-ts';
import type { Endpoint } from '../connect-string.ts';
import type { WatchRegistration, WatchRemoval } from '../request.ts';
import type { WatchEvent, WatchListener } from '../watch.ts';

/**
 * State of the session:
 * - `connecting`: no server has accepted it yet;
 * - `connected`: the server replies to requests;
 * - `connectedReadOnly`: the server has no quorum and replies to reads only; only with the option
 *   `readOnly`;
 * - `disconnected`: the connection is lost. The session may still be alive, and the client tries
 *   other servers;
 * - final states: `expired` (the session and its ephemeral nodes and watches are gone),
 *   `authFailed`, `closed`. With the option `reopenSession`, `connecting` follows `expired`.
 */
export type SessionState =
  | 'connecting'
  | 'connected'
  | 'connectedReadOnly'
  | 'disconnected'
  | 'expired'
  | 'authFailed'
  | 'closed';

/** Identifies a session for every server of the ensemble; sufficient to resume it. */
export type SessionIdentity = {
  readonly id: Int64;
  /** 16 bytes; everyone who has them can use the session. */
  readonly password: Buffer;
  /** Last zxid that the session has seen. A server with an older state must not serve it. */
  readonly lastZxidSeen: Int64;
  /**
   * Shortest timeout that the session was granted. A new leader applies the first one, whatever was
   * granted since, so locks rely on no more than this.
   */
  readonly minTimeoutMs?: number | undefined;
};

/** Options of a session. */
export type SessionOptions = {
  readonly endpoints: readonly Endpoint[];
  /** Whether the output `lookUp` is answered. Otherwise each name is one server. */
  readonly looksUp?: boolean;
  /** Requested session timeout; the server replies with the granted one. */
  readonly sessionTimeoutMs: number;
  /**
   * Time until a request fails without a reply, including the time in the queue; null for no limit.
   */
  readonly requestTimeoutMs: number | null;
  /** Limit of the handshake on an open connection; null for the rest of the attempt's time. */
  readonly handshakeTimeoutMs: number | null;
  readonly reconnectMinMs: number;
  readonly reconnectMaxMs: number;
  /** Longest frame accepted from a server; a longer one closes the connection. */
  readonly maxFrameBytes: number;
  /** Limit of pending requests, sent or not; further requests fail with THROTTLEDOP. */
  readonly maxPendingCount: number;
  /** Whether to accept a server without quorum. */
  readonly readOnly: boolean;
  /** Session to resume; null to open a new one. */
  readonly resume: SessionIdentity | null;
  /** Whether a read is sent again after a lost connection, unless its `retry` is false. */
  readonly retriesReads: boolean;
  /** How often one request is sent again at most. */
  readonly maxRetries: number;
  /** See `ClientOptions.maxRefusals`; absent for no limit. */
  readonly maxRefusals?: number | undefined;
  /** Whether a session that has expired after a connection waits for the input `reopen`. */
  readonly reopens: boolean;
};

/** `settled`: its result or error is decided. The reply to an aborted request is ignored. */
export type RequestProgress = 'unsent' | 'sent' | 'settled';

/**
 * The part of a request that the session uses. The submitter gets the request back with the reply.
 */
export interface SessionRequest {
  readonly frame: Buffer;
  readonly decode: (reader: JuteReader) => unknown;
  readonly watch: WatchRegistration | null;
  readonly removal: WatchRemoval | null;
  /** Whether to send it again after a lost connection; by default as the options say. */
  readonly retry?: boolean | null;
  /** The session alone writes this and `retryCount`. */
  progress?: RequestProgress;
  retryCount?: number;
}

export type SessionInput<R extends SessionRequest> =
  | { readonly kind: 'start' }
  /** The result of a `lookUp`; null if it has failed. */
  | {
      readonly kind: 'resolved';
      readonly host: string;
      readonly addresses: readonly string[] | null;
    }
  /**
   * Sets the time before which a server must have replied, or removes it; see `ReconnectDeadline`.
   */
  | { readonly kind: 'hurry'; readonly deadlineMs: number | null }
  /** Leaves a read-only server for this one. */
  | { readonly kind: 'quorumFound'; readonly endpoint: Endpoint }
  /** The socket of the last `openSocket` is connected. */
  | { readonly kind: 'socketOpened' }
  /** The socket has received bytes; the session owns them from now on. */
  | { readonly kind: 'received'; readonly chunk: Buffer }
  /** The server does not accept the user of the connection. */
  | { readonly kind: 'rejected'; readonly reason: string }
  /** The socket could not be connected, failed, or was closed by the server. */
  | { readonly kind: 'socketClosed'; readonly reason: string }
  /** `deadline` has been reached. */
  | { readonly kind: 'timeout' }
  | { readonly kind: 'request'; readonly request: R }
  /** The submitter no longer waits for this request. */
  | { readonly kind: 'abort'; readonly request: R }
  /** A request `auth`, which is repeated on each new connection. */
  | { readonly kind: 'addAuth'; readonly request: R }
  /** Opens a new session in place of the expired one; has no effect unless `awaitsReopen`. */
  | { readonly kind: 'reopen' }
  /** Ends the client without waiting for a server, where the session expires. */
  | { readonly kind: 'abandon' }
  /** Closes the session with a closeSession request. */
  | { readonly kind: 'close' };

export type SessionOutput<R extends SessionRequest> =
  | { readonly kind: 'lookUp'; readonly host: string }
  | { readonly kind: 'openSocket'; readonly endpoint: Endpoint }
  /** Close the socket at once. No input from it may follow. */
  | { readonly kind: 'closeSocket' }
  | { readonly kind: 'send'; readonly bytes: Buffer }
  | { readonly kind: 'state'; readonly state: SessionState; readonly reason: string | null }
  /** An attempt to connect failed; the next one follows. */
  | {
      readonly kind: 'attemptFailed';
      readonly endpoint: Endpoint;
      readonly reason: string;
      /** Whether a server accepted the connection, but not the session. */
      readonly isPresent: boolean;
    }
  | { readonly kind: 'answered'; readonly request: R; readonly value: unknown }
  /** The server replied with an error, or no reply can arrive any more. */
  | {
      readonly kind: 'failed';
      readonly request: R;
      readonly code: number;
      /** Whether it was sent without a reply; for a write, also in an earlier attempt. */
      readonly mayHaveBeenExecuted: boolean;
      /** Present if a repetition of the request would lose its connection, too. */
      readonly cause?: RangeError;
      /** Present if a limit of the client has failed it, with a code that servers also send. */
      readonly reason?: string;
    }
  /** The session has expired, and awaits `reopen`. Failed requests and the state follow. */
  | { readonly kind: 'expiring' }
  | { readonly kind: 'aborted'; readonly request: R; readonly wasSent: boolean }
  /** `event.path` is the server's. */
  | {
      readonly kind: 'watch';
      readonly event: WatchEvent;
      readonly listeners: readonly WatchListener[];
    };
