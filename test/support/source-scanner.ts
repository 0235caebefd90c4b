/**
 * TypeScript source prepared for rules about imports and names. Comments are removed and literals
 * are replaced, so that their words are not mistaken for code.
 */
export type ScannedSource = {
  /**
   * The code. Each string, template text and regular expression is replaced by `§n§`. Line numbers
   * do not change.
   */
  readonly code: string;
  /** The replaced literals, by number. Strings are without quotes. */
  readonly literals: readonly string[];
};

/** A module that a file imports or re-exports from. */
export type ScannedImport = {
  readonly specifier: string;
  readonly line: number;
  readonly isReExport: boolean;
};

/** Code after which a `/` starts a regular expression, because an expression can start there. */
const BEFORE_REGEXP =
  /(?:^|[([{,;:=!&|?+\-*%~^<>]|\b(?:return|typeof|case|in|of|do|else|void))\s*$/;

/** Code that neither begins nor ends a comment or a literal. */
const PLAIN_CODE = /[^/'"`{}]*/y;

export function scanSource(text: string): ScannedSource {
  const literals: string[] = [];
  let code = '';
  let at = 0;
  /** Depth of braces within each open `${`. */
  const templateDepths: number[] = [];

  const literal = (content: string): void => {
    code += `§${literals.length}§${content.replace(/[^\n]/g, '')}`;
    literals.push(content);
  };
  /** Reads template text from `at` to the closing backtick or the next `${`. */
  const template = (): void => {
    const start = at;
    while (at < text.length && text[at] !== '`' && !text.startsWith('${', at)) {
      at += text[at] === '\\' ? 2 : 1;
    }
    literal(text.slice(start, at));
    if (text.startsWith('${', at)) {
      templateDepths.push(0);
      code += '(';
      at += 2;
    } else at += 1;
  };

  while (at < text.length) {
    const char = text[at] ?? '';
    if (text.startsWith('//', at)) {
      at = indexOrEnd(text, '\n', at);
    } else if (text.startsWith('/*', at)) {
      const end = indexOrEnd(text, '*/', at + 2) + 2;
      code += ` ${text.slice(at, end).replace(/[^\n]/g, '')}`;
      at = end;
    } else if (char === "'" || char === '"') {
      const end = endOfString(text, at);
      literal(text.slice(at + 1, end));
      at = end + 1;
    } else if (char === '`') {
      at += 1;
      template();
    } else if (char === '/' && BEFORE_REGEXP.test(code.slice(-40))) {
      const end = endOfRegexp(text, at);
      literal(text.slice(at, end));
      at = end;
    } else if (char === '}' && templateDepths.at(-1) === 0) {
      templateDepths.pop();
      code += ')';
      at += 1;
      template();
    } else {
      const depth = templateDepths.pop();
      if (depth !== undefined) {
        templateDepths.push(depth + (char === '{' ? 1 : char === '}' ? -1 : 0));
      }
      PLAIN_CODE.lastIndex = at + 1;
      PLAIN_CODE.test(text);
      code += text.slice(at, PLAIN_CODE.lastIndex);
      at = PLAIN_CODE.lastIndex;
    }
  }
  return { code, literals };
}

/** Returns all static imports, re-exports, and dynamic imports of a literal. */
export function findImports(source: ScannedSource): readonly ScannedImport[] {
  const found: ScannedImport[] = [];
  const statement = /\b(import|export)\b(?:\s*\(\s*|\s+|[\s\w{},*$]*?\bfrom\s*)§(\d+)§/g;
  for (const match of source.code.matchAll(statement)) {
    found.push({
      specifier: source.literals[Number(match[2])] ?? '',
      line: lineOf(source.code, match.index),
      isReExport: match[1] === 'export',
    });
  }
  return found;
}

/** Returns the line number, starting at 1, of a position in scanned code. */
export function lineOf(code: string, index: number): number {
  return code.slice(0, index).split('\n').length;
}

function indexOrEnd(text: string, what: string, from: number): number {
  const index = text.indexOf(what, from);
  return index < 0 ? text.length : index;
}

/** Returns the position of the closing quote of the string that starts at `start`. */
function endOfString(text: string, start: number): number {
  let at = start + 1;
  while (at < text.length && text[at] !== text[start]) at += text[at] === '\\' ? 2 : 1;
  return at;
}

/**
 * Returns the position after the regular expression that starts at `start`, including its flags.
 * Within a character class, `/` does not end it.
 */
function endOfRegexp(text: string, start: number): number {
  let at = start + 1;
  let isInClass = false;
  while (at < text.length && (isInClass || text[at] !== '/') && text[at] !== '\n') {
    if (text[at] === '[') isInClass = true;
    else if (text[at] === ']') isInClass = false;
    at += text[at] === '\\' ? 2 : 1;
  }
  at += 1;
  while (/[a-z]/.test(text[at] ?? '')) at += 1;
  return at;
}
