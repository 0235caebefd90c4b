/** A simple command of a shell script. */
export type ShellCommand = {
  /** Words as written, with their quotes, without keywords such as `then`. */
  readonly words: readonly string[];
  /** Whether it runs in any case: not in a condition, a loop, a function or a subshell. */
  readonly isCertain: boolean;
};

const OPENING: ReadonlySet<string> = new Set(['if', 'case', 'for', 'while', 'until', '{']);
const CLOSING: ReadonlySet<string> = new Set(['fi', 'esac', 'done', '}']);
const JOINING: ReadonlySet<string> = new Set(['then', 'elif', 'else', 'do', '!']);

const BLANK = /(?:[^\S\n]|\\\n)+|#.*/y;
const OPERATOR = /&&|\|\||<<<?|[<>]&?|[\n;&|()]/y;
const WORD_END = /[\s;&|<>()]/;

/** Splits a shell script into simple commands, in linear time. Any text is accepted. */
export function shellCommandsOf(script: string): readonly ShellCommand[] {
  const commands: ShellCommand[] = [];
  let words: string[] = [];
  let blockDepth = 0;
  let subshellDepth = 0;
  let isJoined = false;
  let mayHaveEnded = false;
  for (const { text, isWord } of tokensOf(script)) {
    if (isWord) {
      if (words[0] === 'function' && words.length === 2) words = [];
      if (words.length > 0) words.push(text);
      else if (OPENING.has(text)) blockDepth++;
      else if (CLOSING.has(text)) blockDepth = Math.max(0, blockDepth - 1);
      else if (!JOINING.has(text)) words.push(text);
      continue;
    }
    // The lines of a here-document are no commands.
    if (text === '<<') mayHaveEnded = true;
    if (/^[<>]/.test(text)) continue;
    if (words.length > 0) {
      const isInside = blockDepth > 0 || subshellDepth > 0 || text === '|' || text === '&';
      commands.push({ words, isCertain: !isInside && !isJoined && !mayHaveEnded });
      if (words[0] === 'return' || words[0] === 'exit') mayHaveEnded = true;
    }
    if (words.length > 0 || text !== '\n') isJoined = ['&&', '||', '|'].includes(text);
    if (text === '(') subshellDepth++;
    if (text === ')') subshellDepth = Math.max(0, subshellDepth - 1);
    words = [];
  }
  return commands;
}

/** Yields words and operators. The last token is a line end. */
function* tokensOf(script: string): Generator<{ text: string; isWord: boolean }> {
  const text = script.replace(/\r\n?/g, '\n');
  const matchAt = (pattern: RegExp, at: number): string | undefined => {
    pattern.lastIndex = at;
    return pattern.exec(text)?.[0];
  };
  for (let at = 0; at < text.length; ) {
    const start = at;
    const blank = matchAt(BLANK, at);
    const operator = blank ?? matchAt(OPERATOR, at);
    if (operator !== undefined) at += operator.length;
    else while (at < text.length && !WORD_END.test(text[at]!)) at = endOfPart(text, at) ?? Infinity;
    if (blank === undefined) yield { text: text.slice(start, at), isWord: operator === undefined };
  }
  yield { text: '\n', isWord: false };
}

const CLOSERS: Readonly<Record<string, string>> = { '(': ')', '{': '}' };

/**
 * Returns the index after the part of a word that begins at `start`: a quotation, an escape,
 * `$(…)`, `${…}`, or one character. Null if the part is not closed.
 */
export function endOfPart(text: string, start: number): number | null {
  const closers: string[] = [];
  let at = start;
  do {
    const char = text[at++];
    const closer = closers.at(-1);
    if (char === undefined) return null;
    if (char === closer) closers.pop();
    else if (closer === "'") continue;
    else if (char === '\\') at++;
    else if (char === '$' && CLOSERS[text[at] ?? ''] !== undefined) {
      closers.push(CLOSERS[text[at++]!]!);
    } else if (char === '"' || char === '`' || (char === "'" && closer !== '"')) closers.push(char);
    else if (char === '(' && closer === ')') closers.push(')');
  } while (closers.length > 0);
  return at;
}
