import { escapeUnprintable } from '../../../lib/client-text.ts';
import { type Diagnostic, diagnosticText } from '../../../vip/config/diagnostic.ts';
import { InvocationError } from '../../command/exit.ts';
import type { Output } from '../../output/output.ts';
import { diagnosticLines } from '../lint-text.ts';
import type { AgentArguments } from '../vip-text.ts';
import { facilityOf, Syslog } from './syslog.ts';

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
