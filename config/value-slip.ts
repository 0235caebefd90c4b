import { unescapedValue } from './properties.ts';

/** A value that differs from the intended one, because of the syntax of properties files. */
export type ValueSlip = {
  /** The probable intention; null if it is unknown. */
  readonly meant: string | null;
  /** Reason for the difference, and the correct form. */
  readonly why: string;
};

const COMMENT = 'a comment needs a line of its own';
const QUOTES = 'quotes are a part of the value';
const BACKSLASHES = 'a single \\ is lost, write / or \\\\';
const SHELL = 'only a shell replaces ~ and variables, write the whole path';

/**
 * Finds a comment after a value, and quotes around it. Null if there is neither.
 *
 * @param raw value with its escapes
 */
export function findSlip(raw: string): ValueSlip | null {
  const { text, reasons } = withoutDecoration(raw);
  return reasons.length === 0 ? null : { meant: unescapedValue(text), why: reasons.join('; ') };
}

/** Finds, in the name of a directory or file, also lost backslashes and expressions for a shell. */
export function findSlipOfPath(raw: string): ValueSlip | null {
  const { text, reasons } = withoutDecoration(raw);
  const losesBackslash = LOST_BACKSLASH.test(text);
  const needsShell = NEEDS_SHELL.test(text);
  if (losesBackslash) reasons.push(BACKSLASHES);
  if (needsShell) reasons.push(SHELL);
  if (reasons.length === 0) return null;
  const meant = losesBackslash ? text : unescapedValue(text);
  return { meant: needsShell ? null : meant, why: reasons.join('; ') };
}

/**
 * Matches a backslash before a letter or digit that is not an escape like `\u0041`: `C:\zk\data`,
 * but not `C\:\\zk\\data`.
 */
const LOST_BACKSLASH = /^(?:[^\\]|\\[^a-z0-9]|\\u[0-9a-f]{4})*\\(?!u[0-9a-f]{4})[a-z0-9]/i;
const NEEDS_SHELL = /^~|\$\{?[a-z_]|%[a-z_]+%/i;

function withoutDecoration(raw: string): { readonly text: string; readonly reasons: string[] } {
  const reasons: string[] = [];
  let text = raw.trim();
  const comment = /\s+(#|\/\/\s).*$/s.exec(text);
  if (comment !== null) {
    reasons.push(COMMENT);
    text = text.slice(0, comment.index);
  }
  const quoted = /^(["'])(.*)\1$/s.exec(text)?.[2];
  if (quoted !== undefined) {
    reasons.push(QUOTES);
    text = quoted.trim();
  }
  return { text, reasons };
}
