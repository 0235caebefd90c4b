import type { SourceLocation } from './diagnostics.ts';

/** A line with its block, if it has one. */
export type Statement = {
  /** First word of the line; empty for a block without one. */
  readonly word: string;
  /** Further words, without their quotes. */
  readonly values: readonly string[];
  /** What follows the first word, with quotes. */
  readonly rest: string;
  readonly block: readonly Statement[] | null;
  readonly place: SourceLocation;
};

export type Word = {
  /** Text without quotes. */
  readonly text: string;
  readonly isQuoted: boolean;
  /** Offset in the line. */
  readonly start: number;
};

/** Splits a line at its blanks. Double quotes keep words together; they have no escapes. */
export function splitWords(line: string): readonly Word[] {
  return [...line.matchAll(/"([^"]*)"?|[^\s"]+/g)].map((match) => ({
    text: match[1] ?? match[0],
    isQuoted: match[1] !== undefined,
    start: match.index,
  }));
}

/** Makes a statement from a line; null if it has no words. */
export function toStatement(
  line: string,
  place: SourceLocation,
  block: Statement['block'] = null,
): Statement | null {
  const [first, ...others] = splitWords(line);
  if (first === undefined) return null;
  const rest = others.length === 0 ? '' : line.slice(others[0]!.start).trim();
  return { word: first.text, values: others.map(({ text }) => text), rest, block, place };
}

/** Returns a statement as it is written, without its block. */
export function statementText({ word, rest }: Statement): string {
  return rest === '' ? word : `${word} ${rest}`;
}
