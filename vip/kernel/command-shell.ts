/** A program that stays open and executes one line after the other, such as `nft -i`. */
export interface CommandShell {
  /**
   * Executes a line. `onReply` comes once, later, in the order of the lines, with what the program
   * has printed: usually nothing, or an error. Null if it is unknown what has become of the line.
   */
  run(line: string, onReply: (text: string | null) => void): void;
}

/** Executes a line, and resolves with the reply that {@link CommandShell.run} describes. */
export function runLine(shell: CommandShell, line: string): Promise<string | null> {
  return new Promise((resolve) => shell.run(line, resolve));
}

/** Returns the error in a reply of `nft`; null if there is none. */
export function errorIn(reply: string | null): string | null {
  return reply === null ? 'nft does not run' : (/Error: (.*)/.exec(reply)?.[1] ?? null);
}

/** Runs a program of the system until it ends. Resolves with null if it is not installed. */
export type Tool = (args: readonly string[], input?: string) => Promise<ToolResult | null>;

export type ToolResult = {
  /** Null if a signal has ended it. */
  readonly status: number | null;
  readonly output: string;
  readonly error: string;
};
