/** A run of `okapi console`, and a caller of it. */
import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import type { ApiLogin } from '../../subtree/api/api-types.ts';
import { OKAPI_MAIN } from './okapi-server.ts';

/** What a run in this process and a run in its own process have in common. */
export abstract class ConsoleRun {
  /** Standard output and standard error so far. */
  text = '';
  /** As in `http://127.0.0.1:40000`; set by `logIn`, as `ticket` is. */
  origin = '';
  ticket = '';
  #isEnded = false;
  #wake: () => void = () => {};

  constructor(t: TestContext) {
    t.after(async () => {
      await this.stop();
      assert.doesNotMatch(this.text, /please report/);
    });
  }

  /** Resolves with the first match in the output after the character `from`. */
  async printed(pattern: RegExp, from = 0): Promise<string> {
    for (;;) {
      const match = pattern.exec(this.text.slice(from));
      if (match !== null) return match[0];
      assert(!this.#isEnded, `it has ended without ${pattern}:\n${this.text}`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Resolves with the first link after the character `from`. */
  link(from = 0): Promise<string> {
    return this.printed(/http:\S+(?=\n)/, from);
  }

  /** Uses a link, by default the first one, as the page does. */
  async logIn(link?: string): Promise<this> {
    const { origin, hash } = new URL(link ?? (await this.link()));
    this.origin = origin;
    const code = hash.slice('#code='.length);
    this.ticket = (await this.json<ApiLogin>('login', { code })).ticket;
    return this;
  }

  /** Sends GET, or POST if there is a body. */
  send(route: string, body?: object, signal?: AbortSignal): Promise<Response> {
    return fetch(`${this.origin}/api/v1/${route}`, {
      headers: { 'okapi-ticket': this.ticket, 'content-type': 'application/json' },
      signal: signal ?? null,
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    });
  }

  async json<T>(route: string, body?: object): Promise<T> {
    return (await this.lines<T>(route, body))[0]!;
  }

  async lines<T>(route: string, body?: object): Promise<T[]> {
    const reply = await this.send(route, body);
    const text = await reply.text();
    assert.equal(reply.status, 200, `${route}: ${text}`);
    return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  }

  /** Resolves with status and body, as in `403 {"code":"NO_AUTH",…}`. */
  async outcome(route: string, body?: object): Promise<string> {
    const reply = await this.send(route, body);
    return `${reply.status} ${await reply.text()}`;
  }

  /** Ends the command as Ctrl-C does, and resolves with its exit code. */
  abstract stop(): Promise<number | null>;

  protected onOutput(text: string): void {
    this.text += text;
    this.#wake();
  }

  protected onEnd<T>(exitCode: T): T {
    this.#isEnded = true;
    this.#wake();
    return exitCode;
  }
}

/** The command as a process. */
export class LocalConsole extends ConsoleRun {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves with the exit code when the output is complete. */
  readonly ended: Promise<number | null>;

  /** Starts the command, which opens a browser only if `env` names one. */
  constructor(t: TestContext, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    super(t);
    this.child = spawn(process.execPath, [OKAPI_MAIN, 'console', ...args], {
      env: { ...process.env, BROWSER: 'none', ...env },
    });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on('data', (chunk) => this.onOutput(String(chunk)));
    }
    this.ended = once(this.child, 'close').then(([code]) => this.onEnd(code));
  }

  override stop(): Promise<number | null> {
    this.child.kill('SIGINT');
    return this.ended;
  }
}
