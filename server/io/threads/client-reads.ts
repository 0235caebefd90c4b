import { readInt32 } from '../../../lib/int32.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_ID } from '../../../storage/tree/acl.ts';
import type { GrantedClient } from '../../clients/request/read/view-read.ts';
import type { AnsweredReads } from '../../ports.ts';
import { TurnBudget } from '../../turn-budgets.ts';
import type { TcpTransport } from '../sockets/tcp-transport.ts';
import { FrameCounter } from './frame-counter.ts';
import type { ThreadReads } from './thread-reads.ts';

const LENGTH_BYTES = 4;
const NOTHING: Buffer = Buffer.alloc(0);
/** How often the thread looks for records of the main thread while it handles one chunk. */
const MAX_CATCH_UPS = 3;

/**
 * Answers the reads of one client on its socket thread, if nothing can tell the difference. All
 * earlier requests of the client have replies then, so that each read sees the client's writes and
 * replies keep their order. Before each reply, the client has received all watch events for changes
 * that the reply can show. The main thread alone decides what the client may read (ReadGrants).
 */
export class ClientReads implements GrantedClient {
  /** Id of the connection. */
  readonly id: number;
  readonly #transport: TcpTransport;
  readonly #thread: ThreadReads;
  readonly #onSent: () => void;
  /** Requests that the main thread has received, and its replies. */
  readonly #requests = new FrameCounter('requests');
  readonly #replies = new FrameCounter('replies');
  /** Whether a grant has shown that the client has a session and is authenticated as required. */
  #isAdmitted = false;
  /** ACL for which the current chunk lacks a grant; null if there is none. */
  #missingAclId: number | null = null;
  /** Whether bytes for the client wait outside its socket. */
  isBehind = false;
  /** Reads since the last report. */
  #count = 0;
  #dataCount = 0;
  #existsCount = 0;
  #requestBytes = 0;
  #replyBytes = 0;
  #lastXid = 0;
  #lastType = 0;
  /** One of these reads, from its xid on, with the length of its reply. */
  #sample: Buffer = NOTHING;
  #sampleReplyBytes = 0;
  /** The read that replaces it. Each has the same chance to remain (reservoir sampling). */
  #nextSample = 1;

  /** @param onSent called when the system has accepted replies of this thread */
  constructor(id: number, transport: TcpTransport, thread: ThreadReads, onSent: () => void) {
    this.id = id;
    this.#transport = transport;
    this.#thread = thread;
    this.#onSent = onSent;
  }

  hasGrant(aclId: number): boolean {
    return this.#thread.grants.has(this.id, aclId);
  }

  onMissingGrant(aclId: number): void {
    this.#missingAclId = aclId;
  }

  /** Called with a query that the main thread has returned as granted. */
  onGrant(query: Buffer): void {
    this.#isAdmitted = true;
    this.#thread.grants.add(this.id, query);
  }

  /** Called with bytes for the client that the main thread has sent. */
  onReply(bytes: Buffer): void {
    this.#replies.add(bytes, 0);
  }

  /**
   * Answers the first requests in `chunk`, as far as possible. Returns the number of their bytes.
   * The main thread must receive the others.
   */
  answer(chunk: Buffer): number {
    const thread = this.#thread;
    let at = 0;
    for (let tries = 0; tries < MAX_CATCH_UPS && at < chunk.length; tries++) {
      if (!this.#isIdle || !thread.isReadable || this.#transport.isEnding) break;
      if (!this.#isAdmitted) {
        this.#missingAclId = OPEN_ACL_ID;
        break;
      }
      at = this.#answerFrom(chunk, at);
      this.#send();
      if (thread.isCaughtUp) break;
      thread.catchUp();
    }
    // The query precedes the request, so that the grant arrives before the reply.
    if (this.#missingAclId !== null) thread.askForGrant(this.id, this.#missingAclId);
    this.#missingAclId = null;
    if (at === chunk.length) return at;
    this.#requests.add(chunk, at);
    // Statistics get the requests in their order, also if the next one ends the session.
    thread.reportNow(this);
    return at;
  }

  /** Whether the client has received replies to all requests. */
  get #isIdle(): boolean {
    const [requests, replies] = [this.#requests, this.#replies];
    const hasReplies = requests.isBetweenFrames && requests.begun === replies.ended;
    const isUsable = requests.isUsable && replies.isUsable && replies.ended > 0;
    return hasReplies && isUsable && !this.isBehind && !this.#transport.isBacklogged;
  }

  /** Answers requests from `start` on, and returns the offset after them. */
  #answerFrom(chunk: Buffer, start: number): number {
    const thread = this.#thread;
    let at = start;
    let leftBytes = TurnBudget.THREAD_REPLY_BYTES;
    while (at + LENGTH_BYTES <= chunk.length && leftBytes > 0) {
      const first = at + LENGTH_BYTES;
      const end = first + readInt32(chunk, at);
      if (end < first || end > chunk.length) break;
      const replyBytes = thread.execute(this, chunk, first, end);
      if (replyBytes < 0) break;
      this.#note(chunk, first, end, replyBytes);
      at = end;
      leftBytes -= replyBytes;
      if (thread.isFull) {
        this.#send();
        if (this.#transport.isBacklogged) break;
      }
    }
    return at;
  }

  #send(): void {
    this.#thread.send(this.#transport, this.#onSent);
  }

  #note(chunk: Buffer, start: number, end: number, replyBytes: number): void {
    if (this.#count === 0) this.#thread.reportLater(this);
    this.#count += 1;
    if (this.#count >= this.#nextSample) {
      this.#sample = Buffer.from(chunk.subarray(start, end));
      this.#sampleReplyBytes = replyBytes;
      this.#nextSample = Math.floor(this.#count / (1 - Math.random())) + 1;
    }
    this.#requestBytes += end - start;
    this.#replyBytes += replyBytes;
    this.#lastXid = readInt32(chunk, start);
    this.#lastType = readInt32(chunk, start + 4);
    if (this.#lastType === OpCode.getData) this.#dataCount += 1;
    else if (this.#lastType === OpCode.exists) this.#existsCount += 1;
    if (this.#count >= this.#thread.reportLimit) this.#thread.reportNow(this);
  }

  /** Returns the reads since the last call. */
  takeReport(): AnsweredReads {
    const reads = {
      count: this.#count,
      dataCount: this.#dataCount,
      existsCount: this.#existsCount,
      requestBytes: this.#requestBytes,
      replyBytes: this.#replyBytes,
      xid: this.#lastXid,
      type: this.#lastType,
      request: this.#sample,
      sampleReplyBytes: this.#sampleReplyBytes,
    };
    this.#count = 0;
    this.#dataCount = 0;
    this.#existsCount = 0;
    this.#requestBytes = 0;
    this.#replyBytes = 0;
    this.#sample = NOTHING;
    this.#nextSample = 1;
    return reads;
  }
}
