/** Standard output and standard error of a command. */
export interface Output {
  /** Prints a line of the result, or several that are separated by newlines. */
  line(text: string): void;
  /** Prints a line of the result as JSON. */
  json(value: unknown): void;
  /** Prints bytes unchanged; on a terminal with control characters escaped, as whole lines. */
  bytes(data: Uint8Array): void;
  /** Prints a line on standard error. */
  error(text: string): void;
  /** Writes buffered output now. Commands call this before a long pause. */
  flush(): void;
  /**
   * Resolves when more output can follow. Commands with much output await it regularly.
   *
   * @throws OutputClosedError if the reader has closed the output
   */
  drained(): Promise<void>;
}

/** Layout of text on standard output. */
export type TextStyle = {
  /** Columns of the terminal. */
  readonly width: number;
  /** Whether headings are bold. */
  readonly hasColor: boolean;
  /** Whether standard output is a terminal, and no pipe or file. Default false. */
  readonly isTerminal?: boolean;
};

/** Wall clock and calendar. */
export interface WallClock {
  /** Returns the milliseconds since 1970. */
  nowMs(): number;
  /** Formats a time as `2026-03-01T12:00:00.000Z`; an invalid time remains a number. */
  format(ms: number): string;
  /** Formats a time in the local zone, as `2026-03-01 13:00:00`, which `parse` reads. */
  formatLocal(ms: number): string;
  /**
   * Returns the milliseconds since 1970 of a date and time, which is local unless it has a zone;
   * null if it is invalid.
   */
  parse(text: string): number | null;
}

/** The reader has closed the output, as `head` does. The command ends silently with exit code 0. */
export class OutputClosedError extends Error {
  override readonly name: string = 'OutputClosedError';
}
