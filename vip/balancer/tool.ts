/** Runs a program of the system until it ends. Resolves with null if it is not installed. */
export type Tool = (args: readonly string[], input?: string) => Promise<ToolResult | null>;

export type ToolResult = {
  /** Null if a signal has ended it. */
  readonly status: number | null;
  readonly output: string;
  readonly error: string;
};
