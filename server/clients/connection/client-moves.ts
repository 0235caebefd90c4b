import type { Timer } from '../../../lib/clock.ts';
import type { ConnectRequest } from '../../../protocol/client-codec.ts';
import { int64Key } from '../../../protocol/int64.ts';
import type { Clock } from '../../ports.ts';
import type { ClientConnection } from './client-connection.ts';
import { PauseReason } from './pause-reason.ts';

/** Interval between two slices, in ms. */
const SLICE_MS = 50;
/** Time after the last request in which a client often sends the next one, in ms. */
const QUIET_MS = 20;
/** Number of clients that may leave at once when the server stops, so that they do not delay it. */
const FEW_CLIENTS = 100;
/** Time over which a server moves the clients that it has above the average, in ms. */
const BALANCE_MS = 5000;
/** Time for which a server with enough clients sends others on, in ms. */
const FULL_MS = 15_000;

type Plan = {
  /** Number of clients that may remain. */
  readonly target: number;
  /** Number of clients above `target` at the start. */
  readonly surplus: number;
  /** Monotonic time in ms of the start, and the time over which the clients leave evenly. */
  readonly startMs: number;
  readonly spreadMs: number;
  /** Monotonic time in ms after which clients leave that are never quiet. */
  readonly endMs: number;
};

/** Clients of one server, as far as the ensemble distributes them. */
export interface BalancedClients {
  /** Number of clients with a session; −1 if this server accepts none. */
  readonly balancedCount: number;
  /** Moves the clients above `target` to other servers, and sends some new ones on. */
  balance(target: number): void;
}

/**
 * Moves clients to other servers. It closes their connections in slices, so that they do not reach
 * the other servers all at once. A client leaves at a moment when it waits for nothing, because it
 * cannot know the result of a request whose reply it does not get. Its session continues on another
 * server.
 */
export class ClientMoves implements BalancedClients {
  readonly #clock: Clock;
  readonly #connections: ReadonlySet<ClientConnection>;
  /** Connections that are closed at the next moment when the client waits for nothing. */
  readonly #moving = new Set<ClientConnection>();
  /** Connections that are not read any more, and closed after the last replies. */
  readonly #dismissed = new Set<ClientConnection>();
  #plan: Plan | null = null;
  #timer: Timer | null = null;
  #isDraining = false;
  /** Called when the last connection was closed; null unless the server stops. */
  #onEmpty: (() => void) | null = null;
  /** Set while this server has enough clients. Each session is sent on once. */
  #full: {
    readonly target: number;
    readonly untilMs: number;
    readonly sentOn: Set<string>;
  } | null = null;

  constructor(clock: Clock, connections: ReadonlySet<ClientConnection>) {
    this.#clock = clock;
    this.#connections = connections;
  }

  /** Whether an operator has moved the clients of this server to others. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  get isStopping(): boolean {
    return this.#onEmpty !== null;
  }

  /** Number of clients with a session. */
  get clientCount(): number {
    let count = 0;
    for (const { session } of this.#connections) if (session !== null) count += 1;
    return count;
  }

  /** Returns why a handshake is rejected, so that the client tries another server; else null. */
  refusalOf({ sessionId }: ConnectRequest): string | null {
    if (this.#isDraining) return 'the clients of this server are moved to others';
    const full = this.#full;
    if (full === null || this.#clock.monotonicMs() > full.untilMs) return null;
    const key = int64Key(sessionId);
    // A client that comes back may know no other server.
    const isKnown = (sessionId.hi === 0 && sessionId.lo === 0) || full.sentOn.has(key);
    if (isKnown || this.clientCount < full.target) return null;
    full.sentOn.add(key);
    return 'other servers have fewer clients';
  }

  /** Moves all clients within about `overMs`, and accepts no new ones until `endDrain`. */
  drain(overMs: number): void {
    this.#isDraining = true;
    this.#start(0, overMs);
  }

  /** Accepts clients again. */
  endDrain(): void {
    this.#isDraining = false;
    this.#end();
  }

  get balancedCount(): number {
    return this.#isDraining || this.isStopping ? -1 : this.clientCount;
  }

  /**
   * Moves the clients above `target`. For some time, sends others on that would exceed it, each
   * once.
   */
  balance(target: number): void {
    if (this.#isDraining || this.isStopping) return;
    const untilMs = this.#clock.monotonicMs() + FULL_MS;
    this.#full = { target, untilMs, sentOn: new Set() };
    this.#start(target, BALANCE_MS);
  }

  /**
   * Moves all clients, because the server stops. Resolves when all connections are closed, or after
   * `limitMs`: without a quorum, for instance, writes get no replies.
   *
   * @param overMs time for clients that are never quiet; 0 closes all connections at once
   */
  stop(overMs: number, limitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(limitMs, resolve);
      this.#onEmpty = () => {
        timer.cancel();
        this.#end();
        resolve();
      };
      this.#start(0, overMs, this.clientCount <= FEW_CLIENTS ? 0 : overMs);
      this.#reportEmpty();
    });
  }

  /** Reads no more from a connection, and closes it when its received requests have replies. */
  dismiss(connection: ClientConnection): void {
    connection.input.processRest();
    if (!connection.isOpen) return;
    this.#moving.delete(connection);
    this.#dismissed.add(connection);
    connection.input.pauseFor(PauseReason.CLOSING);
    this.onFlushed(connection);
  }

  /**
   * Called when the replies of a turn were sent to a client. A client that never pauses learns of
   * the closed connection together with its last reply, and often before it sends the next request.
   */
  onFlushed(connection: ClientConnection): void {
    if (!this.#moving.has(connection) && !this.#dismissed.has(connection)) return;
    const { queue, input, replies } = connection;
    if (!queue.isEmpty || input.awaitsShare || replies.output.hasStreamedReply) return;
    const reason = this.isStopping
      ? 'this server is stopping'
      : 'the client moves to another server';
    connection.close({ reason });
  }

  onClosed(connection: ClientConnection): void {
    this.#moving.delete(connection);
    this.#dismissed.delete(connection);
    this.#reportEmpty();
  }

  #reportEmpty(): void {
    if (this.#connections.size === 0) this.#onEmpty?.();
  }

  /** @param overMs time after which clients leave that are never quiet */
  #start(target: number, overMs: number, spreadMs: number = overMs): void {
    const startMs = this.#clock.monotonicMs();
    const surplus = this.clientCount - target;
    this.#plan = { target, surplus, startMs, spreadMs, endMs: startMs + overMs };
    this.#moveSlice();
  }

  #end(): void {
    this.#timer?.cancel();
    this.#plan = null;
    this.#moving.clear();
  }

  #moveSlice(): void {
    const plan = this.#plan;
    if (plan === null) return;
    this.#timer?.cancel();
    const nowMs = this.#clock.monotonicMs();
    const isLate = nowMs >= plan.endMs;
    const staying = [...this.#connections].filter(
      (it) => !this.#moving.has(it) && !this.#dismissed.has(it),
    );
    const clients = isLate && this.isStopping ? staying : staying.filter(hasSession);
    const count = Math.max(0, clients.length - remainingAt(plan, nowMs + SLICE_MS));
    // Local sessions end with their connection, so clients are not moved only for balance.
    const isBalancing = this.balancedCount >= 0;
    const movable = clients.filter(({ session }) => !isBalancing || session?.isLocal !== true);
    for (const connection of movable.slice(0, count)) this.#moving.add(connection);
    for (const connection of [...this.#moving]) {
      if (isLate) this.dismiss(connection);
      else if (isQuiet(connection, nowMs)) this.onFlushed(connection);
    }
    // Clients that come back to a server because they know no other one must not be moved again.
    const isBalanced = isBalancing && clients.length - count <= plan.target;
    const isDone = isLate || (isBalanced && this.#moving.size === 0);
    if (isDone || this.#plan === null) return;
    this.#timer = this.#clock.setTimer(SLICE_MS, () => this.#moveSlice());
  }
}

/** Returns how many clients may remain at a time. */
function remainingAt({ target, surplus, startMs, spreadMs }: Plan, atMs: number): number {
  const part = spreadMs === 0 ? 1 : (atMs - startMs) / spreadMs;
  return target + Math.floor(surplus * Math.max(0, 1 - part));
}

function hasSession({ session }: ClientConnection): boolean {
  return session !== null;
}

/** Whether a client waits for nothing, and is probably not about to send a request. */
function isQuiet({ queue, heardMs, replies }: ClientConnection, nowMs: number): boolean {
  return queue.isEmpty && !replies.isHeldBack && nowMs - heardMs >= QUIET_MS;
}
