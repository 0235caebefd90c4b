import path from 'node:path';
import { isUndecodable } from '../../lib/decode-text.ts';
import type { ConfigFiles, ConfigText } from './config-files.ts';
import type { Diagnostics, SourceLocation } from './diagnostics.ts';

/** A line without comment, and without blanks at its ends. It can be empty. */
export type SourceLine = { readonly text: string; readonly place: SourceLocation };

export type SourceLines = {
  readonly lines: readonly SourceLine[];
  /** What follows `@okapi` on the lines that begin with it. */
  readonly okapiLines: readonly SourceLine[];
  /** Paths of the files, in the order in which they were read. */
  readonly files: readonly string[];
  /** Configuration ids that lines depend on, as in `@ka1 priority 100`. */
  readonly ids: readonly string[];
};

type SourceOptions = {
  readonly configId: string;
  readonly files: ConfigFiles;
  readonly diagnostics: Diagnostics;
};

/** Files that include each other by wildcards would otherwise take very long. */
const MAX_INCLUDES = 1000;
/** The id whose lines keepalived skips. */
const OWN_ID = 'okapi';

/**
 * Reads a configuration file with the files that it includes. Lines that depend on another
 * configuration id are left out.
 */
export async function readSourceLines(file: string, options: SourceOptions): Promise<SourceLines> {
  const reader = new SourceReader(options);
  const text = await options.files.read(file);
  if (text.kind === 'text') await reader.add(file, text.text, [file]);
  else {
    options.diagnostics.error(null, {
      what: `${file} ${problemOf(text)}`,
      instead: 'there is no configuration',
      remedy: 'correct the path',
    });
  }
  return reader;
}

function problemOf(text: Exclude<ConfigText, { readonly kind: 'text' }>): string {
  if (text.kind === 'missing') return 'does not exist';
  return text.kind === 'folder' ? 'is a folder' : `cannot be read: ${text.reason}`;
}

class SourceReader implements SourceLines {
  readonly lines: SourceLine[] = [];
  readonly okapiLines: SourceLine[] = [];
  readonly files: string[] = [];
  readonly ids: string[] = [];
  #includeCount = 0;
  readonly #options: SourceOptions;
  readonly #diagnostics: Diagnostics;

  constructor(options: SourceOptions) {
    this.#options = options;
    this.#diagnostics = options.diagnostics;
  }

  /** Adds the lines of a file. `open` is the file with those that include it. */
  async add(file: string, content: string, open: readonly string[]): Promise<void> {
    if (!this.files.includes(file)) this.files.push(file);
    for (const [index, line] of content.split(/\r*\n|\r/).entries()) {
      const place = { file, line: index + 1 };
      const text = this.#conditional(this.#clean(line, place), place);
      const include = /^include[rmwba]?\s+(.+)$/.exec(text);
      if (include === null) this.lines.push({ text, place });
      else await this.#include(include[1]!, place, open);
    }
  }

  /** Returns a line without its comment and without what editors and other tools put into it. */
  #clean(line: string, place: SourceLocation): string {
    const { text, end } = withoutComment(line);
    if (isUndecodable(text) && this.#diagnostics.isNew(`the encoding of ${place.file}`)) {
      this.#diagnostics.error(place, {
        what: 'the line is not valid UTF-8',
        instead: 'there is no configuration',
        remedy: 'save the file as UTF-8',
      });
    }
    if (/\S$/.test(line.slice(0, end)) && end < line.length && text.startsWith('auth_pass')) {
      this.#diagnostics.note(place, {
        what: `the password ends before ${line[end]}, which begins a comment`,
        instead: 'the part before it counts, as in keepalived',
        remedy: 'write it in double quotes on every machine',
      });
    }
    if (/^(?:<{7}|={7}|>{7}|\|{7})(?:\s|$)/.test(text)) {
      this.#diagnostics.warn(place, {
        what: 'git left this line after a merge with conflicts',
        instead: 'it is skipped, and the lines of both sides count',
        remedy: 'keep one side',
      });
      return '';
    }
    return this.#withoutTemplate(text, place);
  }

  #withoutTemplate(text: string, place: SourceLocation): string {
    const filled = text.replace(
      /"[^"]*"|\{\{.*?\}\}|\{%.*?%\}|<%.*?%>|@[A-Z][A-Z\d_]*@/g,
      (found) => (found.startsWith('"') ? found : ''),
    );
    if (filled === text) return text;
    this.#diagnostics.warn(place, {
      what: 'the line has a placeholder of a template',
      instead: 'the placeholder is left out',
      keepalived: 'takes it as it stands, and its braces for a block',
      remedy: 'write the value',
    });
    return filled.trim();
  }

  /** Returns the text of a line for this machine; empty if `@id` or `@^id` excludes it. */
  #conditional(text: string, place: SourceLocation): string {
    const condition = /^@(\^?)(\S*)\s*(.*)$/.exec(text);
    if (condition === null) return text;
    const [, not, id = '', rest = ''] = condition;
    if (id === OWN_ID) {
      if (not === '') this.okapiLines.push({ text: rest, place });
      return '';
    }
    if (!this.ids.includes(id)) this.ids.push(id);
    return (id === this.#options.configId) === (not === '') ? this.#conditional(rest, place) : '';
  }

  async #include(written: string, place: SourceLocation, open: readonly string[]): Promise<void> {
    const pattern = written.replace(/\s*;$/, '').replace(/^(["'])(.*)\1$/, '$2');
    const skip = (what: string, remedy: string): void =>
      this.#diagnostics.warn(place, { what, instead: 'it is not included', remedy });
    if (pattern !== written) {
      this.#diagnostics.warn(place, {
        what: `include ${written} has quotes or a semicolon`,
        instead: `${pattern} is included`,
        keepalived: 'takes them for a part of the name, and includes nothing',
        remedy: `write include ${pattern}`,
      });
    }
    const full = pattern.startsWith('/')
      ? pattern
      : path.posix.join(path.posix.dirname(place.file), pattern);
    for (const file of await matchingPaths(full, this.#options.files)) {
      if (open.includes(file) || ++this.#includeCount > MAX_INCLUDES) {
        skip(`${file} includes itself`, 'remove this line');
        continue;
      }
      const text = await this.#options.files.read(file);
      if (text.kind === 'text') await this.add(file, text.text, [...open, file]);
      else if (text.kind === 'folder') {
        skip(`${file} is a folder`, `write include ${pattern.replace(/\/$/, '')}/*.conf`);
      } else if (text.kind === 'unreadable' || !isPattern(pattern)) {
        skip(`${file} ${problemOf(text)}`, 'correct the path, or remove the line');
      }
    }
  }
}

/**
 * Returns a line without its comment, which begins with `#` or `!` outside of double quotes, and
 * the offset of that character. `\#` and `\!` stand for the characters themselves.
 */
function withoutComment(line: string): { readonly text: string; readonly end: number } {
  let text = '';
  let isQuoted = false;
  for (let at = 0; at < line.length; at++) {
    const character = line[at]!;
    const next = line[at + 1];
    if (character === '\\' && next !== undefined) {
      text += !isQuoted && (next === '#' || next === '!') ? next : character + next;
      at++;
      continue;
    }
    if (character === '"') isQuoted = !isQuoted;
    else if (!isQuoted && (character === '#' || character === '!')) {
      return { text: text.trim(), end: at };
    }
    text += character;
  }
  return { text: text.trim(), end: line.length };
}

/** Whether a path has a wildcard: `*`, `?`, `[…]`, or `{…}`. */
function isPattern(text: string): boolean {
  return /[*?[{]/.test(text);
}

/**
 * Returns the paths that match a pattern, in the order in which keepalived reads them: sorted
 * within each of the alternatives `{a,b}`. Wildcards match no dot at the start of a name.
 */
async function matchingPaths(pattern: string, files: ConfigFiles): Promise<readonly string[]> {
  const found: string[] = [];
  for (const plain of alternatives(pattern)) {
    let paths = [plain.startsWith('/') ? '/' : ''];
    for (const name of plain.split('/').filter((it) => it !== '')) {
      const next = await Promise.all(paths.map((folder) => matchingNames(folder, name, files)));
      paths = next.flat();
    }
    found.push(...paths);
  }
  return found;
}

async function matchingNames(
  folder: string,
  name: string,
  files: ConfigFiles,
): Promise<readonly string[]> {
  if (!isPattern(name)) return [path.posix.join(folder, name)];
  const expression = toExpression(name);
  const names = await files.list(folder === '' ? '.' : folder);
  return names
    .filter((it) => expression.test(it) && (!it.startsWith('.') || name.startsWith('.')))
    .sort((a, b) => (a < b ? -1 : 1))
    .map((it) => path.posix.join(folder, it));
}

/** Expands `{a,b}`. */
function alternatives(pattern: string): readonly string[] {
  const match = /^(.*?)\{([^{}]*)\}(.*)$/.exec(pattern);
  if (match === null) return [pattern];
  const [, before = '', choices = '', after = ''] = match;
  return choices.split(',').flatMap((choice) => alternatives(before + choice + after));
}

function toExpression(name: string): RegExp {
  const source = name.replace(/\[([!^]?)(.[^\]]*)\]|[*?]|[^\w\s]/g, (found, not, members) => {
    if (found === '*') return '.*';
    if (found === '?') return '.';
    if (members === undefined) return `\\${found}`;
    return `[${not === '' ? '' : '^'}${members.replace(/[\\\]]/g, '\\$&')}]`;
  });
  try {
    return new RegExp(`^${source}$`, 's');
  } catch {
    // A range such as `[z-a]` matches nothing.
    return /(?!)/;
  }
}
