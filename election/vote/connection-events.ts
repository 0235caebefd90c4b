import type { ServerId } from '../membership/server-id.ts';
import type { PeerEndpoint } from '../ports.ts';

/** Identifies a connection, dialled or accepted. */
export type LinkId = number;

/** Election endpoints of each server: one or more, tried in this order. */
export type PeerEndpoints = ReadonlyMap<ServerId, readonly PeerEndpoint[]>;

export type ConnectionOptions = {
  readonly myId: ServerId;
  /**
   * Election endpoints of this server, sent in its initial message. Servers that do not have this
   * server in their configuration dial them.
   */
  readonly endpoints: readonly PeerEndpoint[];
  /** Endpoints of the members of the ensemble; may include this server. */
  readonly peers: PeerEndpoints;
  /** Time limit for the initial message on an accepted connection, in ms. */
  readonly handshakeTimeoutMs: number;
  /**
   * Limit of accepted connections without an initial message. One more closes the oldest of them.
   */
  readonly maxHandshakeCount: number;
  /**
   * Limit of connected servers that are not members: joining servers, and observers without an id.
   */
  readonly maxNonMemberCount: number;
};

export type ConnectionInput =
  /**
   * Sends a message. It replaces an earlier one that has not been sent. The connection manager owns
   * `body` from then on.
   */
  | { readonly kind: 'send'; readonly to: ServerId; readonly body: Buffer }
  /** Dials every server that has a message waiting. */
  | { readonly kind: 'connectAll' }
  /** Dials a member, even if nothing has been sent to it. */
  | { readonly kind: 'connect'; readonly to: ServerId }
  /** A server has connected; the id of the connection is `nextLink()`. */
  | { readonly kind: 'accepted'; readonly link: LinkId; readonly remote: string }
  /** A dialled connection is open. */
  | { readonly kind: 'opened'; readonly link: LinkId }
  | { readonly kind: 'received'; readonly link: LinkId; readonly chunk: Buffer }
  /** The network has taken the last write. */
  | { readonly kind: 'written'; readonly link: LinkId }
  /** The connection could not be opened, has failed, or was closed by the other side. */
  | { readonly kind: 'closed'; readonly link: LinkId; readonly reason: string }
  | { readonly kind: 'timeout' }
  /** The election is over: `body` replaces the votes that this server has sent in it. */
  | { readonly kind: 'established'; readonly body: Buffer }
  /**
   * The members of the ensemble have changed. `endpoints` are those of this server; absent if it is
   * not a member, and keeps them.
   */
  | {
      readonly kind: 'peersChanged';
      readonly peers: PeerEndpoints;
      readonly endpoints?: readonly PeerEndpoint[];
    };

export type ConnectionOutput =
  | {
      readonly kind: 'dial';
      readonly link: LinkId;
      readonly endpoint: PeerEndpoint;
      /** Whether there are more endpoints to try after this one. */
      readonly hasAlternatives: boolean;
    }
  | { readonly kind: 'write'; readonly link: LinkId; readonly bytes: Buffer }
  /** Close after all bytes are sent. No output or input for this link follows. */
  | { readonly kind: 'end'; readonly link: LinkId }
  /** Close immediately. No output or input for this link follows. */
  | { readonly kind: 'destroy'; readonly link: LinkId }
  /** A message was received. `body` is a view of a buffer that is not changed afterwards. */
  | { readonly kind: 'received'; readonly from: ServerId; readonly body: Buffer }
  /**
   * The connection with a server that had sent messages was lost. The last message to it may be
   * lost too.
   */
  | { readonly kind: 'lost'; readonly id: ServerId }
  /** A message waits for a server that cannot be connected to now. */
  | { readonly kind: 'unreached'; readonly id: ServerId };
