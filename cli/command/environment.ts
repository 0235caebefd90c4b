import type { Progress } from '../../storage/ports.ts';

/** Output, input, time and small files of a command: all that needs no opening. */
export type Environment = {
  readonly out: Output;
  readonly progress: Progress;
  readonly style: TextStyle;
  readonly time: WallClock;
  /** Resolves after a time. */
  pause(ms: number): Promise<void>;
  /** Returns an environment variable; undefined if it is not set. */
  environmentVariable(name: string): string | undefined;
  /** Reads standard input to its end. */
  readInput(): Promise<Uint8Array>;
  /** Whether standard input and standard error are a terminal, on which `confirm` can ask. */
  canAsk(): boolean;
  /** Asks a question on the terminal. False without a terminal, and if the answer is not yes. */
  confirm(question: string): Promise<boolean>;
  /** Asks on the terminal without echo. Resolves with null if there is no terminal. */
  askPassword(prompt: string): Promise<string | null>;
  /**
   * Returns a signal that aborts on SIGTERM and SIGINT, for commands that run until then. After
   * this call these signals no longer end the process.
   */
  stopSignal(): AbortSignal;
  /** Returns the text of a small file; null if it does not exist. */
  readText(path: string): Promise<string | null>;
  /** Writes a new file, and creates its directory. @throws EEXIST if the file exists */
  writeNewFile(path: string, text: string): Promise<void>;
  /** Returns whether a file or directory exists. */
  exists(path: string): boolean;
};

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
