/** What checks learn about this machine without running a program. */
export interface Observer {
  /** Returns whether an interface exists, is switched on and has a link. */
  isInterfaceUp(name: string): Promise<boolean>;
  /**
   * Calls `onChange` with the interfaces that may have changed; with null for any. It may miss a
   * change. Returns the function that ends this.
   */
  watchInterfaces?(onChange: (names: readonly string[] | null) => void): () => void;
  processes(): Promise<readonly ProcessFacts[]>;
  /** Returns the text of a small file; null if there is none. */
  readFile(path: string): Promise<string | null>;
  /**
   * Writes a small file. Has no effect if this is impossible, or if the file exists and
   * `overwrites` is false.
   */
  writeFile(path: string, text: string, overwrites: boolean): Promise<void>;
}

export type ProcessFacts = {
  /** Name that the kernel has for it: its first 15 characters. */
  readonly name: string;
  /** Command line, program first; empty for a thread of the kernel. */
  readonly commandLine: readonly string[];
};
