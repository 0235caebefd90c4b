import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { CommandShell } from '../command-shell.ts';
import { toolEnvironment } from './system-tool.ts';

const REPLY_LIMIT_MS = 2000;

/** Number of lines after which another process continues: nft keeps all lines in memory. */
const MAX_LINES = 5000;

export type ChildOptions = {
  /** Command line for /bin/sh. */
  readonly command: string;
  /**
   * Line that changes nothing and has a reply or an error. It follows each line, and ends its
   * reply.
   */
  readonly marker: string;
  /** The whole reply to `marker`, with the end of its line. */
  readonly markerReply: RegExp;
  /** Time without a reply after which the program is killed, and started again; default 2 s. */
  readonly replyLimitMs?: number;
};

/** Packet filter. */
export const NFT: ChildOptions = {
  command: 'nft -i',
  marker: 'describe mark',
  markerReply: /^.*datatype mark \(.*\n/m,
};

/** Packet filter for `list tables`, which takes seconds beside the large sets of a firewall. */
export const NFT_PATIENT: ChildOptions = { ...NFT, replyLimitMs: 60_000 };

/** Packet filter, whose lists lack the elements of sets. It can take seconds for large tables. */
export const NFT_TERSE: ChildOptions = { ...NFT, command: 'nft -i -t', replyLimitMs: 60_000 };

/** Packet filter that judges each line and changes nothing. */
export const NFT_CHECK: ChildOptions = { ...NFT, command: 'nft -c -i', replyLimitMs: 10_000 };

/**
 * Addresses and neighbours. The marker is an unknown command: one that lists something would
 * restrict what later commands list (`ip` keeps the address family).
 */
export const IP: ChildOptions = {
  command: 'ip -oneline -force -batch -',
  marker: 'okapi',
  markerReply: /^Object "okapi" is unknown.*\nCommand failed .*\n/m,
};

/**
 * Keeps a program running that reads commands, which saves its start for each of them. It ends with
 * this process, and is started again if it ends earlier.
 */
export class CommandChild implements CommandShell {
  readonly #options: ChildOptions;
  #child: ChildProcessWithoutNullStreams | null = null;
  #waiting: ((text: string | null) => void)[] = [];
  #text = '';
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** Number of lines that the present process has received. */
  #lineCount = 0;

  constructor(options: ChildOptions) {
    this.#options = options;
  }

  run(line: string, onReply: (text: string | null) => void): void {
    if (this.#isClosed) {
      setImmediate(() => onReply(null));
      return;
    }
    this.#child ??= this.#start();
    this.#waiting.push(onReply);
    if (this.#waiting.length === 1) this.#watch();
    this.#lineCount += 1;
    const { stdin } = this.#child;
    // The lines of one turn leave in one write.
    if (stdin.writableCorked === 0) {
      stdin.cork();
      process.nextTick(() => stdin.uncork());
    }
    stdin.write(`${line}\n${this.#options.marker}\n`);
  }

  /** Lets the program end after the lines that it has. Later ones are not executed. */
  close(): void {
    this.#isClosed = true;
    this.#child?.stdin.end();
  }

  #start(): ChildProcessWithoutNullStreams {
    // `systemctl kill` sends its signal to every process of a service.
    const script = `trap '' HUP QUIT USR1 USR2; exec ${this.#options.command} 2>&1`;
    const child = spawn('/bin/sh', ['-c', script], {
      // nft would write its lines to a file in the home directory.
      env: { ...toolEnvironment(), HOME: '/dev/null' },
      // Ctrl-C must not end it before the addresses are handed over.
      detached: true,
    });
    this.#text = '';
    this.#lineCount = 0;
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (child === this.#child) this.#onText(text);
    });
    // 'close' follows, and reports the same failure.
    child.stdin.on('error', () => undefined);
    child.on('error', () => this.#onEnd(child));
    child.on('close', () => this.#onEnd(child));
    return child;
  }

  #onText(text: string): void {
    this.#text += text;
    for (;;) {
      const end = this.#options.markerReply.exec(this.#text);
      if (end === null) return;
      const reply = this.#text.slice(0, end.index);
      this.#text = this.#text.slice(end.index + end[0].length);
      const onReply = this.#waiting.shift();
      this.#watch();
      if (this.#waiting.length === 0 && this.#lineCount >= MAX_LINES) this.#renew();
      onReply?.(reply);
    }
  }

  /** Replaces a process that has nothing to do. */
  #renew(): void {
    this.#child?.stdin.end();
    this.#child = this.#start();
  }

  #onEnd(child: ChildProcessWithoutNullStreams): void {
    if (child !== this.#child) return;
    this.#child = null;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#watch();
    for (const onReply of waiting) onReply(null);
  }

  #watch(): void {
    clearTimeout(this.#timer);
    if (this.#waiting.length === 0) return;
    const { replyLimitMs = REPLY_LIMIT_MS } = this.#options;
    const timer = setTimeout(() => {
      // If this process was paused, the reply may wait in the pipe.
      setImmediate(() => {
        if (this.#timer === timer && this.#waiting.length > 0) this.#abort();
      });
    }, replyLimitMs);
    this.#timer = timer;
  }

  /** Gives the program up. Its end is not awaited: it may hang in the kernel. */
  #abort(): void {
    const child = this.#child;
    if (child?.pid === undefined) return;
    try {
      // The whole group, in case the program is a script.
      process.kill(-child.pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') child.kill('SIGKILL');
    }
    this.#onEnd(child);
  }
}
