/** Clients that work while a test disturbs the servers, and check the data at the end. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../client/io/connect.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import { int64ToHex } from '../../protocol/int64.ts';
import { until } from './until.ts';

const SESSION_TIMEOUT_MS = 40_000;
/** Number of nodes that a check reads at once. */
const CHECK_BATCH = 200;

export type WriterOptions = {
  /**
   * What each round writes: a numbered node in the folder, the number of rounds as the data and the
   * version of the folder, or both. A counter alone lets the tree keep its size.
   */
  readonly writes: 'node' | 'counter' | 'both';
  /** Number of rounds in flight. It must be 1 with a counter. */
  readonly concurrency: number;
  /** Least length of the data, which differs in each round. */
  readonly dataBytes: number;
  /** Pause after each round, which leaves CPU time for servers that start. */
  readonly pauseMs: number;
  /** If false, a write that loses its connection fails the writer. */
  readonly mayDisconnect: boolean;
};

const USUAL: WriterOptions = {
  writes: 'both',
  concurrency: 1,
  dataBytes: 0,
  pauseMs: 15,
  mayDisconnect: true,
};

/** Creates nodes as fast as it can, and each write must succeed. */
export const FLAT_OUT = { writes: 'node', pauseMs: 0, mayDisconnect: false } as const;

/**
 * Writes until it is stopped, and knows what the servers must have afterwards. It checks an
 * unanswered write before it retries, so that each write is executed once.
 */
export class SteadyWriter {
  readonly client: OkapiClient;
  readonly folder: string;
  /** Duration of the slowest round. */
  slowestMs = 0;
  readonly #options: WriterOptions;
  /** Numbers of the acknowledged rounds. */
  readonly #written: number[] = [];
  #startedCount = 0;
  #isPaused = false;
  #running: Promise<unknown> = Promise.resolve();

  private constructor(client: OkapiClient, folder: string, options: WriterOptions) {
    this.client = client;
    this.folder = folder;
    this.#options = options;
  }

  /** @param target a client, or a connect string with all servers */
  static async begin(
    target: OkapiClient | string,
    folder: string,
    options: Partial<WriterOptions> = {},
  ): Promise<SteadyWriter> {
    const client =
      typeof target === 'string'
        ? await connect({ servers: target, sessionTimeoutMs: SESSION_TIMEOUT_MS })
        : target;
    const writer = new SteadyWriter(client, folder, { ...USUAL, ...options });
    await client.create(folder, writer.#dataOf(0));
    writer.resume();
    return writer;
  }

  /** Number of acknowledged rounds. */
  get writtenCount(): number {
    return this.#written.length;
  }

  /** Resolves when `count` more rounds are acknowledged. */
  async untilWritten(count: number): Promise<void> {
    const goal = this.writtenCount + count;
    await Promise.race([
      this.#running,
      until(
        () => this.writtenCount >= goal,
        () => `${this.writtenCount} writes are done, and not ${goal}`,
      ),
    ]);
  }

  /** Resolves when all pending writes are answered. Rejects if a write has failed. */
  async pause(): Promise<void> {
    this.#isPaused = true;
    await this.#running;
  }

  resume(): void {
    this.#isPaused = false;
    const length = this.#options.concurrency;
    this.#running = Promise.all(Array.from({ length }, () => this.#run()));
    // `pause` and `untilWritten` report a failure. Until then it must not be an unhandled rejection.
    this.#running.catch(() => {});
  }

  /** Stops, checks, and closes the client. Resolves with the number of rounds. */
  async stop(): Promise<number> {
    await this.pause();
    await this.check(this.client);
    await this.client.close();
    return this.writtenCount;
  }

  /**
   * Fails unless the server of a client has each acknowledged write of the paused writer. It may
   * have no others, unless a write has failed.
   */
  async check(client: OkapiClient): Promise<void> {
    const { writes } = this.#options;
    const isExact = this.writtenCount === this.#startedCount;
    await client.sync(this.folder);
    if (writes !== 'node') await this.#checkCounter(client);
    const numbers = writes === 'counter' ? [] : this.#written;
    if (isExact) assert.equal((await client.getChildren(this.folder)).length, numbers.length);
    for (let at = 0; at < numbers.length; at += CHECK_BATCH) {
      const checks = numbers.slice(at, at + CHECK_BATCH).map(async (number) => {
        const { data } = await client.getData(this.#nodeOf(number));
        assert.deepEqual(data, this.#dataOf(number), this.#nodeOf(number));
      });
      await Promise.all(checks);
    }
  }

  async #run(): Promise<void> {
    const { client, folder } = this;
    const { writes, pauseMs, mayDisconnect } = this.#options;
    while (!this.#isPaused) {
      const startMs = performance.now();
      const number = this.#startedCount++;
      const node = this.#nodeOf(number);
      if (writes !== 'counter') {
        await this.#once(
          () => client.create(node, this.#dataOf(number)),
          async () => (await client.exists(node)) !== null,
        );
      }
      if (writes !== 'node') {
        await this.#once(
          () => client.setData(folder, this.#dataOf(number + 1), number),
          async () => (await client.getData(folder)).stat.version === number + 1,
        );
      }
      this.#written.push(number);
      if (writes !== 'node' && !mayDisconnect) await this.#checkCounter(client);
      this.slowestMs = Math.max(this.slowestMs, performance.now() - startMs);
      if (pauseMs > 0) await delay(pauseMs);
    }
  }

  async #once(write: () => Promise<unknown>, isDone: () => Promise<boolean>): Promise<void> {
    for (let mayBeDone = false; ;) {
      try {
        if (mayBeDone) {
          // Writes that the last server has already forwarded to the leader are executed before
          // this sync.
          await this.client.sync(this.folder);
          if (await isDone()) return;
        }
        mayBeDone = true;
        await write();
        return;
      } catch (error) {
        if (!this.#options.mayDisconnect || !isZkError(error, ErrorCode.CONNECTIONLOSS))
          throw error;
      }
    }
  }

  async #checkCounter(client: OkapiClient): Promise<void> {
    const { data, stat } = await client.getData(this.folder);
    assert.deepEqual([data, stat.version], [this.#dataOf(this.writtenCount), this.writtenCount]);
  }

  #nodeOf(number: number): string {
    return `${this.folder}/n${number}`;
  }

  #dataOf(number: number): Buffer {
    return Buffer.from(`${number}`.padEnd(this.#options.dataBytes, ` ${number}`));
  }
}

/** A session with an ephemeral. Both must still exist at the end. */
export class SessionHolder {
  readonly client: OkapiClient;
  readonly #node: string;
  readonly #sessionId: string;
  readonly #czxid: string;
  readonly #states: string[] = [];

  private constructor(client: OkapiClient, node: string, czxid: string) {
    this.client = client;
    this.#node = node;
    this.#czxid = czxid;
    this.#sessionId = idOf(client);
    client.onState((state) => this.#states.push(state));
  }

  static async begin(servers: string, node: string): Promise<SessionHolder> {
    const client = await connect({ servers, sessionTimeoutMs: SESSION_TIMEOUT_MS });
    const mode = CreateMode.EPHEMERAL;
    const { stat } = await client.createWithStat(node, Buffer.from('mine'), { mode });
    return new SessionHolder(client, node, int64ToHex(stat.czxid));
  }

  /** Number of reconnects. */
  get moveCount(): number {
    return this.#states.filter((state) => state === 'connected').length;
  }

  async check(): Promise<void> {
    assert.ok(!this.#states.includes('expired'), this.#node);
    assert.equal(idOf(this.client), this.#sessionId);
    const { stat } = await this.client.getData(this.#node);
    assert.equal(int64ToHex(stat.czxid), this.#czxid, 'it was never gone');
    assert.equal(int64ToHex(stat.ephemeralOwner), this.#sessionId);
  }
}

function idOf({ session }: OkapiClient): string {
  return session === null ? assert.fail('it was connected') : int64ToHex(session.id);
}
