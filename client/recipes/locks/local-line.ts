import type { CreatedNode, OkapiClient } from '../../index.ts';
import { SharedPerPath, type Use } from '../per-path.ts';
import { onAbort, sleep } from '../waiting.ts';
import { type Listing, listChildren, sequenceOf, tokenOf, toListing } from './line.ts';

/** So many callers wait with a znode: enough to hand the lock over without a request. */
const FEW = 8;
/**
 * So many sharing callers join at a time. Each lists the line if the reply to its create is lost.
 */
const BATCH = 64;

const LINES = new SharedPerPath<LocalLine>();

/** Calls of `tryAcquire`, numbered by their arrival. */
class Tries {
  readonly gate = new FifoGate();
  count = 0;
  /** The lock was found taken after the calls up to this one had begun. */
  lastRefused = 0;
}

/**
 * The callers of one client on one path. If each had a znode and listed those of all others, memory
 * and traffic would grow with the square of their number. See docs/internals/invariants.md.
 */
export class LocalLine {
  /** For the terms of `Election.lead`, which follow each other. */
  readonly terms: FifoGate = new FifoGate();
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #waiters = new FifoGate();
  readonly #creations = new FifoGate();
  readonly #tries: { exclusive?: Tries; shared?: Tries } = {};
  /** Callers that wait, with or without a znode. */
  readonly #waiting = { exclusive: 0, shared: 0 };
  #userCount = 0;
  /** Settles after the last listing that was asked for. */
  #listed: Promise<unknown> = Promise.resolve();
  #unsentListing: Promise<Listing> | null = null;
  #row: { readonly last: CreatedNode; readonly holders: Set<string> } | null = null;

  static use(client: OkapiClient, path: string): Use<LocalLine> {
    const use = LINES.use(client, path, () => new LocalLine(client, path));
    use.value.#userCount++;
    const end = (): boolean => {
      use.value.#userCount--;
      return use.end();
    };
    return { value: use.value, end };
  }

  private constructor(client: OkapiClient, path: string) {
    this.#client = client;
    this.#path = path;
  }

  /** Whether callers and holders are so many that saving a listing is worth a round trip. */
  get isCrowded(): boolean {
    return this.#userCount > FEW;
  }

  /**
   * Calls `join` when the caller may join the line. Holders do not count against the limit, so a
   * caller waits here only for those whom it could not overtake anyway.
   *
   * @param join calls its argument when the znode exists; resolves with null if it gives up
   */
  async admit<T>(
    caller: { readonly isExclusive: boolean; readonly waits: boolean },
    signal: AbortSignal | undefined,
    join: (onCreated: () => void) => Promise<T | null>,
  ): Promise<T | null> {
    const { isExclusive, waits } = caller;
    const limit = isExclusive ? FEW : BATCH;
    const kind = isExclusive ? 'exclusive' : 'shared';
    const waiting = this.#waiting;
    if (waits) {
      let leave: (() => void) | undefined;
      waiting[kind]++;
      try {
        leave = await this.#waiters.enter(limit, signal);
        // Readers that wait together enter together, however many they are.
        return await join(isExclusive ? () => {} : leave);
      } finally {
        waiting[kind]--;
        leave?.();
      }
    }
    const isExcluded = waiting.exclusive > 0 || (isExclusive && waiting.shared > 0);
    if (isExcluded && !this.#client.hasEnded) {
      // A loop of tries must not block the event loop.
      await sleep(this.#client, 1, signal);
      return null;
    }
    this.#tries[kind] ??= new Tries();
    const tries = this.#tries[kind];
    const arrival = ++tries.count;
    const leave = await tries.gate.enter(limit, signal);
    try {
      if (arrival <= tries.lastRefused) return null;
      const begunCount = tries.count;
      const result = await join(() => {});
      if (result === null) tries.lastRefused = Math.max(tries.lastRefused, begunCount);
      return result;
    } finally {
      leave();
    }
  }

  /**
   * Waits until a waiter may send its create; the resolved function reports that the znode exists.
   * A create is repeated after a lost reply or for a missing parent, and a later one would overtake
   * it. So only readers, whose order does not matter, create together.
   */
  beginCreation(
    caller: { readonly isExclusive: boolean },
    signal: AbortSignal | undefined,
  ): Promise<() => void> {
    return caller.isExclusive
      ? this.#creations.enter(1, signal, BATCH)
      : this.#creations.enter(BATCH, signal);
  }

  /** Resolves with a listing that is sent after this call. One is in flight at a time. */
  list(): Promise<Listing> {
    if (this.#unsentListing !== null) return this.#unsentListing;
    const listing = this.#listed.then(async () => {
      this.#unsentListing = null;
      const children = await listChildren(this.#client, this.#path, undefined);
      return await toListing(this.#client, { path: this.#path, children }, undefined);
    });
    this.#unsentListing = listing;
    this.#listed = Promise.allSettled([listing]).then(() => {});
    return listing;
  }

  /**
   * Adds a reader to a *row*: readers of this client with consecutive numbers, so with no writer
   * between them. Returns the znodes of the row's holders, which the callers keep up to date.
   */
  joinRow(node: CreatedNode): Set<string> {
    const row = this.#row;
    const follows =
      row !== null &&
      sequenceOf(node.path) === sequenceOf(row.last.path) + 1 &&
      tokenOf(node.stat) > tokenOf(row.last.stat);
    this.#row = { last: node, holders: follows ? row.holders : new Set() };
    return this.#row.holders;
  }
}

type Waiter = {
  readonly limit: number;
  readonly admit: () => void;
  previous: Waiter | null;
  next: Waiter | null;
};

/** Lets a limited number of callers proceed, strictly in the order of their arrival. */
export class FifoGate {
  // A linked list. A Set's new iterator skips all deleted entries, and a kept one retains them.
  #first: Waiter | null = null;
  #last: Waiter | null = null;
  #insideCount = 0;

  /**
   * Waits until all earlier callers have entered, and fewer than `limit` are inside. Resolves with
   * the function by which the caller leaves; it can be called again.
   *
   * @param weight as how many the caller counts while it is inside
   */
  enter(limit: number, signal: AbortSignal | undefined, weight: number = 1): Promise<() => void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.#first === null && this.#insideCount < limit) return resolve(this.#occupy(weight));
      const admit = (): void => {
        stop();
        resolve(this.#occupy(weight));
      };
      const waiter: Waiter = { limit, admit, previous: this.#last, next: null };
      if (this.#last === null) this.#first = waiter;
      else this.#last.next = waiter;
      this.#last = waiter;
      const stop = onAbort(signal, () => {
        this.#remove(waiter);
        reject(signal?.reason);
        this.#advance();
      });
    });
  }

  #occupy(weight: number): () => void {
    let isInside = true;
    this.#insideCount += weight;
    return () => {
      if (!isInside) return;
      isInside = false;
      this.#insideCount -= weight;
      this.#advance();
    };
  }

  #advance(): void {
    while (this.#first !== null && this.#insideCount < this.#first.limit) {
      const first = this.#first;
      this.#remove(first);
      first.admit();
    }
  }

  #remove({ previous, next }: Waiter): void {
    if (previous === null) this.#first = next;
    else previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
  }
}
