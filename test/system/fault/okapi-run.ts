import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { checkSocketThreads } from '../../support/socket-threads.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import type { MemoryCgroup } from './memory-cgroup.ts';

/** Result of a server process. */
export type RunEnd = {
  /** Null if a signal ended it. */
  readonly exitCode: number | null;
  /** Output to stdout and stderr. */
  readonly output: string;
};

type Place = {
  readonly dataDir: string;
  readonly port: number;
  readonly config?: Readonly<Record<string, string>>;
  /** Additional environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** Maximum number of open files. It requires `prlimit`. */
  readonly openFiles?: number;
  /** A program with its arguments, which starts the server. */
  readonly wrapper?: readonly string[];
  /** The cgroup that limits its memory. */
  readonly cgroup?: MemoryCgroup;
};

/** A server process for tests of how it ends, which may happen before it serves. */
export class OkapiRun {
  readonly #child: ChildProcess;
  readonly #end: Promise<RunEnd>;
  readonly #place: Place;
  #output = '';

  private constructor(child: ChildProcess, place: Place) {
    this.#child = child;
    this.#place = place;
    const killNow = (): void => {
      child.kill('SIGKILL');
    };
    // Kills the server if the test does not finish.
    process.prependListener('exit', killNow);
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8');
      stream?.on('data', (text: string) => {
        this.#output += text;
      });
    }
    this.#end = once(child, 'close').then(() => {
      process.off('exit', killNow);
      return { exitCode: child.exitCode, output: this.#output };
    });
  }

  /**
   * Starts `okapi server` with these lines of zoo.cfg. The server is killed at the end of the test
   * if it still runs.
   */
  static async start(t: TestContext, place: Place): Promise<OkapiRun> {
    const temp = await makeTempDir('run');
    const configFile = path.join(temp.path, 'zoo.cfg');
    const lines = {
      dataDir: place.dataDir,
      clientPort: String(place.port),
      clientPortAddress: '127.0.0.1',
      ...place.config,
    };
    const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`);
    await writeFile(configFile, text.join(''));
    const { openFiles, wrapper = [] } = place;
    const limit = openFiles === undefined ? [] : ['prlimit', `--nofile=${openFiles}:${openFiles}`];
    const [program = '', ...args] = [
      ...wrapper,
      ...limit,
      process.execPath,
      OKAPI_MAIN,
      'server',
      configFile,
    ];
    const child = spawn(...(place.cgroup?.wrap(program, args) ?? ([program, args] as const)), {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...place.env },
    });
    const run = new OkapiRun(child, place);
    t.after(async () => {
      child.kill('SIGKILL');
      await run.#end;
      await temp.remove();
    });
    return run;
  }

  get pid(): number {
    return this.#child.pid!;
  }

  /** Output to stdout and stderr so far. */
  get output(): string {
    return this.#output;
  }

  /** Resolves when the server answers. Rejects with its output if it ends before. */
  async whenServing(): Promise<void> {
    let ended: RunEnd | undefined;
    this.#end.then(
      (end) => {
        ended = end;
      },
      () => {},
    );
    while (ended === undefined) {
      const answer = await fourLetterWord(this.#place.port, 'srvr', 1000).catch(() => '');
      if (answer.includes('Mode: ')) return checkSocketThreads(this.pid, this.#place.config);
      await delay(25);
    }
    throw new Error(`the server ended before it served:\n${ended.output}`);
  }

  /** A standalone server serves before its first snapshot, which also begins a new log. */
  whenSnapshot(): Promise<void> {
    return until(
      () => this.#output.includes('wrote a snapshot'),
      () => this.#output,
    );
  }

  /** Resolves when the process has ended. Rejects after `timeoutMs`. */
  async whenEnded(timeoutMs: number = 20_000): Promise<RunEnd> {
    const tooLate = new AbortController();
    const timeout = delay(timeoutMs, null, { signal: tooLate.signal }).catch(() => null);
    const end = await Promise.race([this.#end, timeout]);
    tooLate.abort();
    if (end === null)
      throw new Error(`the server still runs after ${timeoutMs} ms:\n${this.#output}`);
    return end;
  }

  /** Sends a signal and waits for the end. */
  async end(signal: NodeJS.Signals): Promise<RunEnd> {
    this.#child.kill(signal);
    return this.whenEnded();
  }
}
