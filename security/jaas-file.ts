import { isUndecodable, NOT_UTF8 } from '../lib/decode-text.ts';

/** A login module of a section, with its options. */
export type LoginModule = {
  /** Java class. */
  readonly className: string;
  readonly options: ReadonlyMap<string, string>;
  /** Line number from 1. */
  readonly line: number;
};

/** Login module with a user and a password for each, and its flag. */
export const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';

/**
 * A JAAS file has a syntax error. The message has a remedy, and no content of the file, which has
 * passwords.
 */
export class JaasError extends Error {
  override readonly name: string = 'JaasError';
  /** Line number from 1. */
  readonly line: number;

  constructor(line: number, message: string) {
    super(message);
    this.line = line;
  }
}

type Token = {
  readonly kind: 'text' | '{' | '}' | '=' | ';' | 'end' | 'unknown';
  readonly text: string;
  readonly line: number;
};

const FLAGS: readonly string[] = ['required', 'requisite', 'sufficient', 'optional'];

/**
 * Parses a JAAS file as Java does, which is stricter than its documentation. Returns the modules by
 * section.
 *
 * ```
 * file = *( name "{" *( class flag *( key "=" value ) ";" ) "}" ";" )
 * ```
 *
 * @param text without a byte order mark
 * @throws JaasError
 */
export function parseJaasFile(text: string): ReadonlyMap<string, readonly LoginModule[]> {
  const tokens = tokensOf(text);
  let at = 0;
  const take = (kind: Token['kind'], what: string): Token => {
    const token = tokens[at]!;
    if (token.kind !== kind) {
      const remedy = remedyFor(kind, token, tokens[at - 1]);
      throw new JaasError(token.line, `${what} is expected here; ${remedy}`);
    }
    at += 1;
    return token;
  };
  const sections = new Map<string, readonly LoginModule[]>();
  while (tokens[at]!.kind !== 'end') {
    const name = take('text', 'the name of a section');
    take('{', '{');
    const modules: LoginModule[] = [];
    while (tokens[at]!.kind !== '}') {
      const { text: className, line } = take('text', 'a Java class or }');
      const flag = take('text', FLAGS.join(', '));
      if (!FLAGS.includes(flag.text.toLowerCase())) {
        const what = `one of ${FLAGS.join(', ')} is expected after the class`;
        const remedy = 'add required, or remove a ; between the options of a module';
        throw new JaasError(flag.line, `${what}; ${remedy}`);
      }
      const options = new Map<string, string>();
      while (tokens[at]!.kind !== ';') {
        const key = take('text', 'an option or ;').text;
        take('=', '=');
        options.set(key, take('text', 'a value in double quotes').text);
      }
      take(';', ';');
      modules.push({ className, options, line });
    }
    take('}', '}');
    take(';', '; after the }');
    if (sections.has(name.text)) {
      throw new JaasError(name.line, `there are two sections ${name.text}; remove one`);
    }
    sections.set(name.text, modules);
  }
  return sections;
}

/** Returns the likely remedy if `found` follows `before` in place of a token of this kind. */
function remedyFor(expected: Token['kind'], found: Token, before: Token | undefined): string {
  if (found.kind === 'unknown' && found.text === '#') return 'begin a comment with //';
  if (expected === ';' || (found.kind === '}' && before?.kind === 'text')) {
    return `add a ; in line ${before!.line}`;
  }
  if (found.kind === '=') return 'remove a ; between the options of a module';
  if (before?.kind === '=' || (found.kind === 'unknown' && before?.kind === 'text')) {
    return 'put each value in straight double quotes (")';
  }
  return 'write each section as Name { class required option="value" option="value"; };';
}

/**
 * A single slash begins a comment, too, so that paths must be in quotes. At the end of a line, it
 * makes the next line a comment.
 */
const BLANK = /(?:(?!\0)[\0- ]|\/\*[\s\S]*?(?:\*\/|$)|\/[\s\S]?[^\r\n]*)+/y;
const WORD = /[\w$*\xa0-\uffff][\w$*.\xa0-\uffff-]*/y;
/** A string ends with its line, even without a quote. */
const STRING = /"((?:\\[\s\S]|[^"\\\r\n])*)"?/y;

function tokensOf(text: string): readonly Token[] {
  const tokens: Token[] = [];
  let at = 0;
  let line = 1;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match === null) return null;
    at = pattern.lastIndex;
    return match;
  };
  const countLines = (part: string): number => part.match(/\r\n?|\n/g)?.length ?? 0;
  while (at < text.length) {
    const blank = take(BLANK);
    if (blank !== null) {
      line += countLines(blank[0]);
      continue;
    }
    const string = take(STRING);
    const word = string === null ? take(WORD) : null;
    if (isUndecodable((string ?? word)?.[0] ?? text[at]!))
      throw new JaasError(line, `the line ${NOT_UTF8}`);
    if (string !== null) {
      tokens.push({ kind: 'text', text: unescaped(string[1]!), line });
      line += countLines(string[0]);
    } else if (word !== null) {
      // Java reads a number there, and accepts none.
      tokens.push({ kind: /^\d/.test(word[0]) ? 'unknown' : 'text', text: word[0], line });
    } else {
      const character = text[at]!;
      const isKnown = '{}=;'.includes(character);
      tokens.push({ kind: isKnown ? (character as '{') : 'unknown', text: character, line });
      at += 1;
    }
  }
  tokens.push({ kind: 'end', text: '', line });
  return tokens;
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

function unescaped(text: string): string {
  return text.replace(/\\([0-3][0-7]{0,2}|[4-7][0-7]?|[\s\S])/g, (_, code: string) =>
    /^[0-7]/.test(code) ? String.fromCharCode(Number.parseInt(code, 8)) : (ESCAPES[code] ?? code),
  );
}
