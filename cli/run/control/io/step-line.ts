const CLEAR_LINE = '\r\u001b[K';

/** A line of standard output that names a step, and then its result. */
export class StepLine {
  readonly #step: string;

  constructor(step: string) {
    this.#step = step;
    process.stdout.write(step);
  }

  /** Shows progress on a terminal until the result is there. */
  progress(text: string): void {
    if (process.stdout.isTTY) process.stdout.write(`${CLEAR_LINE}${this.#step}${text}`);
  }

  end(result: string): void {
    const start = process.stdout.isTTY ? CLEAR_LINE + this.#step : '';
    process.stdout.write(`${start}${result}\n`);
  }

  /** Ends the line with `failure` if `work` rejects, so that the message has a line of its own. */
  guard(failure: string, work: Promise<number>): Promise<number> {
    return work.catch((error: unknown) => {
      this.end(failure);
      throw error;
    });
  }

  /** Prints the reason on standard error, and returns the exit code. */
  fail(result: string, reason: string): 1 {
    this.end(result);
    process.stderr.write(`${reason}\n`);
    return 1;
  }
}
