/** One setting of a properties file. */
export type Property = {
  readonly key: string;
  readonly value: string;
  /** Value as written, with its escapes. */
  readonly raw: string;
  /** Line on which the key begins, from 1. */
  readonly line: number;
};

/**
 * A `\u` that is not followed by four hexadecimal digits, which is the only possible syntax error.
 */
export type PropertiesFault = {
  readonly line: number;
  /** The invalid escape as written. */
  readonly escape: string;
};

/**
 * Reads the syntax of `java.util.Properties`: comments with `#` or `!`, `=`, `:` or white space
 * between key and value, a backslash that continues a line, the escapes `\t
 *  \r \f \uXXXX`, and a backslash before any other character standing for that character. Keys and
 * values are trimmed, as Apache ZooKeeper trims them.
 *
 * All settings come back in their order, repeated keys too. `text` is the decoded file: Java
 * decodes it as Latin-1, so a path with other characters needs `\u` there and need not here.
 */
export function parseProperties(text: string): {
  readonly properties: readonly Property[];
  readonly faults: readonly PropertiesFault[];
} {
  const properties: Property[] = [];
  const faults: PropertiesFault[] = [];
  for (const { line, content } of logicalLines(text)) {
    const { key, value } = splitAtSeparator(content);
    const read = (raw: string): string =>
      unescaped(raw, (broken) => faults.push({ line, escape: broken }));
    properties.push({
      key: trimmed(read(key)),
      value: trimmedByJava(read(trimmed(value))),
      raw: value,
      line,
    });
  }
  return { properties, faults };
}

/**
 * Removes white space at both ends. Java includes control characters, such as the end of file of
 * DOS, but not the other spaces of Unicode, which occur in text that was copied from web pages.
 */
function trimmed(text: string): string {
  // Without the lookbehind, white space between words would take quadratic time.
  return text.replace(/^[\0-\x20\s]+|(?<![\0-\x20\s])[\0-\x20\s]+$/g, '');
}

/**
 * Returns the text of a properties file without the settings whose key `isRemoved` accepts. All
 * other lines, comments included, stay as they are.
 */
export function withoutProperties(text: string, isRemoved: (key: string) => boolean): string {
  const lines: string[] = text.match(/[^\r\n]*(\r\n|\r|\n|$)/g) ?? [];
  for (const { line, lineCount, content } of logicalLines(text)) {
    if (isRemoved(unescapedValue(splitAtSeparator(content).key))) {
      lines.fill('', line - 1, line - 1 + lineCount);
    }
  }
  return lines.join('');
}

const WHITE_SPACE = ' \t\f';

/**
 * Yields the lines with their continuations joined, without blank lines, comments and leading white
 * space.
 */
function* logicalLines(
  text: string,
): Generator<{ line: number; lineCount: number; content: string }> {
  const naturalLines = text.split(/\r\n|\r|\n/);
  for (let i = 0; i < naturalLines.length; i++) {
    const line = i + 1;
    let part = withoutIndent(naturalLines[i]!);
    // A line with only a backslash does not begin a setting: the next line can be blank or a
    // comment.
    if (part === '' || part === '\\' || part[0] === '#' || part[0] === '!') continue;
    let before = '';
    while (isContinued(part)) {
      before += part.slice(0, -1);
      part = withoutIndent(naturalLines[++i] ?? '');
    }
    yield { line, lineCount: i + 2 - line, content: before + part };
  }
}

function withoutIndent(line: string): string {
  return line.replace(/^[ \t\f]+/, '');
}

/** Whether an odd number of backslashes ends the line; a pair stands for one backslash. */
function isContinued(line: string): boolean {
  let count = 0;
  while (line[line.length - 1 - count] === '\\') count += 1;
  return count % 2 === 1;
}

/**
 * Splits at the first unescaped separator. White space around one `=` or `:` belongs to the
 * separator.
 */
function splitAtSeparator(content: string): { key: string; value: string } {
  let end = 0;
  while (end < content.length && !`${WHITE_SPACE}=:`.includes(content[end]!)) {
    end += content[end] === '\\' ? 2 : 1;
  }
  const rest = content.slice(end).replace(/^[ \t\f]*[=:]?[ \t\f]*/, '');
  return { key: content.slice(0, end), value: rest };
}

/** Returns a value without escapes. Invalid escapes remain unchanged. */
export function unescapedValue(raw: string): string {
  return unescapedByJava(trimmed(raw));
}

/** Returns a value as Java and ZooKeeper's server read it, which keep white space beyond ASCII. */
export function unescapedByJava(raw: string): string {
  return trimmedByJava(unescaped(raw, () => {}));
}

function trimmedByJava(text: string): string {
  return text.replace(/^[\0-\x20]+|(?<![\0-\x20])[\0-\x20]+$/g, '');
}

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };

function unescaped(raw: string, onFault: (broken: string) => void): string {
  return raw.replace(/\\(u[0-9a-fA-F]{4}|u.{0,4}|.|$)/gs, (whole, body: string) => {
    if (body[0] !== 'u') return ESCAPES[body] ?? body;
    if (body.length === 5 && /^u[0-9a-fA-F]{4}$/.test(body)) {
      return String.fromCharCode(Number.parseInt(body.slice(1), 16));
    }
    onFault(whole);
    return whole;
  });
}

/** Returns a value with the escapes of properties files, which are the same in every encoding. */
export function asAscii(value: string): string {
  return value
    .replaceAll('\\', '\\\\')
    .replace(/[^\x20-\x7e]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
