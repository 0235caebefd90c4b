import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { OKAPI_MAIN } from './okapi-server.ts';

/** A run of `okapi server --temporary`. */
export class TemporaryRun {
  readonly child: ChildProcess;
  /** Resolves with the exit code when the output is complete. */
  readonly ended: Promise<number | null>;
  /** Standard output and standard error so far. */
  text = '';
  #isEnded = false;
  #wake: () => void = () => {};

  constructor(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.child = spawn(process.execPath, [OKAPI_MAIN, 'server', '--temporary', ...args], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    });
    for (const stream of [this.child.stdout!, this.child.stderr!]) {
      stream.on('data', (chunk) => {
        this.text += chunk;
        this.#wake();
      });
    }
    this.ended = once(this.child, 'close').then(([code]) => {
      this.#isEnded = true;
      this.#wake();
      return code;
    });
  }

  /** Resolves with the first group of a match in the output, as soon as there is one. */
  async printed(pattern: RegExp): Promise<string> {
    for (;;) {
      const match = pattern.exec(this.text);
      if (match !== null) return match[1] ?? match[0];
      if (this.#isEnded) throw new Error(`it has ended without ${pattern}:\n${this.text}`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Resolves with the variable that the command tells people to export. */
  async environment(): Promise<Record<string, string>> {
    await this.printed(/Ctrl-C/);
    return { OKAPI_CLIENT_CONFIGURATION: await this.printed(/OKAPI_CLIENT_CONFIGURATION=(\S+)/) };
  }

  /** Ends it as Ctrl-C does. */
  stop(): Promise<number | null> {
    this.child.kill('SIGINT');
    return this.ended;
  }
}
