import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../client/io/connect.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';

const PAUSE_MS = 10;
const DATA = 'x'.repeat(200);

/**
 * A healthy client that works while other clients send invalid bytes. It writes and reads its own
 * node repeatedly, and checks the content.
 */
export class Witness {
  readonly #client: OkapiClient;
  readonly #path: string;
  readonly #work: Promise<void>;
  #stopped = false;
  #version = 0;
  #slowestMs = 0;

  private constructor(client: OkapiClient, path: string) {
    this.#client = client;
    this.#path = path;
    this.#work = this.#run();
    // `stop` checks the result. Until then a failure must not be an unhandled rejection.
    this.#work.catch(() => undefined);
  }

  static async start(port: number, path = '/witness'): Promise<Witness> {
    const client = await connect(`127.0.0.1:${port}`);
    await client.create(path, Buffer.from(`${DATA}0`));
    return new Witness(client, path);
  }

  /** Duration of its slowest request in ms. */
  get slowestMs(): number {
    return this.#slowestMs;
  }

  get requestCount(): number {
    return 2 * this.#version;
  }

  /**
   * Stops the work. Fails if the node has other content than expected, or if a request failed, as
   * it does when the server is silent for two thirds of the session timeout.
   */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#work;
    await assertWitnessed(this.#client, this.#path, this.#version);
    await this.#client.close();
  }

  /**
   * Fails unless the server at `port`, which may have been restarted, has all acknowledged writes
   * of this client.
   */
  async assertKept(port: number): Promise<void> {
    const client = await connect(`127.0.0.1:${port}`);
    await assertWitnessed(client, this.#path, this.#version);
    await client.close();
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      const startedMs = performance.now();
      const next = this.#version + 1;
      await this.#client.setData(this.#path, Buffer.from(`${DATA}${next}`), this.#version);
      this.#version = next;
      const { data } = await this.#client.getData(this.#path);
      assert.equal(data?.toString(), `${DATA}${next}`);
      this.#slowestMs = Math.max(this.#slowestMs, performance.now() - startedMs);
      await delay(PAUSE_MS);
    }
  }
}

async function assertWitnessed(client: OkapiClient, path: string, version: number): Promise<void> {
  const { data, stat } = await client.getData(path);
  assert.equal(stat.version, version);
  assert.equal(data?.toString(), `${DATA}${version}`);
}

/** Returns the resident memory of a process in bytes. */
export async function residentBytes(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  const kilobytes = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
  assert.ok(kilobytes !== undefined, `process ${pid} is gone`);
  return Number(kilobytes) * 1024;
}
