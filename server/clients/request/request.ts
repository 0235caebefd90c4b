import type { Int64, JuteWriter } from 'jute-ts';
import { keepExample } from '../../../lib/keep-example.ts';
import type { ErrorCode } from '../../../protocol/error-code.ts';
import type { Id } from '../../../protocol/generated/data.ts';
import { INT64_ZERO, int64Key, int64ToHex } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { Watcher } from '../watch/watch-manager.ts';
import { FENCE } from './session-fence.ts';

/** A reply whose body takes several turns to write. */
export interface StreamedReply {
  /** Expected size of the memory that writing it takes. */
  readonly expectedBytes: number;
  /** Writes the body, and passes it to `done` in a later turn. Called when its turn has come. */
  write(done: (err: number, body: readonly Buffer[]) => void): void;
  /** Called if the reply can no longer be sent. `done` is not called afterwards. */
  cancel(): void;
}

/** What a request needs of the connection that it comes from. */
export interface Requester extends Watcher {
  /** Whether the client can still receive replies. */
  readonly isOpen: boolean;
  readonly transport: { readonly remoteAddress: string; readonly remotePort: number };
  /** `/address:port`, as ZooKeeper shows a client. */
  readonly remote: string;
  /** Session id with `0x`, for logs. */
  readonly sessionHex: string;
  /** Null until the client has opened a session. */
  readonly session: Session | null;
  /** Identities of the client. The list is replaced and never modified. */
  readonly ids: readonly Id[];
  /** Its requests share one origin until the client authenticates again. */
  readonly origin: RequestOrigin;
  /** Requests that wait for writes, and those writes. */
  readonly queue: RequestQueue;
  /** Monotonic time in ms at which the current request arrived. */
  readonly receivedMs: number;
  /** Time at which it was read; later if the connection was paused. */
  readonly heardMs: number;
  /** Length of the last reply or event. */
  readonly lastFrameBytes: number;
  /** Size of the pending large requests in bytes. */
  largeBytes: number;
  /** As in ClientConnection. */
  readonly floodsUntilMs: number;
  readonly queuedAfter: number;
  readonly stats: {
    onResponse(operation: string, xid: number, zxid: Int64, nowMs: number, latencyMs: number): void;
  };
  /** Writes a reply without a body. */
  reply(xid: number, zxid: Int64, err: number): void;
  /** Begins a reply, and returns the writer for its body. */
  beginReply(xid: number, zxid: Int64): JuteWriter;
  /** Returns whether a reply with this key provides the body. If not, the caller writes it. */
  shareBody(key: string): boolean;
  /** Ends a reply, which has a body only if there is no error. */
  endReply(err: number): void;
  /** Ends a reply that has a body even if there is an error. */
  endReplyWithBody(err: number): void;
  /** Reserves the place of a reply. Later replies and events wait for it. */
  readonly replies: { stream(xid: number, zxid: Int64, reply: StreamedReply): void };
  /** Called with the `buffer` of a write that is done. If that has no other, it is overwritten. */
  releaseRequest(buffer: Buffer): void;
  /** Reads further requests, unless the connection is also paused for another reason. */
  readonly input: { resumeFor(reason: number): void };
  /** See `ClientConnection.close`. */
  close(cause?: CloseCause): void;
}

/** Why the server closes a connection. A string is a routine reason, such as silence. */
export type CloseCause =
  | string
  | {
      /** For the line about the end of the session; null if the session determines it. */
      readonly reason: string | null;
      /** Present if an operator must correct the cause, which is then logged as a warning. */
      readonly remedy?: string;
      readonly discardsOutput?: true;
    };

/** The session of a connection has ended or moved. */
export const SESSION_GONE: CloseCause = { reason: null };

/** What a session needs of its connection, in addition to its requests. */
export interface SessionConnection extends Requester {
  session: Session | null;
  readonly replies: Requester['replies'] & { readonly isBacklogged: boolean };
  /** A connection that is silent for longer is closed. */
  idleTimeoutMs: number;
  /** Whether the client's handshake waits for a response. */
  readonly isConnecting: boolean;
  /**
   * Whether requests of the client wait on this server, read or unread. If so, the silence of the
   * client does not count.
   */
  readonly hasWaitingRequests: boolean;
  /**
   * Replies to the waiting handshake. If the session has pending writes, requests wait for
   * `writesSettled` (CommitProcessor), because a client reads to learn their outcome. A lock recipe
   * that missed its znode would create a second one, and wait behind the first forever.
   */
  sessionOpened(session: Session, password: Uint8Array): void;
  /** Called when the session has no pending write any more. */
  writesSettled(): void;
  /** Replies to the waiting handshake that the session has expired. */
  sessionRefused(): void;
  /** Reads no more requests, because the session is about to end. */
  stopReading(): void;
}

/**
 * Learner to which a session's client is connected, as its leader knows it; compared by identity.
 */
export type SessionOwner = {
  /** Number of the learner; null or missing if it has none. */
  readonly sid?: number | null;
  /** The last PING that the learner has answered, and a time in ms at which it was not sent yet. */
  readonly answeredPing?: { readonly sentMs: number };
  /** Whether the learner is alive, and load delays its reports of active sessions. */
  readonly areReportsDelayed?: boolean;
  /** Tells the learner to close the connection of a session, which has moved or is about to end. */
  sessionMoved?(sessionId: Int64): void;
};

/** Session of a client. It can outlive its connections. */
export class Session {
  readonly id: Int64;
  readonly key: string;
  timeoutMs: number;
  /** Whether the session is being closed. If so, its requests are dropped (SessionTrackerImpl). */
  closing = false;
  /** Learner to which the client is connected; null if the client is connected to the leader. */
  owner: SessionOwner | null = null;
  /** On a leader: the first of the `count` identities that a learner has forwarded, for the log. */
  forwarded: { readonly ids: readonly Id[]; readonly count: number } | null = null;
  /** Number of times that the client has moved to another server under this leader. */
  moveCount = 0;
  /** Whether a server has reported the client since this leader was elected. */
  isPlaced = false;
  /** Whether the client has resumed the session, and the fence of that is not committed yet. */
  awaitsFence = false;
  /** Whether the session exists only on this server (`localSessionsEnabled`). */
  isLocal = false;
  /** Connection of the client to this server; null if there is none. */
  connection: SessionConnection | null = null;
  /**
   * Writes that can still take effect, as far as this server knows. A learner counts only those of
   * a closed connection, all as one.
   */
  pendingWriteCount = 0;
  /** Position in the `ExpiryQueue`, which alone changes it. */
  expiresAtMs = 0;
  /** Monotonic time in ms until which no leader can expire the session; see `session-lease.ts`. */
  leaseEndMs: number = Number.NEGATIVE_INFINITY;
  /** On a learner: monotonic time in ms of the last report that the leader has acknowledged. */
  reportedMs: number = Number.NEGATIVE_INFINITY;
  /** On a leader: monotonic time in ms until which a lease with an earlier timeout can last. */
  minExpiryMs: number = Number.NEGATIVE_INFINITY;
  /** On a leader: monotonic time in ms until which a server other than `owner` can have a lease. */
  otherLeasesEndMs: number = Number.NEGATIVE_INFINITY;
  /** Functions to call when the session is closed and its ephemeral nodes are deleted. */
  readonly onRemoved: (() => void)[] = [];

  constructor(id: Int64, timeoutMs: number) {
    this.id = id;
    this.key = int64Key(id);
    this.timeoutMs = timeoutMs;
  }

  /** Id as the log shows it: `0x…`. */
  get hex(): string {
    return `0x${int64ToHex(this.id)}`;
  }
}

/** The client, learner or server that a request comes from. */
export type RequestOrigin = {
  /**
   * Null for the server's own requests (such as the expiry of a session), and for those that a
   * learner has forwarded.
   */
  readonly connection: Requester | null;
  readonly session: Session | null;
  readonly sessionId: Int64;
  readonly ids: readonly Id[];
  /** Learner that has forwarded the request; null if this server received it from the client. */
  readonly owner: SessionOwner | null;
};

/** Header of a request: int xid, int type. */
const HEADER_BYTES = 8;
const NOTHING: Buffer = Buffer.alloc(0);

/**
 * A request without an immediate reply: a write until it is applied, a sync until the leader has
 * confirmed it, or a read that waits for earlier writes of its session. `buffer[start, end)` is the
 * body. It does not change until `RequestPipeline.committed` returns; whoever needs a part of it
 * later, also by way of `txn`, must copy that.
 */
export class Request {
  readonly origin: RequestOrigin;
  readonly xid: number;
  readonly type: number;
  readonly buffer: Buffer;
  readonly start: number;
  readonly end: number;
  readonly receivedMs: number;
  /** Monotonic time in ms at which it was read; later if its connection was paused. */
  readMs: number;
  /**
   * Number that identifies the request in the header of its transaction: the xid, or an id of
   * RequestIds.
   */
  cxid: number;
  /** Whether a server that leads has accepted the request and will propose it later. */
  isDeferred = false;
  /**
   * Whether the request waits for a commit or for the leader, and not only for earlier requests.
   */
  isWaiting = false;
  /** zxid of a write, set when it is prepared. */
  zxid: Int64 = INT64_ZERO;
  /** Transaction of a write; null for a read, and for a write that another server prepares. */
  txn: EncodedTxn | null = null;
  /** Result of the transaction; null until it is applied. */
  result: TxnResult | null = null;
  /** Encoded PROPOSAL, once a leader has proposed it; empty on other servers. */
  packet: Buffer = NOTHING;
  /**
   * Error code to reply with, in order, instead of executing the request. Null if the request is
   * executed.
   */
  verdict: ErrorCode | null = null;
  /** Its size in the window of the pipeline; 0 unless a client of this server has sent it. */
  windowBytes = 0;
  /** Expected length of the reply to a read. */
  replyBytes = 0;
  /** Number of earlier services that have had this request. */
  repeatCount = 0;
  next: Request | null = null;

  constructor(
    origin: RequestOrigin,
    xid: number,
    type: number,
    receivedMs: number,
    buffer: Buffer = NOTHING,
    start: number = 0,
    end: number = buffer.length,
  ) {
    this.origin = origin;
    this.xid = xid;
    this.cxid = xid;
    this.type = type;
    this.buffer = buffer;
    this.start = start;
    this.end = end;
    this.receivedMs = receivedMs;
    this.readMs = receivedMs;
  }

  /** Returns the request as it was before a write path had it. */
  repeatFrom(origin: RequestOrigin): Request {
    const { xid, type, receivedMs, buffer, start, end } = this;
    const request = new Request(origin, xid, type, receivedMs, buffer, start, end);
    request.readMs = this.readMs;
    request.isWaiting = this.isWaiting;
    request.verdict = this.verdict;
    request.windowBytes = this.windowBytes;
    request.replyBytes = this.replyBytes;
    request.repeatCount = this.repeatCount + 1;
    return request;
  }

  /** Size of the whole request in bytes, including its header. */
  get bytes(): number {
    return HEADER_BYTES + this.end - this.start;
  }

  /**
   * As in LeaderProposal. A server on which a client resumes its session relies on the order of the
   * leader's answer and commits: the session's creation comes before, and its fence after. The
   * leader's commits also space out large multis.
   */
  get isBarrier(): boolean {
    return this.type === OpCode.createSession || this.type === FENCE.type || this.isLargeMulti;
  }

  /** Whether its transaction takes so long to apply that no other commit follows in that turn. */
  get isLargeMulti(): boolean {
    const { txn } = this;
    return txn?.type === OpCode.multi && txn.ops.length > TurnBudget.APPLIED_OPS;
  }
}

/** Returns about the size of identities. A learner forwards them with each request. */
export function bytesOfIds(ids: readonly Id[]): number {
  let bytes = 0;
  for (let i = 0; i < ids.length; i++) bytes += 16 + (ids[i]?.id?.length ?? 0);
  return bytes;
}

/** Returns the origin of the server's own requests, for which no client waits. */
export function ownOrigin(session: Session | null = null): RequestOrigin {
  const sessionId = session?.id ?? INT64_ZERO;
  return { connection: null, session, sessionId, ids: [], owner: session?.owner ?? null };
}

keepExample(new Request(ownOrigin(), 0, 0, 0));

/** The waiting requests of one connection, first in, first out. */
export class RequestQueue {
  #head: Request | null = null;
  #tail: Request | null = null;
  /** Number of requests with a positive xid, which excludes pings. */
  outstandingCount = 0;
  /** Length of the requests, and expected length of the replies to the reads. */
  bytes = 0;
  replyBytes = 0;
  /** Length of the longest request since the queue was empty. */
  longestBytes = 0;

  get isEmpty(): boolean {
    return this.#head === null;
  }

  get first(): Request | null {
    return this.#head;
  }

  get last(): Request | null {
    return this.#tail;
  }

  /** The oldest write that waits for its commit; null if there is none. */
  get firstWrite(): Request | null {
    let request = this.#head;
    while (request !== null && (!request.isWaiting || request.type === OpCode.sync)) {
      request = request.next;
    }
    return request;
  }

  push(request: Request): void {
    if (this.#tail === null) this.#head = request;
    else this.#tail.next = request;
    this.#tail = request;
    if (request.xid > 0) this.outstandingCount += 1;
    this.bytes += request.bytes;
    this.replyBytes += request.replyBytes;
    this.longestBytes = Math.max(this.longestBytes, request.bytes);
  }

  shift(): Request | null {
    const request = this.#head;
    if (request === null) return null;
    this.#head = request.next;
    if (request.xid > 0) this.outstandingCount -= 1;
    this.bytes -= request.bytes;
    this.replyBytes -= request.replyBytes;
    if (this.#head === null) {
      this.#tail = null;
      this.longestBytes = 0;
    }
    request.next = null;
    return request;
  }
}
