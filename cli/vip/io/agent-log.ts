import { type ChildProcess, spawn } from 'node:child_process';
import { escapeUnprintable } from '../../../lib/client-text.ts';
import { type Diagnostic, diagnosticText } from '../../../vip/config/diagnostics.ts';
import { InvocationError } from '../../command/exit.ts';
import type { Output } from '../../output/output.ts';
import { diagnosticLines } from '../lint-text.ts';
import type { AgentArguments } from '../vip-text.ts';

/** Tag of keepalived's messages, for which rules of rsyslog and alarms look. */
const TAG = 'Keepalived_vrrp';

/** `systemctl kill` signals every process of the unit. The logger ends with its input instead. */
const START_LOGGER = 'trap "" HUP INT QUIT TERM USR1 USR2; exec logger "$@"';
/** Exit codes of a shell that cannot execute, or cannot find, a program. */
const NOT_STARTED: readonly (number | null)[] = [126, 127];

/**
 * The log of `okapi vip`: standard output, syslog, or both. Its lines quote znodes, peers and
 * programs, so their control characters are escaped.
 */
export class AgentLog {
  readonly #out: Output;
  readonly #syslog: Syslog | null;
  #usesOutput: boolean;

  /** @throws InvocationError if the facility is unknown */
  constructor(args: AgentArguments, out: Output) {
    this.#out = out;
    const option = args.S;
    const facility = option === null ? null : facilityOf(option);
    if (option !== null && facility === null) {
      throw new InvocationError(`-S ${option}: write 0 to 7, local0 to local7, user or daemon`);
    }
    this.#usesOutput = facility === null || args.l;
    this.#syslog =
      facility === null ? null : new Syslog(facility, (reason) => this.#onFailure(reason));
  }

  line(text: string): void {
    this.#toSyslog(text);
    if (this.#usesOutput) this.#print([text]);
  }

  /** Explains a mistake in the configuration. */
  diagnostic(diagnostic: Diagnostic): void {
    this.#toSyslog(diagnosticText(diagnostic));
    if (this.#usesOutput) this.#print(diagnosticLines([diagnostic]));
  }

  /** Says why the program ends. */
  error(text: string): void {
    this.#toSyslog(text);
    this.#out.error(`okapi vip: ${escapeUnprintable(text)}`);
  }

  /** Resolves when everything is written. */
  async close(): Promise<void> {
    await this.#syslog?.close();
  }

  #toSyslog(text: string): void {
    this.#syslog?.write(escapeUnprintable(text));
  }

  #print(lines: readonly string[]): void {
    for (const line of lines) this.#out.line(escapeUnprintable(line));
    this.#out.flush();
  }

  #onFailure(reason: string): void {
    if (this.#usesOutput) return;
    this.#usesOutput = true;
    this.#out.error(
      `okapi vip: cannot write to syslog: ${reason}; this output has the log instead`,
    );
  }
}

/** Returns the facility that an option such as `-S 6` names; null if there is none. */
function facilityOf(option: string): string | null {
  if (/^[0-7]$/.test(option)) return `local${option}`;
  return /^(local[0-7]|user|daemon)$/.test(option) ? option : null;
}

/** The system's log. Node.js has no sockets for it, so the program `logger` passes the lines on. */
class Syslog {
  readonly #facility: string;
  readonly #onFailure: (reason: string) => void;
  #logger: ChildProcess | null = null;

  /** @param onFailure called when lines are lost */
  constructor(facility: string, onFailure: (reason: string) => void) {
    this.#facility = facility;
    this.#onFailure = onFailure;
  }

  write(line: string): void {
    this.#logger ??= this.#start();
    this.#logger.stdin?.write(`${line}\n`);
  }

  /** Resolves when all lines are passed on. */
  async close(): Promise<void> {
    const logger = this.#logger;
    if (logger === null) return;
    await new Promise<void>((resolve) => {
      logger.on('close', () => resolve());
      logger.stdin?.end();
    });
  }

  #start(): ChildProcess {
    const args = ['-p', `${this.#facility}.info`, '-t', `${TAG}[${process.pid}]`];
    const logger = spawn('/bin/sh', ['-c', START_LOGGER, 'logger', ...args], {
      stdio: ['pipe', 'ignore', 'ignore'],
      // Ctrl-C must not end it before the last lines.
      detached: true,
    });
    // 'close' follows, and tells the same.
    logger.stdin.on('error', () => undefined);
    logger.on('error', ({ message }) => this.#onFailure(message));
    logger.on('close', (status) => {
      if (NOT_STARTED.includes(status)) this.#onFailure('the program logger is not installed');
      if (this.#logger === logger) this.#logger = null;
    });
    return logger;
  }
}
