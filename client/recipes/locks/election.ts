import { FUNCTION } from '../../argument-checks.ts';
import { ErrorCode, type OkapiClient, ZkError } from '../../index.ts';
import { WAIT_OPTIONS } from '../recipe-checks.ts';
import { awaitNextSession, isClosed, isSessionOver, nullIf, repeat } from '../requests.ts';
import { awaitCleanup, onAbort, rest, type WaitOptions, Wakeup } from '../waiting.ts';
import { WatchSet } from '../watching.ts';
import { LATCH_MARKER } from './candidacy.ts';
import type { Held } from './held.ts';
import { type Contender, readContenders, toListing } from './line.ts';
import { LocalLine } from './local-line.ts';
import { type LockedWork, signalOfWork, toHolding } from './run.ts';
import { type ContenderOptions, WaitQueue } from './wait-queue.ts';

export type ElectionOptions = ContenderOptions & {
  /**
   * Whose names the znodes have: those of one of Curator's two elections, or of kazoo's. Default
   * `LeaderLatch`. This recipe recognizes the candidates of all three in any case.
   */
  readonly compatibleWith?: 'LeaderLatch' | 'LeaderSelector' | 'kazoo' | undefined;
};

/** The term of a leader. */
export interface Leadership extends Held {
  /** The same as `release`. */
  resign(options?: WaitOptions): Promise<void>;
}

/** The leaders of an election over time; null while it has no candidate. */
export interface LeaderChanges extends AsyncIterableIterator<Contender | null> {
  [Symbol.asyncDispose](): Promise<void>;
}

/** Least time from the start of a term to the next campaign, for functions that return at once. */
const TERM_INTERVAL_MS = 1000;

const MARKERS = { LeaderLatch: LATCH_MARKER, LeaderSelector: '-lock-', kazoo: '__lock__' };

/** An election in which the oldest candidate leads. Others can observe it without taking part. */
export class Election {
  readonly path: string;
  readonly #client: OkapiClient;
  readonly #line: WaitQueue;

  /** @param path parent of the candidates' znodes; it is created if necessary */
  constructor(client: OkapiClient, path: string, options: ElectionOptions = {}) {
    this.#line = new WaitQueue(client, path, options, { name: 'Election', markers: MARKERS });
    this.#client = client;
    this.path = path;
  }

  /**
   * Campaigns, calls `work` as the leader, resigns when it has settled, and campaigns again.
   * Resolves when the client is closed. It never settles while `work` runs.
   *
   * @throws the error of `work`, unless the signal of its term has aborted before
   * @throws the reason of the option `signal`, which also aborts the signal of the term
   * @throws ZkError SESSIONEXPIRED if the session expires, and the client lacks `reopenSession`
   */
  async lead(work: LockedWork<unknown>, options: WaitOptions = {}): Promise<void> {
    FUNCTION(work, 'lead: work');
    WAIT_OPTIONS(options, 'lead: options');
    await leadTerms(this.#line, work, options.signal);
  }

  /** Becomes a candidate, and resolves as the leader. An abort withdraws the candidate. */
  async campaign(options: WaitOptions = {}): Promise<Leadership> {
    const held = await this.#line.acquire(options, 'campaign');
    return Object.assign(held, { resign: held.release });
  }

  /** Resolves with the oldest candidate, or null. Only `signal` tells a process that it leads. */
  async leader(options: WaitOptions = {}): Promise<Contender | null> {
    WAIT_OPTIONS(options, 'leader: options');
    return await this.#readLeader(options.signal);
  }

  /** Resolves with the leader and the other candidates, in the order of succession. */
  async candidates(options: WaitOptions = {}): Promise<readonly Contender[]> {
    WAIT_OPTIONS(options, 'candidates: options');
    return await readContenders(this.#client, this.path, { signal: options.signal });
  }

  /**
   * Yields the present leader, and then each change of the leader or its data. A slow consumer
   * skips leaders, but always gets the latest. Ends when the client is closed, and throws when its
   * last session has expired.
   */
  observe(options: WaitOptions = {}): LeaderChanges {
    WAIT_OPTIONS(options, 'observe: options');
    const stopped = new AbortController();
    const changes = this.#changes(stopped, options.signal);
    const stop = (): Promise<IteratorResult<Contender | null>> => {
      // A generator would first wait for the change that a pending `next` awaits.
      stopped.abort();
      return changes.return();
    };
    const iterator: LeaderChanges = {
      next: () => changes.next(),
      return: stop,
      [Symbol.asyncIterator]: () => iterator,
      [Symbol.asyncDispose]: async () => void (await stop()),
    };
    return iterator;
  }

  async *#changes(
    stopped: AbortController,
    callerSignal: AbortSignal | undefined,
  ): AsyncGenerator<Contender | null, void> {
    const client = this.#client;
    const { signal } = stopped;
    const stopCaller = onAbort(callerSignal, () => stopped.abort());
    let last: Contender | null | undefined;
    try {
      while (!signal.aborted) {
        const wakeup = new Wakeup();
        const watches = new WatchSet(client, wakeup.notify);
        try {
          await awaitNextSession(client, signal);
          const session = client.sessionSignal;
          const leader = await this.#watchLeader(watches, signal);
          if (leader === undefined) continue;
          if (last === undefined || !isSame(last, leader)) yield leader;
          last = leader;
          await wakeup.wait(signal, session);
        } catch (error) {
          if (signal.aborted) break;
          if (!isSessionOver(error)) throw error;
          if (!client.hasEnded) continue;
          if (client.state === 'expired' || client.state === 'authFailed') throw error;
          return;
        } finally {
          await awaitCleanup(client, watches.remove());
        }
      }
      callerSignal?.throwIfAborted();
    } finally {
      stopCaller();
    }
  }

  /** Reads the leader and watches what changes it; undefined if it has changed meanwhile. */
  async #watchLeader(
    watches: WatchSet,
    signal: AbortSignal,
  ): Promise<Contender | null | undefined> {
    const client = this.#client;
    const read = <T>(request: () => Promise<T>): Promise<T | null> =>
      nullIf(ErrorCode.NONODE, repeat(client, request, signal));
    const leader = await this.#readLeader(signal);
    if (leader !== null) {
      const node = await read(() => watches.getData(leader.path));
      return node === null ? undefined : { ...leader, data: node.data ?? Buffer.alloc(0) };
    }
    const children = await read(() => watches.getChildren(this.path));
    if (children !== null) {
      const { contenders } = await toListing(client, { path: this.path, children }, signal);
      return contenders.length > 0 ? undefined : null;
    }
    return (await read(() => watches.exists(this.path))) === null ? null : undefined;
  }

  async #readLeader(signal: AbortSignal | undefined): Promise<Contender | null> {
    return (await readContenders(this.#client, this.path, { limit: 1, signal }))[0] ?? null;
  }
}

function isSame(a: Contender | null, b: Contender | null): boolean {
  if (a === null || b === null) return a === b;
  return a.fencingToken === b.fencingToken && a.path === b.path && a.data.equals(b.data);
}

/** The loop of `Election.lead`: campaigns again and again, and calls `work` for each term. */
async function leadTerms(
  line: WaitQueue,
  work: LockedWork<unknown>,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { client, path } = line;
  const { value: local, end } = LocalLine.use(client, path);
  try {
    while (!client.hasEnded) {
      // The function of a lost term can still run when the lock is free.
      const leave = await local.terms.enter(1, signal);
      const startMs = await serveTerm(line, work, signal).finally(leave);
      if (startMs === null) continue;
      const restMs = startMs + TERM_INTERVAL_MS - client.clock.monotonicMs();
      await rest(client, Math.max(0, restMs), signal);
    }
  } finally {
    end();
  }
  signal?.throwIfAborted();
  if (isClosed(client)) return;
  if (client.state !== 'expired') throw client.sessionSignal.reason;
  const reason = 'the session has expired; connect with reopenSession: true to campaign again';
  throw new ZkError({ code: ErrorCode.SESSIONEXPIRED, operation: 'lead', path, reason });
}

/** Resolves with the time at which the term began; with null if the client has ended before. */
async function serveTerm(
  line: WaitQueue,
  work: LockedWork<unknown>,
  callerSignal: AbortSignal | undefined,
): Promise<number | null> {
  const { client } = line;
  const grant = await line.acquire({ signal: callerSignal }).catch((error: unknown) => {
    if (client.hasEnded) return null;
    throw error;
  });
  if (grant === null) return null;
  const startMs = client.clock.monotonicMs();
  const signal = signalOfWork(grant, callerSignal);
  try {
    if (!signal.aborted) await work(toHolding(grant, signal));
  } catch (error) {
    // Libraries report an abort by errors of their own, which need not name its reason.
    if (!signal.aborted) throw error;
  } finally {
    await awaitCleanup(client, grant.release());
  }
  // If an ACL forbids the deletion, the next campaign would wait for this znode forever.
  await grant.release({ signal: callerSignal });
  return startMs;
}
