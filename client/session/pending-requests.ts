import { Fifo } from '../../lib/fifo.ts';
import { Xid } from '../../protocol/watch-event.ts';
import { setFrameXid } from '../request.ts';
import type { SessionRequest } from './session-events.ts';
import { encodeCloseSession } from './session-frames.ts';

/** What the next reply belongs to. The session sends setWatches and closeSession itself. */
type Sent<R> = { readonly xid: number; readonly deadlineMs: number } & (
  | { readonly kind: 'request'; readonly request: R }
  | { readonly kind: 'setWatches' }
  | { readonly kind: 'closeSession' }
);

const MAX_XID = 0x7fffffff;

/**
 * The requests of a session in order: those that wait for a connection, and those that wait for a
 * reply. Deadlines are in the same order, because all requests have the same timeout.
 */
export class PendingRequests<R extends SessionRequest> {
  /** Time until a request fails without a reply; null for no limit. */
  readonly #timeoutMs: number | null;
  #nextXid = 1;
  /** Requests that wait for a connection, in order, with their deadlines in ms. */
  #queued = new Map<R, number>();
  readonly #sent = new Fifo<Sent<R>>();

  constructor(timeoutMs: number | null) {
    this.#timeoutMs = timeoutMs;
  }

  /** Number of pending requests, sent or not. */
  get count(): number {
    return this.#queued.size + this.#sent.count;
  }

  /** Earliest deadline; Infinity if there is none. */
  get deadlineMs(): number {
    const sentMs = this.#sent.first?.deadlineMs ?? Number.POSITIVE_INFINITY;
    if (this.#timeoutMs === null || this.#queued.size === 0) return sentMs;
    return Math.min(this.#queued.values().next().value ?? sentMs, sentMs);
  }

  /** Adds a request that is sent on the next connection. */
  queue(request: R, nowMs: number): void {
    this.#queued.set(request, this.#deadlineFrom(nowMs));
  }

  /** Removes a request if it waits for a connection. */
  withdraw(request: R): void {
    this.#queued.delete(request);
  }

  /** Removes and returns all requests that wait for a connection. */
  takeQueued(): readonly R[] {
    return this.#drainQueued().map(([request]) => request);
  }

  /** Returns the frame to send, and expects its reply from now on. */
  send(request: R, nowMs: number): Buffer {
    return this.#send(request, this.#deadlineFrom(nowMs));
  }

  /** Returns the frames of all requests that were not sent, and expects their replies. */
  sendQueued(): readonly Buffer[] {
    return this.#drainQueued().map(([request, deadlineMs]) => this.#send(request, deadlineMs));
  }

  /** Expects the reply to a setWatches, which is sent before the queued requests. */
  expectSetWatches(nowMs: number): void {
    // Queued requests wait for it, and may be overdue before it is answered.
    const deadlineMs = Math.min(this.#deadlineFrom(nowMs), this.deadlineMs);
    this.#sent.push({ kind: 'setWatches', xid: Xid.SET_WATCHES, deadlineMs });
  }

  /** Returns the frame of a closeSession, and expects its reply from now on. */
  sendClose(nowMs: number): Buffer {
    const xid = this.#takeXid();
    this.#sent.push({ kind: 'closeSession', xid, deadlineMs: this.#deadlineFrom(nowMs) });
    return encodeCloseSession(xid);
  }

  /** What the next reply belongs to; undefined if no reply is expected. */
  get nextToAnswer(): Sent<R> | undefined {
    return this.#sent.first;
  }

  /** Removes `nextToAnswer` after its reply. */
  answered(): void {
    this.#sent.shift();
  }

  /** Requests that were sent and have no reply, in order. */
  get unanswered(): readonly R[] {
    return [...this.#sent].flatMap((sent) => (sent.kind === 'request' ? [sent.request] : []));
  }

  /**
   * Removes all requests that were sent, and returns those that are not in `retries`. The others
   * wait for the next connection, with their deadlines. Nothing is queued while something is sent,
   * so they keep their order.
   */
  takeSent(retries?: ReadonlySet<R>): readonly R[] {
    const lost: R[] = [];
    for (const sent of this.#sent.drain()) {
      if (sent.kind !== 'request') continue;
      const { request } = sent;
      if (retries?.has(request) === true) {
        request.retryCount = (request.retryCount ?? 0) + 1;
        this.#queued.set(request, sent.deadlineMs);
      } else lost.push(request);
    }
    return lost;
  }

  /** Removes and returns overdue requests that were not sent. */
  takeOverdueQueued(nowMs: number): readonly R[] {
    const overdue: R[] = [];
    for (const [request, deadlineMs] of this.#queued) {
      if (deadlineMs > nowMs) break;
      this.#queued.delete(request);
      overdue.push(request);
    }
    return overdue;
  }

  /** Removes and returns overdue requests that were sent. */
  takeOverdueSent(nowMs: number): readonly R[] {
    const overdue: R[] = [];
    for (let next = this.#sent.first; next !== undefined; next = this.#sent.first) {
      if (next.deadlineMs > nowMs) break;
      this.#sent.shift();
      if (next.kind === 'request') overdue.push(next.request);
    }
    return overdue;
  }

  #drainQueued(): readonly (readonly [R, number])[] {
    const queued = [...this.#queued];
    this.#queued = new Map();
    return queued;
  }

  #send(request: R, deadlineMs: number): Buffer {
    request.progress = 'sent';
    const xid = this.#takeXid();
    setFrameXid(request.frame, xid);
    this.#sent.push({ kind: 'request', xid, request, deadlineMs });
    return request.frame;
  }

  #deadlineFrom(nowMs: number): number {
    return this.#timeoutMs === null ? Number.POSITIVE_INFINITY : nowMs + this.#timeoutMs;
  }

  /** Negative xids have special meanings, so the counter starts again before it reaches them. */
  #takeXid(): number {
    const xid = this.#nextXid;
    this.#nextXid = xid === MAX_XID ? 1 : xid + 1;
    return xid;
  }
}
