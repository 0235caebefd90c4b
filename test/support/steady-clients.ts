/** Clients that continue when single servers fail, and check the data at the end. */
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
/** Pause of a writer after each node, which leaves CPU time for servers that start. */
const PAUSE_MS = 15;

/**
 * Creates one node after the other, and counts them in the version of another node. It checks an
 * unanswered write before it retries, so that each write is executed once.
 */
export class SteadyWriter {
  readonly client: OkapiClient;
  readonly folder: string;
  /** Number of unanswered writes. */
  unansweredCount = 0;
  #writtenCount = 0;
  #isStopping = false;
  #running: Promise<void> = Promise.resolve();

  private constructor(client: OkapiClient, folder: string) {
    this.client = client;
    this.folder = folder;
  }

  /** @param servers connect string with all servers */
  static async begin(servers: string, folder: string): Promise<SteadyWriter> {
    const client = await connect({ servers, sessionTimeoutMs: SESSION_TIMEOUT_MS });
    await client.create(folder, Buffer.from('0'));
    const writer = new SteadyWriter(client, folder);
    writer.#running = writer.#run();
    return writer;
  }

  /** Resolves when `count` more nodes exist. */
  async untilWritten(count: number): Promise<void> {
    const goal = this.#writtenCount + count;
    await Promise.race([
      this.#running,
      until(
        () => this.#writtenCount >= goal,
        () => `${this.#writtenCount} writes are done, and not ${goal}`,
      ),
    ]);
  }

  /** Stops, and checks that every write was executed once. Resolves with the number of writes. */
  async stop(): Promise<number> {
    this.#isStopping = true;
    await this.#running;
    const count = this.#writtenCount;
    await this.client.sync(this.folder);
    const names = (await this.client.getChildren(this.folder)).toSorted();
    assert.deepEqual(names, Array.from({ length: count }, (_, i) => nameOf(i)).toSorted());
    const { data, stat } = await this.client.getData(this.folder);
    assert.deepEqual([data?.toString(), stat.version], [`${count}`, count]);
    await this.client.close();
    return count;
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      const number = this.#writtenCount;
      const node = `${this.folder}/${nameOf(number)}`;
      await this.#once(
        () => this.client.create(node, Buffer.from(`${number}`)),
        async () => (await this.client.exists(node)) !== null,
      );
      await this.#once(
        () => this.client.setData(this.folder, Buffer.from(`${number + 1}`), number),
        async () => (await this.client.getData(this.folder)).stat.version === number + 1,
      );
      this.#writtenCount += 1;
      await delay(PAUSE_MS);
    }
  }

  async #once(write: () => Promise<unknown>, isDone: () => Promise<boolean>): Promise<void> {
    for (let mayBeDone = false; ; ) {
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
        if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
        this.unansweredCount += 1;
      }
    }
  }
}

function nameOf(number: number): string {
  return `n${number}`;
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
