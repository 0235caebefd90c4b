import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';

/**
 * A typed command, with the number of watch events that it must cause. The driver waits for these,
 * because events are printed by another thread than replies.
 */
export type Step =
  | string
  | readonly [command: string, eventCount: number]
  /** An event on the servers, without a typed command. Returns the number of watch events. */
  | { readonly happens: () => Promise<number> };

/** An interactive client, and the patterns of its output. */
export type TypedClient = {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A command that is typed after every step. Its output shows that the step is complete. */
  readonly markerCommand: string;
  readonly marker: RegExp;
  /** A second line of that output, in some states. It can arrive when the next step has begun. */
  readonly markerTail?: RegExp;
  /** Pattern of watch events. The first one reports the new session. */
  readonly event: RegExp;
  /** Pattern of lines to ignore, in addition to empty ones. */
  readonly noise: RegExp;
};

export type Transcript = {
  /** For every step, the command and its output without watch events. */
  readonly answers: readonly string[];
  /** The watch events, in order. */
  readonly events: readonly string[];
  readonly exitCode: number | null;
};

/** The patterns of Apache's zkCli. */
export const ZKCLI_PATTERNS: Omit<TypedClient, 'command' | 'args'> = {
  markerCommand: 'printwatches',
  marker: /^printwatches is (on|off)$/,
  markerTail: /^Not connected$/,
  event: /^WatchedEvent /,
  noise: /^WATCHER::$/,
};

const STEP_TIMEOUT_MS = 30_000;
const POLL_MS = 5;

/**
 * Types a script into a client's stdin, one command at a time, and records the output. Rejects if a
 * step does not finish or its events are missing.
 */
export async function typeScript(
  client: TypedClient,
  script: readonly Step[],
): Promise<Transcript> {
  // Both outputs use one stream, so that replies and error lines keep their order.
  const child = spawn('/bin/sh', ['-c', 'exec "$0" "$@" 2>&1', client.command, ...client.args], {
    env: { ...process.env, ...client.env },
  });
  const endNow = (): void => {
    child.kill('SIGKILL');
  };
  process.once('exit', endNow);
  try {
    return await new TypedSession(client, child).run(script);
  } finally {
    endNow();
    process.off('exit', endNow);
  }
}

class TypedSession {
  readonly #client: TypedClient;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #events: string[] = [];
  #lines: string[] = [];
  #partial = '';
  #markers = 0;
  #isAfterMarker = false;
  #ended = false;

  constructor(client: TypedClient, child: ChildProcessWithoutNullStreams) {
    this.#client = client;
    this.#child = child;
    child.stdout.setEncoding('utf8').on('data', (text: string) => this.#onText(text));
    child.stdin.on('error', () => undefined);
    child.on('close', () => {
      this.#ended = true;
    });
  }

  async run(script: readonly Step[]): Promise<Transcript> {
    const answers: string[] = [];
    let expectedEvents = 1;
    await this.#until('the session', () => this.#events.length >= expectedEvents);
    // The output of the client during its start may be printed before or after that event.
    await this.#ask('');
    this.#lines = [];
    for (const step of script) {
      if (typeof step === 'object' && 'happens' in step) {
        expectedEvents += await step.happens();
        await this.#until('what happens', () => this.#events.length >= expectedEvents);
        continue;
      }
      const [command, eventCount] = typeof step === 'string' ? [step, 0] : step;
      expectedEvents += eventCount;
      await this.#ask(`${command}\n`);
      await this.#until(
        `'${command}' (events ${this.#events.length}/${expectedEvents})`,
        () => this.#events.length >= expectedEvents,
      );
      answers.push([`> ${command}`, ...this.#lines].join('\n'));
      this.#lines = [];
    }
    // The events at the end depend on which thread ends first.
    const events = [...this.#events];
    this.#child.stdin.end('quit\n');
    await this.#until('quit', () => this.#ended);
    return { answers, events, exitCode: this.#child.exitCode };
  }

  async #ask(text: string): Promise<void> {
    const markers = this.#markers + 1;
    this.#child.stdin.write(`${text}${this.#client.markerCommand}\n`);
    await this.#until(`'${text.trimEnd()}'`, () => this.#markers >= markers);
  }

  #onText(text: string): void {
    const lines = (this.#partial + text).split('\n');
    this.#partial = lines.pop() ?? '';
    for (const line of lines) this.#onLine(line.trimEnd());
  }

  #onLine(line: string): void {
    if (this.#client.event.test(line)) this.#events.push(line);
    else if (line !== '' && !this.#client.noise.test(line)) this.#onAnswer(line);
  }

  #onAnswer(line: string): void {
    const isTail = this.#isAfterMarker && this.#client.markerTail?.test(line) === true;
    this.#isAfterMarker = this.#client.marker.test(line);
    if (this.#isAfterMarker) this.#markers += 1;
    else if (!isTail) this.#lines.push(line);
  }

  async #until(what: string, condition: () => boolean): Promise<void> {
    const deadline = performance.now() + STEP_TIMEOUT_MS;
    while (!condition()) {
      if (performance.now() > deadline || (this.#ended && what !== 'quit')) {
        const why = this.#ended ? `the client ended (${this.#child.exitCode})` : 'nothing came';
        const said = [...this.#lines, ...this.#events].join('\n');
        throw new Error(`${what}: ${why}; so far it said:\n${said}`);
      }
      await delay(POLL_MS);
    }
  }
}
