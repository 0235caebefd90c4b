import type { Progress } from '../../storage/ports.ts';
import type { Output, TextStyle, WallClock } from '../output/output.ts';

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
