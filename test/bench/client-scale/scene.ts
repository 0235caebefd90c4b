import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { type ConnectOptions, connect, type OkapiClient } from '../../../client/index.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import type { BenchServer } from '../at-size/servers.ts';

/** The usual size, and a function that prepares a run and resolves with the work that is timed. */
export type Case = readonly [
  usual: number,
  prepare: (scene: Scene, size: number) => Promise<() => Promise<unknown>>,
];

export type Cost = Readonly<Record<'ms' | 'cpuMs' | 'bytes', number>>;

/** V8 hashes a string of this size by its length alone. */
export const LONG_NAMES = { name: 'x'.repeat(20_000) };

/** Calls `call` this many times at once. */
export function together<T>(count: number, call: (at: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => call(at)));
}

/** Calls `call` this many times, one after the other. */
export async function inTurn(count: number, call: (at: number) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < count; at++) await call(at);
}

/** Returns a listener, and a promise that resolves with its last expected call. */
export function countdown(count: number): {
  readonly tick: () => void;
  readonly done: Promise<void>;
} {
  let [left, finish] = [count, (): void => {}];
  const done = new Promise<void>((resolve) => {
    finish = resolve;
  });
  return { tick: () => void (--left === 0 && finish()), done };
}

/** One run of a case, with its own znode and sessions. */
export class Scene {
  readonly path: string;
  readonly address: string;
  readonly #server: BenchServer;
  readonly #ends: (() => unknown)[] = [];
  #client: OkapiClient | null = null;

  constructor(server: BenchServer, path: string) {
    this.#server = server;
    this.path = path;
    this.address = `127.0.0.1:${server.port}`;
  }

  get client(): OkapiClient {
    return this.#client!;
  }

  async connect(options: Partial<ConnectOptions> = {}): Promise<OkapiClient> {
    const client = await connect({ servers: this.address, sessionTimeoutMs: 600_000, ...options });
    this.#ends.push(() => client.close());
    return client;
  }

  async sessions(count: number): Promise<readonly OkapiClient[]> {
    const all: OkapiClient[] = [];
    while (all.length < count) {
      all.push(...(await together(Math.min(100, count - all.length), () => this.connect())));
    }
    return all;
  }

  /** Resolves with a client, and a function that cuts its connection and waits for the next. */
  async interruptible(): Promise<[OkapiClient, () => Promise<void>]> {
    const sockets: Socket[] = [];
    const relay = createServer({ noDelay: true }, (near) => {
      const far = createConnection({ host: '127.0.0.1', port: this.#server.port, noDelay: true });
      for (const it of [near, far]) sockets.push(it.on('error', () => {}));
      near.pipe(far).pipe(near);
    }).listen(0, '127.0.0.1');
    await once(relay, 'listening');
    this.#ends.push(() => relay.close());
    const servers = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
    const client = await this.connect({ servers, reconnectMinMs: 1, reconnectMaxMs: 1 });
    const interrupt = async (): Promise<void> => {
      const lost = new Promise((resolve) => client.onState(resolve));
      for (const socket of sockets.splice(0)) socket.destroy();
      await lost;
      await client.exists('/');
    };
    return [client, interrupt];
  }

  /** Creates children of the scene's znode, and resolves with their paths. */
  children(count: number, { name = 'n', bytes = 0 } = {}): Promise<string[]> {
    const data = Buffer.alloc(bytes);
    return together(count, (at) => this.client.create(`${this.path}/${name}${at}`, data));
  }

  async measure(prepare: (scene: Scene) => Promise<() => Promise<unknown>>): Promise<Cost> {
    try {
      this.#client = await this.connect();
      await this.client.create(this.path);
      const work = await prepare(this);
      globalThis.gc?.();
      const bytes = await this.#countBytes();
      const [startCpuMs, startMs] = [this.#cpuMs(), performance.now()];
      await work();
      const times = { ms: performance.now() - startMs, cpuMs: this.#cpuMs() - startCpuMs };
      return { ...times, bytes: (await this.#countBytes()) - bytes };
    } finally {
      await Promise.all(this.#ends.map((end) => end()));
    }
  }

  #cpuMs(): number {
    const tasks = `/proc/${this.#server.pid}/task`;
    const nanoseconds = readdirSync(tasks).map((it) => {
      return Number.parseInt(readFileSync(`${tasks}/${it}/schedstat`, 'latin1'), 10);
    });
    const { user, system } = process.cpuUsage();
    return (user + system) / 1000 + nanoseconds.reduce((sum, it) => sum + it) / 1e6;
  }

  async #countBytes(): Promise<number> {
    const text = await fourLetterWord(this.#server.port, 'mntr');
    const counts = text.matchAll(/^zk_(?:bytes_received_count|response_bytes)\t(.*)$/gm);
    return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
  }
}
