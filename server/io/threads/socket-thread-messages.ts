import type { TlsContext } from '../../../security/tls/tls-settings.ts';
import type { MemoryPart } from '../../../storage/tree/memory/tree-memory.ts';
import type { SharedTree } from '../../../storage/tree/tree-sharing.ts';
import type { SocketListenerOptions } from '../sockets/socket-listener.ts';

/** What a socket thread is started with. */
export type SocketThreadData = {
  /** Memory of the ring to the main thread. */
  readonly toMain: SharedArrayBuffer;
  /** Memory of the ring from the main thread. */
  readonly fromMain: SharedArrayBuffer;
  /** Memory of the AcceptWindow. */
  readonly acceptWindow: SharedArrayBuffer;
  /** Length of the longest request that the server accepts. */
  readonly maxRequestBytes: number;
};

/** Tells a socket thread which tree it can read. */
export type TreeMessage =
  | { readonly kind: 'tree'; readonly tree: SharedTree | null }
  | { readonly kind: 'part'; readonly part: MemoryPart };

/** Tells a socket thread about one port for clients. */
export type ListenerMessage =
  | {
      readonly kind: 'listener';
      readonly listenerId: number;
      readonly options: SocketListenerOptions;
    }
  | ListenMessage
  /** Other keys and certificates for new connections. */
  | { readonly kind: 'tls'; readonly listenerId: number; readonly context: TlsContext };

/** Tells a socket thread to listen at an address, until STOP_LISTENING with the id `socketId`. */
export type ListenMessage = {
  readonly kind: 'listen';
  readonly listenerId: number;
  readonly socketId: number;
  /** Null for all interfaces. */
  readonly address: string | null;
  readonly port: number;
};

/** The reply to a {@link ListenMessage}. */
export type ListenResult =
  | { readonly kind: 'listening'; readonly socketId: number; readonly port: number }
  | {
      readonly kind: 'failed';
      readonly socketId: number;
      readonly message: string;
      /** Fields of an error of the operating system, which are lost between threads. */
      readonly system: object;
    };

/**
 * A message of a socket thread. A number only wakes the other thread, in both directions: there are
 * records in a ring, or there is space.
 */
export type SocketThreadMessage =
  | 0
  | { readonly kind: 'started' }
  | ListenResult
  | { readonly kind: 'problem'; readonly fields: object; readonly message: string }
  /** A client was rejected: because of its handshake, or because there are too many. */
  | { readonly kind: 'handshakeFailed'; readonly client: string; readonly reason: string }
  | { readonly kind: 'handshakeExceeded' }
  | { readonly kind: 'finished' };
