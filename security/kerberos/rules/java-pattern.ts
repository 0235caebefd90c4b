/** The bundle loads this file at its first call; see `DEFERRED` in `scripts/write-bundle.ts`. */
import { RE2JS, RE2JSException } from 're2js';

/** Java's classes, which are ASCII, as contents of a class of RE2. */
const CLASSES: ReadonlyMap<string, string> = new Map([
  ['\\d', '\\d'],
  ['\\D', '\\D'],
  ['\\w', '\\w'],
  ['\\W', '\\W'],
  ['\\s', '[:space:]'],
  ['\\S', '[:^space:]'],
  ['\\p{Lower}', '[:lower:]'],
  ['\\p{Upper}', '[:upper:]'],
  ['\\p{Alpha}', '[:alpha:]'],
  ['\\p{Digit}', '[:digit:]'],
  ['\\p{Alnum}', '[:alnum:]'],
]);

/** Anchors, groups, `|`, `.` and quantifiers. RE2 refuses the combinations that are invalid. */
const OPERATOR = /^(?:[$^|.)*+?]|\\[AzZ]|\((?:\?:|(?!\?))|\{\d{1,4}(?:,\d{0,4})?\})/;
/** A quantifier that allows more than one occurrence. */
const REPETITION = /^(?:[*+]|\{(?!(?:\d+,)?0*[01]\})\d)/;

/**
 * Compiles a pattern of `java.util.regex`, for texts without line terminators: characters, `\Q…\E`,
 * classes, `.`, anchors, groups, `|`, greedy and lazy quantifiers, and `(?i)` at the beginning.
 *
 * RE2 needs linear time, so that no text can stall it; `RegExp` needs exponential time for
 * `(a+)+b`. But RE2 gives some of Java's syntax another meaning, such as `[a&&b]`, and its `(?i)`
 * takes the Kelvin sign for a `k`. So each character and class is translated.
 *
 * @throws SyntaxError for an invalid pattern, and for any other construct
 */
export function compileJavaPattern(pattern: string): RE2JS {
  const unquoted = pattern.replace(/\\Q(.*?)(?:\\E|$)|\\./gsu, (whole, quoted?: string) =>
    quoted === undefined ? whole : [...quoted].map((it) => escaped(it.codePointAt(0)!)).join(''),
  );
  try {
    return RE2JS.compile(new Translator(unquoted).translate(), RE2JS.DOTALL);
  } catch (error) {
    if (!(error instanceof RE2JSException)) throw error;
    // The end of the message quotes the translation, which the operator has not written.
    throw new SyntaxError(`is invalid: ${error.message.replace(/^.*?: |: `.*/gs, '')}`);
  }
}

class Translator {
  readonly #ignoresCase: boolean;
  #rest: string;

  constructor(pattern: string) {
    this.#rest = pattern;
    this.#ignoresCase = this.#take(/^\(\?i\)/) !== null;
  }

  translate(): string {
    let result = '';
    const groupStarts: number[] = [];
    while (this.#rest !== '') {
      const token = this.#operator() ?? `[${this.#class()}]`;
      const start = (token === ')' ? groupStarts.pop() : undefined) ?? result.length;
      if (token.startsWith('(')) groupStarts.push(start);
      result += token;
      // Engines differ in what such a repetition captures, and where it ends.
      const isRepeated = /^[$^)\\]/.test(token) && REPETITION.test(this.#rest);
      if (isRepeated && RE2JS.matches(result.slice(start), '')) {
        throw new SyntaxError('repeats a part that can be empty');
      }
    }
    return result;
  }

  #operator(): string | undefined {
    // RE2 would take a count with a leading zero for text.
    return this.#take(OPERATOR)?.[0]
      .replace('\\Z', '\\z')
      .replace(/\d+/g, (it) => `${Number(it)}`);
  }

  /** Returns the content of a class of RE2 for the next character or class. */
  #class(): string {
    if (/^[({]/.test(this.#rest)) throw this.#unexpected();
    const opening = this.#take(/^\[(\^?)/);
    if (opening === null) return this.#namedClass() ?? this.#range(this.#literal(), null);
    let ranges = opening[1]!;
    do {
      // Java's unions and intersections of classes.
      if (/^(?:\[|&&)/.test(this.#rest)) throw this.#unexpected();
      ranges +=
        this.#namedClass() ??
        this.#range(this.#literal(), this.#take(/^-(?![[\]])/) && this.#literal());
    } while (this.#take(/^\]/) === null);
    return ranges;
  }

  #namedClass(): string | undefined {
    const name = /^\\(?:p\{\w+\}|\w)/.exec(this.#rest)?.[0] ?? '';
    if (CLASSES.has(name)) this.#rest = this.#rest.slice(name.length);
    return CLASSES.get(name);
  }

  /** Returns the code point of the next character or escape. */
  #literal(): number {
    const hex = this.#take(
      /^\\(?:x\{([\da-fA-F]{1,5})\}|x([\da-fA-F]{2})|u([\da-cA-CefEF][\da-fA-F]{3}))/,
    );
    if (hex !== null) return Number.parseInt(hex[1] ?? hex[2] ?? hex[3]!, 16);
    const plain = this.#take(/^(?:\\([^a-zA-Z\d])|([^\\]))/u);
    if (plain === null) throw this.#unexpected();
    return (plain[1] ?? plain[2]!).codePointAt(0)!;
  }

  #range(first: number, last: number | null): string {
    const end = last ?? first;
    if (end < first) throw new SyntaxError('has a range of characters that ends before it begins');
    const between = (from: number, to: number): string =>
      from > to ? '' : `${escaped(from)}-${escaped(to)}`;
    if (!this.#ignoresCase) return between(first, end);
    // Java's (?i) applies to ASCII letters only.
    const lower = between(Math.max(first, 0x41) + 0x20, Math.min(end, 0x5a) + 0x20);
    const upper = between(Math.max(first, 0x61) - 0x20, Math.min(end, 0x7a) - 0x20);
    return between(first, end) + lower + upper;
  }

  #take(start: RegExp): RegExpExecArray | null {
    const match = start.exec(this.#rest);
    if (match !== null) this.#rest = this.#rest.slice(match[0].length);
    return match;
  }

  #unexpected(): SyntaxError {
    if (this.#rest === '') return new SyntaxError('is incomplete');
    return new SyntaxError(`is invalid or not supported at ${this.#rest.slice(0, 4)}`);
  }
}

function escaped(codePoint: number): string {
  return `\\x{${codePoint.toString(16)}}`;
}
