import type { ACL } from '../../client/index.ts';
import type { ListResult, NodeChange, ReadResult, WriteResult } from './ports.ts';

/** Result of creating a node or of replacing its ACL. */
export type ChangeResult = { readonly kind: 'done' | 'failed' | 'unknown' };

/**
 * A session with one server, which reconnects by itself. Replies arrive in the order of the
 * requests. Each callback comes once, never from within the call; the result is `unknown` if the
 * connection was lost.
 */
export interface ServerConnection {
  readonly isConnected: boolean;
  /** Tells servers apart that are known only as addresses of a name; otherwise absent. */
  readonly serverId?: number | undefined;
  /** Whether TCP waits for the reply to its SYN. */
  readonly isDialing: boolean;
  /** Sends a request that the server answers without its disk and without the leader. */
  probe(onResult: (isAnswered: boolean) => void): void;
  /** Reads the present state of a node, and watches the node if it exists. */
  read(path: string, onResult: (result: ReadResult) => void, onChanged: () => void): void;
  list(path: string, onResult: (result: ListResult) => void, onChanged: () => void): void;
  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void;
  /** Creates a persistent node. The result is `done` also if the node exists. */
  create(node: NewNode, onResult: (result: ChangeResult) => void): void;
  setAcl(path: string, acl: readonly ACL[], onResult: (result: ChangeResult) => void): void;
  /** Ends the session. Does not wait long for a silent server. */
  close(onClosed: () => void): void;
}

export type NewNode = {
  readonly path: string;
  readonly data: Uint8Array | null;
  readonly acl: readonly ACL[];
};

/** Opens a session. `onState` reports each change, never from within the call. */
export type OpenConnection = (
  onState: (state: 'connected' | 'disconnected' | 'expired') => void,
) => ServerConnection;

/** Time limits of the connections and requests of an agent. */
export type ConnectionLimits = {
  /** The client closes a connection after two thirds of this time without received bytes. */
  readonly sessionTimeoutMs: number;
  /** Limit for the reply to a handshake. A new session is a write, and as slow as one. */
  readonly handshakeTimeoutMs: number;
  /** Time after which a request without a reply ends as `unknown`. */
  readonly requestLimitMs: number;
};

/** The shortest session timeout that servers grant by default. */
const MIN_SESSION_TIMEOUT_MS = 4000;
const MIN_REQUEST_LIMIT_MS = 2000;

/** Returns limits that never discard a reply that could still extend a lease of `leaseMs`. */
export function connectionLimits(leaseMs: number): ConnectionLimits {
  // A renewal is sent a fifth of the lease time after the one before.
  const requestLimitMs = Math.max(MIN_REQUEST_LIMIT_MS, Math.ceil(leaseMs * 0.8));
  return {
    sessionTimeoutMs: Math.max(MIN_SESSION_TIMEOUT_MS, Math.ceil((leaseMs * 4) / 3)),
    handshakeTimeoutMs: Math.ceil(requestLimitMs * 1.25),
    requestLimitMs,
  };
}
