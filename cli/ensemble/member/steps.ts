import type { JsonArguments } from '../../command/command.ts';
import type { Output } from '../../output/output.ts';

/** Prints the steps of a command while it runs: lines for people, or an object for each step. */
export class Steps {
  readonly #out: Output;
  readonly #isJson: boolean;
  #last = '';

  constructor(args: JsonArguments, out: Output) {
    this.#out = out;
    this.#isJson = args.json;
  }

  /** Prints a step, unless it is the last one again. */
  show(step: string, facts: object, ...lines: readonly string[]): void {
    const text = this.#isJson ? JSON.stringify({ step, ...facts }) : lines.join('\n');
    if (text === this.#last) return;
    this.#last = text;
    this.#out.line(text);
    // The next step can take long.
    this.#out.flush();
  }

  remarks(remarks: readonly string[]): void {
    for (const remark of remarks) this.show('remark', { remark }, `note: ${remark}`);
  }
}
