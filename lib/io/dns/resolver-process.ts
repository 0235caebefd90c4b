import type { ChildProcess } from 'node:child_process';
import type { LookupOptions } from 'node:dns';

/** A function of `node:dns`, and its arguments without the callback. */
export type Query =
  | readonly ['lookup', host: string, options: LookupOptions]
  | readonly ['lookupService', address: string, port: number];

/** The arguments of that callback. */
export type Answer = readonly [error: NodeJS.ErrnoException | null, ...results: unknown[]];

export type ResolverOptions = {
  /** Look-ups that run at a time. libuv gives them half of its threads. */
  readonly capacity: number;
  /** Time without look-ups after which the process ends; null for never. */
  readonly idleMs: number | null;
};

/** At a limit of threads, Node.js can hang while it starts. */
const START_LIMIT_MS = 5000;

/**
 * It is text, so that it still runs after the installation was replaced. It ignores the signals for
 * a whole group or service, because a server needs names while it stops. Only SIGKILL ends it
 * without waiting for its look-ups. `access` starts the threads before it reports that it is ready.
 */
const PROGRAM = `process.title = 'okapi-resolver';
for (const name of ['INT', 'TERM', 'HUP', 'QUIT', 'USR1', 'USR2']) process.on('SIG' + name, () => {});
const end = () => process.kill(process.pid, 'SIGKILL');
process.on('disconnect', end).on('uncaughtException', end).on('message', ([id, name, ...args]) => {
  const done = (error, ...results) =>
    process.send([id, error && { ...error, message: error.message }, ...results]);
  try { require('node:dns')[name](...args, done); } catch (error) { done(error); }
});
require('node:fs').access('.', () => process.send('ready'));`;

/** A child process that calls the resolver of the system. It ends with this process. */
export class ResolverProcess {
  /** Resolves with null when the process is ready, or with why it cannot start. */
  readonly started: Promise<string | null>;
  readonly #pending = new Map<number, (answer: Answer | null) => void>();
  readonly #capacity: number;
  readonly #idleMs: number | null;
  #child: ChildProcess | undefined;
  #exited: Promise<unknown> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #nextId = 0;
  #hasEnded = false;

  constructor({ capacity, idleMs }: ResolverOptions) {
    this.#capacity = capacity;
    this.#idleMs = idleMs;
    this.started = this.#start().then(
      () => null,
      (error: Error) => {
        void this.end();
        return error.message;
      },
    );
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Whether another look-up would have to wait for an earlier one. */
  get isFull(): boolean {
    return this.#pending.size >= this.#capacity;
  }

  /** Resolves with null if the process ends first. */
  ask(query: Query): Promise<Answer | null> {
    return new Promise((resolve) => {
      const id = this.#nextId++;
      this.#pending.set(id, resolve);
      clearTimeout(this.#timer);
      void this.started.then(() => {
        if (this.#hasEnded) resolve(null);
        else this.#child?.send([id, ...query]);
      });
    });
  }

  /** Resolves when the process is reaped: the first process of a container may reap no orphans. */
  async end(): Promise<void> {
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    for (const resolve of this.#pending.values()) resolve(null);
    this.#pending.clear();
    if (this.#child?.pid === undefined || !this.#child.kill('SIGKILL')) return;
    this.#child.ref();
    await this.#exited;
  }

  async #start(): Promise<void> {
    const { spawn } = process.getBuiltinModule('node:child_process');
    // The resolver reads variables such as RES_OPTIONS. Those of Node.js are for this process.
    const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('NODE_'));
    const child = spawn(process.execPath, ['--v8-pool-size=1', '-e', PROGRAM], {
      env: { ...Object.fromEntries(inherited), UV_THREADPOOL_SIZE: String(2 * this.#capacity) },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      windowsHide: true,
    });
    this.#child = child;
    this.#exited = new Promise((resolve) => child.once('exit', resolve));
    void this.#exited.then(() => this.end());
    let timer: NodeJS.Timeout | undefined;
    await new Promise((resolve, reject) => {
      timer = setTimeout(() => reject(new Error('it has not started in time')), START_LIMIT_MS);
      // A later error is that of a message to a process that has ended.
      child.on('error', reject).once('message', resolve);
      child.once('exit', (code, signal) => reject(new Error(`it ended with ${signal ?? code}`)));
    }).finally(() => clearTimeout(timer));
    if (this.#hasEnded) return;
    child.on('message', (message) => this.#onAnswer(message as [number, ...Answer]));
    child.unref();
    child.channel?.unref();
  }

  #onAnswer([id, error, ...results]: readonly [number, ...Answer]): void {
    this.#pending.get(id)?.([error && Object.assign(new Error(error.message), error), ...results]);
    this.#pending.delete(id);
    if (this.#pending.size > 0 || this.#idleMs === null) return;
    this.#timer = setTimeout(() => void this.end(), this.#idleMs).unref();
  }
}
