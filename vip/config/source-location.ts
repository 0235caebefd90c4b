/** Where a word stands. */
export type SourceLocation = {
  /** Path as the configuration names it. */
  readonly file: string;
  /** Number of the line, from 1. */
  readonly line: number;
};

/** Returns `keepalived.conf:12`. */
export function locationText({ file, line }: SourceLocation): string {
  return `${file}:${line}`;
}
