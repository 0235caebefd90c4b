/** Shows how far a run is, in place of the names of its tests. */

/** Where the progress appears. */
export type Screen = { readonly isTTY?: boolean; write(text: string): unknown };

/** Time between two lines in a pipe, and between two updates of the line on a terminal, in ms. */
const INTERVAL_MS = { pipe: 15_000, terminal: 250 };
const CLEAR_LINE = '\r\u001b[K';

/**
 * A terminal gets one line that is overwritten, and a pipe a plain line at each interval, even if
 * no test has ended. A failed test is named at once.
 */
export class ProgressLine {
  readonly #screen: Screen;
  readonly #fileCount: number;
  readonly #timer: NodeJS.Timeout;
  readonly #startMs = Date.now();
  readonly #failures = new Set<string>();
  #begunCount = 0;

  constructor(screen: Screen, fileCount: number) {
    this.#screen = screen;
    this.#fileCount = fileCount;
    const intervalMs = screen.isTTY ? INTERVAL_MS.terminal : INTERVAL_MS.pipe;
    this.#timer = setInterval(() => this.#show(), intervalMs).unref();
    this.#show();
  }

  /** Takes a line of a report, with its line break. Each file begins with its name. */
  read(line: string): void {
    if (/^✔ \S+\.test\.ts \(/.test(line)) this.#begunCount += 1;
    if (!/^ *✖/.test(line) || line.startsWith('✖ failing tests:')) return;
    // The list at the end of a report names it again.
    if (this.#failures.has(line.trim())) return;
    this.#failures.add(line.trim());
    this.#clear();
    this.#screen.write(line.trimStart());
  }

  end(): void {
    clearInterval(this.#timer);
    this.#clear();
  }

  #clear(): void {
    if (this.#screen.isTTY) this.#screen.write(CLEAR_LINE);
  }

  #show(): void {
    const seconds = Math.round((Date.now() - this.#startMs) / 1000);
    const text = `${this.#begunCount} of ${this.#fileCount} test files after ${seconds} s`;
    this.#screen.write(this.#screen.isTTY ? `${CLEAR_LINE}${text}` : `${text}\n`);
  }
}
