import type { Int64 } from 'jute-ts';
import {
  ANONYMOUS_SID,
  encodeInitialMessage,
  formatEndpoint,
} from '../../protocol/election-handshake.ts';
import { FrameReader } from '../../protocol/framing.ts';
import { equalInt64 } from '../../protocol/int64.ts';
import {
  type ServerId,
  serverIdFromInt64,
  serverIdToInt64,
  toServerId,
} from '../membership/server-id.ts';
import type { Millis, PeerEndpoint, Trace } from '../ports.ts';
import type {
  ConnectionInput,
  ConnectionOptions,
  ConnectionOutput,
  LinkId,
  PeerEndpoints,
} from './connection-events.ts';
import { type FailedHandshake, PendingHandshakes } from './pending-handshakes.ts';

/** Length limit of a frame on the election port (QuorumCnxManager.PACKETMAXSIZE). */
export const MAX_ELECTION_FRAME_BYTES = 524_288;
/** Minimum interval between requests to the same server with a larger sid to dial back. */
const DIAL_REQUEST_INTERVAL_MS = 200;
/**
 * Minimum interval between reports of `lost` for the same server. It limits how often a peer that
 * closes each connection is dialled again.
 */
const LOST_INTERVAL_MS = 1000;
/**
 * Time without a message from a peer after a write to it. After this time, the next message uses a
 * new connection. If the network was interrupted, TCP resumes the old connection only at its next
 * retransmission, up to two minutes after the network works again. A new connection works
 * immediately.
 */
const SILENCE_LIMIT_MS = 5000;

/** State of the communication with one other server. */
type Peer = {
  readonly id: ServerId;
  /** Endpoints in the server's own initial message. */
  announced: readonly PeerEndpoint[];
  /**
   * Send queue: the newest message that has not been written, as a frame. Null if there is none.
   */
  waiting: Buffer | null;
  /**
   * The last frame written. It is sent again on a new connection, because it may have been lost
   * with the old one. After an election, its result takes this place. Null if there is none.
   */
  last: Buffer | null;
  connection: Connection | null;
  /** The pending dial, and the endpoints to try after it. Null if there is none. */
  dial: { readonly link: LinkId; readonly rest: readonly PeerEndpoint[] } | null;
  /** Time of the last request to dial back. */
  dialRequestedAtMs: Millis;
  /** Endpoint of the last successful dial, which is tried first. Null before the first. */
  reached: string | null;
  /** Time of the last `lost` output. */
  lostAtMs: Millis;
};

type Connection = {
  readonly link: LinkId;
  readonly frames: FrameReader;
  isWriting: boolean;
  /**
   * Time since which a message was written or waiting and nothing has been received. Null if there
   * is no such message.
   */
  silentSinceMs: Millis | null;
  /** Whether anything has been received on this connection. */
  hasSpoken: boolean;
};

type LinkState =
  | { readonly kind: 'dial'; readonly peer: Peer; readonly endpoint: PeerEndpoint }
  | { readonly kind: 'connection'; readonly peer: Peer; readonly connection: Connection };

/**
 * Keeps at most one connection with each other server for election messages. Connections are opened
 * when there is a message to send (QuorumCnxManager).
 *
 * - Of two servers, the one with the larger sid dials. If the other one connects, it only sends its
 *   initial message, and the server with the larger sid dials back. This leaves one connection
 *   between two servers, whichever starts first.
 * - A new connection with a server replaces the old one, because a crashed peer does not close its
 *   connection.
 * - The send queue of a server holds one message, the newest, because older votes are obsolete.
 * - deviates: there is no receive queue. A message is handled in the step that receives it, so none
 *   can be dropped.
 * - The number and duration of connections without a valid initial message are limited.
 */
export class ConnectionManager {
  readonly #options: ConnectionOptions;
  readonly #trace: Trace;
  #initialMessage: Buffer;
  readonly #peers = new Map<ServerId, Peer>();
  readonly #handshakes: PendingHandshakes;
  /** Dials and connections of known peers. */
  readonly #links = new Map<LinkId, LinkState>();
  #members: PeerEndpoints;
  #linkCount = 0;
  #anonymousCount = 0;

  constructor(options: ConnectionOptions, trace: Trace) {
    this.#options = options;
    this.#trace = trace;
    this.#members = options.peers;
    const { endpoints, handshakeTimeoutMs, maxHandshakeCount } = options;
    this.#handshakes = new PendingHandshakes(handshakeTimeoutMs, maxHandshakeCount);
    this.#initialMessage = this.#introduce(endpoints);
  }

  /** Time at which the driver must step `timeout` next; undefined if nothing is pending. */
  get deadline(): Millis | undefined {
    return this.#handshakes.deadline;
  }

  /**
   * Whether at least one peer has no message waiting. If none has, missing answers are due to
   * missing connections.
   */
  get hasDelivered(): boolean {
    for (const { waiting } of this.#peers.values()) if (waiting === null) return true;
    return false;
  }

  /** Ids of the connected servers. */
  get connected(): readonly ServerId[] {
    return [...this.#peers.values()].filter((peer) => peer.connection !== null).map(({ id }) => id);
  }

  /** Returns the id for an accepted connection. */
  nextLink(): LinkId {
    this.#linkCount += 1;
    return this.#linkCount;
  }

  step(now: Millis, input: ConnectionInput): ConnectionOutput[] {
    const out: ConnectionOutput[] = [];
    switch (input.kind) {
      case 'send':
        this.#onSend(now, input.to, input.body, out);
        break;
      case 'connectAll':
        for (const peer of this.#peers.values()) this.#dial(now, peer, out);
        break;
      case 'connect': {
        const peer = this.#recipient(input.to);
        if (peer !== undefined) this.#dial(now, peer, out);
        break;
      }
      case 'accepted':
        this.#onAccepted(now, input.link, input.remote, out);
        break;
      case 'opened':
        this.#onOpened(now, input.link, out);
        break;
      case 'received':
        this.#onReceived(now, input.link, input.chunk, out);
        break;
      case 'written':
        this.#onWritten(now, input.link, out);
        break;
      case 'closed':
        this.#onClosed(now, input.link, input.reason, out);
        break;
      case 'timeout':
        this.#onTimeout(now, out);
        break;
      case 'established':
        // deviates: Apache's server sends the last vote also to a server that has restarted. One
        // without data counts it for itself, and waits for followers for `initLimit`. Something
        // must be sent: a server with SASL waits for the first message.
        for (const peer of this.#peers.values()) peer.last &&= toFrame(input.body);
        break;
      case 'peersChanged':
        this.#members = input.peers;
        if (input.endpoints) this.#initialMessage = this.#introduce(input.endpoints);
        for (const peer of this.#peers.values()) this.#forgetNonMember(peer);
        break;
    }
    return out;
  }

  #introduce(endpoints: readonly PeerEndpoint[]): Buffer {
    return encodeInitialMessage({ sid: serverIdToInt64(this.#options.myId), endpoints });
  }

  // -- sending ------------------------------------------------------------------------------------

  #onSend(now: Millis, to: ServerId, body: Buffer, out: ConnectionOutput[]): void {
    if (to === this.#options.myId) {
      out.push({ kind: 'received', from: to, body });
      return;
    }
    const peer = this.#recipient(to);
    if (peer === undefined) {
      this.#trace.warn(
        { sid: to },
        'cannot send a vote: the server is not a member of the ensemble',
      );
      return;
    }
    peer.waiting = toFrame(body);
    this.#dial(now, peer, out);
    if (peer.connection !== null) this.#flush(now, peer, peer.connection, out);
  }

  #flush(now: Millis, peer: Peer, connection: Connection, out: ConnectionOutput[]): void {
    if (peer.waiting === null) return;
    connection.silentSinceMs ??= now;
    if (connection.isWriting) return;
    const frame = peer.waiting;
    peer.last = frame;
    peer.waiting = null;
    connection.isWriting = true;
    out.push({ kind: 'write', link: connection.link, bytes: frame });
  }

  #onWritten(now: Millis, link: LinkId, out: ConnectionOutput[]): void {
    const state = this.#links.get(link);
    if (state?.kind !== 'connection') return;
    state.connection.isWriting = false;
    this.#flush(now, state.peer, state.connection, out);
  }

  // -- dialling -----------------------------------------------------------------------------------

  /** Dials a server unless a usable connection exists or a dial is pending. */
  #dial(now: Millis, peer: Peer, out: ConnectionOutput[]): void {
    const silentMs = now - (peer.connection?.silentSinceMs ?? now);
    if (silentMs >= SILENCE_LIMIT_MS) {
      // deviates: Apache's server relies on TCP alone.
      this.#trace.debug({ sid: peer.id, silentMs }, 'election peer is silent');
      this.#disconnect(peer, out);
    }
    if (peer.connection !== null || peer.dial !== null) return;
    if (now < peer.dialRequestedAtMs + DIAL_REQUEST_INTERVAL_MS) return;
    this.#tryNext(peer, this.#endpointsOf(peer), out);
  }

  #tryNext(peer: Peer, endpoints: readonly PeerEndpoint[], out: ConnectionOutput[]): void {
    const [endpoint, ...rest] = endpoints;
    if (endpoint === undefined) {
      peer.dial = null;
      out.push({ kind: 'unreached', id: peer.id });
      this.#forgetNonMember(peer);
      return;
    }
    const link = this.nextLink();
    peer.dial = { link, rest };
    this.#links.set(link, { kind: 'dial', peer, endpoint });
    out.push({ kind: 'dial', link, endpoint, hasAlternatives: rest.length > 0 });
  }

  /**
   * Returns the endpoints to dial, in order.
   *
   * deviates: Apache's server dials back to the endpoint in the initial message. This server tries
   * the configured endpoints of a member first, so that a foreign server with the member's sid
   * cannot redirect it.
   */
  #endpointsOf(peer: Peer): readonly PeerEndpoint[] {
    const members = this.#members.get(peer.id) ?? [];
    const known = new Set(members.map(formatEndpoint));
    const isReached = (endpoint: PeerEndpoint): boolean =>
      formatEndpoint(endpoint) === peer.reached;
    return [
      ...members.filter(isReached),
      ...members.filter((endpoint) => !isReached(endpoint)),
      ...peer.announced.filter((other) => !known.has(formatEndpoint(other))),
    ];
  }

  #onOpened(now: Millis, link: LinkId, out: ConnectionOutput[]): void {
    const state = this.#links.get(link);
    if (state?.kind !== 'dial') return;
    const { peer, endpoint } = state;
    peer.dial = null;
    peer.reached = formatEndpoint(endpoint);
    out.push({ kind: 'write', link, bytes: this.#initialMessage });
    if (peer.id > this.#options.myId) {
      // The server with the larger sid keeps only connections that it has dialled itself, so this
      // connection only asks it to dial back.
      peer.dialRequestedAtMs = now;
      this.#links.delete(link);
      out.push({ kind: 'end', link });
      return;
    }
    const connection = this.#connect(peer, link, out);
    connection.isWriting = true;
    this.#flush(now, peer, connection, out);
  }

  // -- accepting ----------------------------------------------------------------------------------

  #onAccepted(now: Millis, link: LinkId, remote: string, out: ConnectionOutput[]): void {
    const failed = this.#handshakes.add(now, link, remote);
    this.#refuse(failed, 'too many connections have not identified themselves', out);
  }

  #onTimeout(now: Millis, out: ConnectionOutput[]): void {
    for (const failed of this.#handshakes.takeExpired(now)) {
      this.#refuse(failed, 'it did not identify itself in time', out);
    }
  }

  #onReceived(now: Millis, link: LinkId, chunk: Buffer, out: ConnectionOutput[]): void {
    const state = this.#links.get(link);
    if (state?.kind === 'connection') {
      state.connection.silentSinceMs = null;
      state.connection.hasSpoken = true;
      // The peer has dialled back. If this connection closes, the peer may be asked again
      // immediately.
      state.peer.dialRequestedAtMs = Number.NEGATIVE_INFINITY;
      state.connection.frames.push(chunk);
      this.#takeFrames(state.peer, state.connection, out);
    } else if (this.#handshakes.has(link)) {
      this.#onHandshake(now, link, chunk, out);
    }
  }

  #onHandshake(now: Millis, link: LinkId, chunk: Buffer, out: ConnectionOutput[]): void {
    const reading = this.#handshakes.receive(link, chunk);
    if (reading.kind === 'more') return;
    const handshake = this.#handshakes.remove(link);
    if (reading.kind === 'invalid') {
      this.#refuse(handshake, `invalid initial message: ${reading.reason}`, out);
      return;
    }
    const { sid, endpoints } = reading.message;
    const peer = this.#peerOf(sid);
    if (typeof peer === 'string') {
      this.#refuse(handshake, peer, out);
      return;
    }
    peer.announced = endpoints;
    if (peer.id >= 0 && peer.id < this.#options.myId) {
      // The peer asks to be dialled back, so it has no connection.
      this.#trace.debug({ sid: peer.id }, 'election peer has a smaller sid, dialling back');
      out.push({ kind: 'destroy', link });
      this.#disconnect(peer, out);
      peer.dialRequestedAtMs = Number.NEGATIVE_INFINITY;
      this.#dial(now, peer, out);
      return;
    }
    const connection = this.#connect(peer, link, out);
    connection.frames.push(reading.received.subarray(reading.bytes));
    this.#flush(now, peer, connection, out);
    this.#takeFrames(peer, connection, out);
  }

  /** Returns the peer with this sid, or the reason for which its connection is rejected. */
  #peerOf(sid: Int64): Peer | string {
    const anonymous = equalInt64(sid, ANONYMOUS_SID);
    const id = anonymous ? toServerId(-1 - this.#anonymousCount) : serverIdFromInt64(sid);
    if (id === undefined) return 'its sid is out of range';
    if (id === this.#options.myId) {
      return `it has the sid of this server; look for a second server with myid ${id}`;
    }
    const known = this.#peers.get(id);
    if (known !== undefined) return known;
    if (!this.#members.has(id)) {
      const nonMembers = [...this.#peers.keys()].filter((other) => !this.#members.has(other));
      if (nonMembers.length >= this.#options.maxNonMemberCount) {
        return `it is not a member (sid ${id}), and ${nonMembers.length} other non-members are connected`;
      }
    }
    // Observers without an id get distinct negative numbers, which no server can have.
    if (anonymous) this.#anonymousCount += 1;
    return this.#addPeer(id);
  }

  // -- connections --------------------------------------------------------------------------------

  /** Makes `link` the connection with `peer`, in place of any other. */
  #connect(peer: Peer, link: LinkId, out: ConnectionOutput[]): Connection {
    this.#disconnect(peer, out);
    if (peer.dial !== null) {
      this.#drop(peer.dial.link, out);
      peer.dial = null;
    }
    const frames = new FrameReader(MAX_ELECTION_FRAME_BYTES);
    const connection: Connection = {
      link,
      frames,
      isWriting: false,
      silentSinceMs: null,
      hasSpoken: false,
    };
    peer.connection = connection;
    peer.waiting ??= peer.last;
    this.#links.set(link, { kind: 'connection', peer, connection });
    this.#trace.debug({ sid: peer.id }, 'election peer connected');
    return connection;
  }

  #takeFrames(peer: Peer, connection: Connection, out: ConnectionOutput[]): void {
    const { frames } = connection;
    for (;;) {
      const found = frames.next();
      if (found === 'more') return;
      const body = frames.buffer.subarray(frames.start, frames.end);
      if (found === 'invalid' || body.length === 0) {
        this.#trace.warn(
          { sid: peer.id },
          'election peer sent a frame of invalid length; disconnected',
        );
        this.#disconnect(peer, out);
        this.#forgetNonMember(peer);
        return;
      }
      out.push({ kind: 'received', from: peer.id, body });
    }
  }

  #onClosed(now: Millis, link: LinkId, reason: string, out: ConnectionOutput[]): void {
    const state = this.#links.get(link);
    this.#links.delete(link);
    switch (state?.kind) {
      case 'dial': {
        const { peer, endpoint } = state;
        const facts = { sid: peer.id, endpoint: formatEndpoint(endpoint), reason };
        this.#trace.debug(facts, 'cannot connect to an election peer');
        this.#tryNext(peer, peer.dial?.rest ?? [], out);
        break;
      }
      case 'connection':
        this.#trace.debug({ sid: state.peer.id, reason }, 'election peer disconnected');
        state.peer.connection = null;
        this.#forgetNonMember(state.peer);
        // A peer that has sent nothing may be closing every connection, so it is not dialled again
        // immediately.
        if (state.connection.hasSpoken && state.connection.silentSinceMs !== null) {
          if (now < state.peer.lostAtMs + LOST_INTERVAL_MS) break;
          state.peer.lostAtMs = now;
          out.push({ kind: 'lost', id: state.peer.id });
        }
        break;
      case undefined:
        this.#handshakes.remove(link);
        break;
    }
  }

  #disconnect(peer: Peer, out: ConnectionOutput[]): void {
    if (peer.connection === null) return;
    this.#drop(peer.connection.link, out);
    peer.connection = null;
  }

  #refuse(handshake: FailedHandshake | undefined, reason: string, out: ConnectionOutput[]): void {
    if (handshake === undefined) return;
    const { link, remote } = handshake;
    this.#trace.warn({ remote, reason }, 'rejected an election connection');
    out.push({ kind: 'destroy', link });
  }

  #drop(link: LinkId, out: ConnectionOutput[]): void {
    this.#links.delete(link);
    out.push({ kind: 'destroy', link });
  }

  /** Returns undefined for an unknown server that is not a member. */
  #recipient(id: ServerId): Peer | undefined {
    return this.#peers.get(id) ?? (this.#members.has(id) ? this.#addPeer(id) : undefined);
  }

  #addPeer(id: ServerId): Peer {
    const peer: Peer = {
      id,
      announced: [],
      waiting: null,
      last: null,
      connection: null,
      dial: null,
      dialRequestedAtMs: Number.NEGATIVE_INFINITY,
      reached: null,
      lostAtMs: Number.NEGATIVE_INFINITY,
    };
    this.#peers.set(id, peer);
    return peer;
  }

  /** Removes a server that is not a member and is neither connected nor being dialled. */
  #forgetNonMember(peer: Peer): void {
    if (this.#members.has(peer.id) || peer.connection !== null || peer.dial !== null) return;
    this.#peers.delete(peer.id);
  }
}

/** Returns a message with its length before it. */
export function toFrame(body: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(4 + body.length);
  frame.writeInt32BE(body.length, 0);
  body.copy(frame, 4);
  return frame;
}
