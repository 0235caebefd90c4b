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
