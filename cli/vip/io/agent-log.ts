import { type Diagnostic, diagnosticText } from '../../../vip/config/diagnostic.ts';
import type { Arguments } from '../../command/arguments.ts';
import { InvocationError } from '../../command/exit.ts';
import type { Output } from '../../output/output.ts';
import { diagnosticLines } from '../lint-text.ts';
import { facilityOf, Syslog } from './syslog.ts';

/** The log of `okapi vip`: standard output, syslog, or both. */
export class AgentLog {
  readonly #out: Output;
  readonly #syslog: Syslog | null;
  #usesOutput: boolean;

  /** @throws InvocationError if the facility is unknown */
  constructor(args: Arguments, out: Output) {
    this.#out = out;
    const option = args.text('S');
    const facility = option === null ? null : facilityOf(option);
    if (option !== null && facility === null) {
      throw new InvocationError(`-S ${option}: write 0 to 7, local0 to local7, user or daemon`);
    }
    this.#usesOutput = facility === null || args.flag('l');
    this.#syslog =
      facility === null ? null : new Syslog(facility, (reason) => this.#onFailure(reason));
  }

  line(text: string): void {
    this.#syslog?.write(text);
    if (this.#usesOutput) this.#print(text);
  }

  /** Explains a mistake in the configuration. */
  diagnostic(diagnostic: Diagnostic): void {
    this.#syslog?.write(diagnosticText(diagnostic));
    if (this.#usesOutput) this.#print(diagnosticLines([diagnostic]).join('\n'));
  }

  /** Says why the program ends. */
  error(text: string): void {
    this.#syslog?.write(text);
    this.#out.error(`okapi vip: ${text}`);
  }

  /** Resolves when everything is written. */
  async close(): Promise<void> {
    await this.#syslog?.close();
  }

  #print(text: string): void {
    this.#out.line(text);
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
