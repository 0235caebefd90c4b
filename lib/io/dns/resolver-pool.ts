import {
  type Answer,
  type Query,
  type ResolverOptions,
  ResolverProcess,
} from './resolver-process.ts';

/**
 * Number of processes that each kind of look-up may fill. Neither the addresses of clients nor
 * repetitions can take the room for the first look-up of a name.
 */
const PROCESS_LIMITS = { lookupService: 2, repetition: 4, lookup: 5 } as const;
/** Interval at which a name without an answer is asked again. It may exist by now. */
const REPEAT_MS = 2000;
/** The first process is small and stays, so that an election does not wait for its start. */
const FIRST: ResolverOptions = { capacity: 10, idleMs: null };
const FURTHER: ResolverOptions = { capacity: 32, idleMs: 10_000 };
/** Time after a failed start in which no other process is started. */
const RESTART_MS = 60_000;

/** Runs look-ups in as many child processes as they need. Nothing is cached. */
export class ResolverPool {
  readonly #askHere: (query: Query) => Promise<Answer>;
  readonly #processes: ResolverProcess[] = [];
  readonly #running = new Map<string, Promise<Answer>>();
  #failedAtMs: number | null = null;
  #isClosed = false;

  /** @param askHere runs a look-up in this process, if no other can be started */
  constructor(askHere: (query: Query) => Promise<Answer>) {
    this.#askHere = askHere;
  }

  /** Resolves when a look-up no longer waits for the start of the first process. */
  async whenReady(): Promise<void> {
    await this.#withRoom(1)?.started;
  }

  /** Equal queries that overlap share one answer. Never rejects. */
  ask(query: Query): Promise<Answer> {
    const key = JSON.stringify(query);
    const answer =
      this.#running.get(key) ?? this.#askRepeatedly(query).finally(() => this.#running.delete(key));
    this.#running.set(key, answer);
    return answer;
  }

  /** Ends the processes. Pending and later look-ups fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#processes.map((it) => it.end()));
  }

  #askRepeatedly(query: Query): Promise<Answer> {
    let timer: NodeJS.Timeout | undefined;
    return new Promise<Answer>((resolve) => {
      void this.#askOnce(query).then(resolve);
      // The timer also keeps this process alive, as a look-up of its own would.
      timer = setInterval(async () => {
        if (query[0] !== 'lookup') return;
        const answer = await this.#withRoom(PROCESS_LIMITS.repetition)?.ask(query);
        // After a failure, the first look-up can still succeed.
        if (answer?.[0] === null) resolve(answer);
      }, REPEAT_MS);
    }).finally(() => clearInterval(timer));
  }

  async #askOnce(query: Query): Promise<Answer> {
    const limit = PROCESS_LIMITS[query[0]];
    const resolver = this.#withRoom(limit) ?? this.#processes[limit - 1];
    const answer = await resolver?.ask(query);
    if (answer) return answer;
    const hasRun = (await resolver?.started) === null;
    if (!hasRun && !this.#isClosed) return this.#askHere(query);
    const error = new Error(`the DNS look-up of ${query[1]} was interrupted`);
    return [Object.assign(error, { code: 'EAI_AGAIN' })];
  }

  /** Returns the first of `limit` processes that is not full, and starts it if necessary. */
  #withRoom(limit: number): ResolverProcess | undefined {
    for (let index = 0; index < limit; index++) {
      const known = this.#processes[index];
      const resolver = known?.hasEnded === false ? known : this.#start(index);
      if (resolver?.isFull === false) return resolver;
    }
    return undefined;
  }

  #start(index: number): ResolverProcess | undefined {
    const isEarly = this.#failedAtMs !== null && performance.now() < this.#failedAtMs + RESTART_MS;
    if (isEarly || this.#isClosed) return undefined;
    const resolver = new ResolverProcess(index === 0 ? FIRST : FURTHER);
    this.#processes[index] = resolver;
    void resolver.started.then((failure) => {
      if (failure === null || this.#isClosed) return;
      if (this.#failedAtMs === null) {
        process.emitWarning(
          `cannot start a process for DNS look-ups, so a slow name can delay others: ${failure}; check the limits on processes, threads and memory`,
        );
      }
      this.#failedAtMs = performance.now();
    });
    return resolver;
  }
}
