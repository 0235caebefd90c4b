const OPENING: ReadonlySet<string> = new Set(['if', 'case', 'for', 'while', 'until', '{']);
const CLOSING: ReadonlySet<string> = new Set(['fi', 'esac', 'done', '}']);
const JOINING: ReadonlySet<string> = new Set(['then', 'elif', 'else', 'do', '!']);

const BLANK = /(?:[^\S\n]|\\\n)+|#.*/y;
const OPERATOR = /&&|\|\||<<<?|[<>]&?|[\n;&|()]/y;
const WORD_END = /[\s;&|<>()]/;

const CLOSERS: Readonly<Record<string, string>> = { '(': ')', '{': '}' };

/** Stands in a value before each word that only a shell can evaluate. No variable contains it. */
export const UNKNOWN = '\0';

/** A variable that a script assigns. */
export type ShellVariable = {
  /** Its possible values; several if an assignment depends on a condition. */
  readonly values: readonly string[];
  /** The script with the last assignment. */
  readonly source: string;
};

/** A command that runs a further script. */
export type Inclusion = {
  /** The command as written; of `eval` only its name. */
  readonly command: string;
  /** Possible paths of the script, which can contain `UNKNOWN`; none for `eval`. */
  readonly paths: readonly string[];
  /** Whether the command runs in any case. */
  readonly isCertain: boolean;
};

/** Limits for scripts whose values double with each line. Values beyond them are unknown. */
const MAX_VALUES = 16;
const MAX_VALUE_LENGTH = 65_536;
const MAX_NESTING = 8;

const ASSIGNMENT = /^([a-z_]\w*)(\+?)=(.*)$/is;
const DECLARATIONS: ReadonlySet<string> = new Set(['export', 'readonly', 'declare', 'typeset']);
const NAME = /\$([a-z_]\w*)/iy;

/** The context in which a word is expanded. */
type Expansion = {
  /** The variable that receives the value; it is empty if it is not set. */
  readonly target: string | null;
  readonly isQuoted: boolean;
  readonly depth: number;
  readonly assign: (name: string, values: readonly string[]) => void;
};

/**
 * The variables of shell scripts such as zookeeper-env.sh, found without running them. Quotes,
 * `$NAME`, `${NAME}` and `${NAME:-default}` are evaluated.
 */
export class ShellVariables {
  readonly #assigned: Map<string, ShellVariable> = new Map();
  /** For each variable, those that its assignments have expanded. */
  readonly #inputs: Map<string, Set<string>> = new Map();
  readonly #inherited: (name: string) => string | undefined;

  /** @param inherited returns a variable that exists before the scripts run */
  constructor(inherited: (name: string) => string | undefined) {
    this.#inherited = inherited;
  }

  /** The variables that the scripts have assigned so far. */
  get assigned(): ReadonlyMap<string, ShellVariable> {
    return this.#assigned;
  }

  /** Returns these variables, and all from which their values are built, also indirectly. */
  withInputs(names: Iterable<string>): ReadonlySet<string> {
    const all = new Set(names);
    for (const name of all) for (const input of this.#inputs.get(name) ?? []) all.add(input);
    return all;
  }

  /** Applies the assignments of a script. Returns its commands that run further scripts. */
  read(script: string, source: string): readonly string[] {
    return [...this.walk(script, { source, isCertain: true })].map(({ command }) => command);
  }

  /**
   * Applies the assignments of a script, and pauses at each command that runs a further script, so
   * that the caller can walk that one first. `isCertain` says whether the script runs in any case.
   */
  *walk(
    script: string,
    origin: { readonly source: string; readonly isCertain: boolean },
  ): Generator<Inclusion> {
    const { source } = origin;
    for (const command of shellCommandsOf(script)) {
      const { words } = command;
      const isCertain = origin.isCertain && command.isCertain;
      const assign = (name: string, values: readonly string[]): void => {
        const earlier = isCertain ? [] : (this.#valuesOf(name) ?? ['']);
        this.#assigned.set(name, { values: bounded([...earlier, ...values]), source });
      };
      const [first = '', ...rest] = words;
      const context = { target: null, isQuoted: false, depth: 0, assign };
      if (first === 'eval') yield { command: first, paths: [], isCertain };
      if (first === '.' || first === 'source') {
        const paths = this.#expand(withHome(rest[0] ?? ''), context);
        yield { command: words.join(' '), paths, isCertain };
      }
      // The head of a loop, as in `for file in /etc/zookeeper/conf.d/*.sh`.
      if (!isCertain && rest[0] === 'in' && /^\w+$/.test(first)) {
        const values = rest.slice(1).flatMap((word) => this.#expand(word, context));
        this.#assigned.set(first, { values: bounded(values), source });
      }
      if (first === 'unset') for (const name of rest) assign(name, ['']);
      // For `: "${NAME:=default}"`.
      if (first === ':') for (const word of rest) this.#expand(word, context);
      // Assignments before a command are for that command only.
      if (!DECLARATIONS.has(first) && !words.every((word) => ASSIGNMENT.test(word))) continue;
      for (const word of words) {
        // A declaration can have the name within the quotes, as in `export "NAME=value"`.
        const assignment = word.replace(/^(["'])(\w+\+?=)/, '$2$1');
        const [, target, plus, value = ''] = ASSIGNMENT.exec(assignment) ?? [];
        if (target === undefined) continue;
        const text = plus === '+' ? `\${${target}}${value}` : withHome(value);
        assign(target, this.#expand(text, { ...context, target }));
      }
    }
  }

  #valuesOf(name: string): readonly string[] | undefined {
    const inherited = this.#inherited(name);
    return this.#assigned.get(name)?.values ?? (inherited === undefined ? undefined : [inherited]);
  }

  #expand(word: string, context: Expansion): readonly string[] {
    if (context.depth > MAX_NESTING) return [unknown(word)];
    let values: readonly string[] = [''];
    for (let at = 0; at < word.length;) {
      NAME.lastIndex = at;
      const isLiteral = context.isQuoted && word[at] === "'";
      const end = isLiteral ? at + 1 : NAME.test(word) ? NAME.lastIndex : endOfPart(word, at);
      const part = word.slice(at, end ?? undefined);
      const endings = end === null ? [unknown(part)] : this.#expandPart(part, context);
      const all = values.flatMap((value) => endings.map((ending) => value + ending));
      values = all.length === 1 && all[0]!.length <= MAX_VALUE_LENGTH ? all : bounded(all);
      at = end ?? word.length;
    }
    return values;
  }

  #expandPart(part: string, context: Expansion): readonly string[] {
    const inner = { ...context, depth: context.depth + 1 };
    // A single `$` begins a parameter such as `$1`.
    if (part.length === 1) return [part === '$' ? unknown(part) : part];
    if (part === '\\\n') return [''];
    if (part[0] === '\\') return [context.isQuoted && !/^.[$`"\\]/.test(part) ? part : part[1]!];
    if (part[0] === "'") return [part.slice(1, -1)];
    if (part[0] === '"') return this.#expand(part.slice(1, -1), { ...inner, isQuoted: true });
    const [, name, colon, operator, byDefault = ''] =
      /^\$\{([a-z_]\w*)(?:(:?)([-=])(.*))?\}$/is.exec(part) ?? /^\$(\w+)$/.exec(part) ?? [];
    if (name === undefined) return [unknown(part)];
    const { target } = context;
    if (target !== null)
      this.#inputs.set(target, (this.#inputs.get(target) ?? new Set()).add(name));
    const values = this.#valuesOf(name);
    // zkServer.sh or a service can define a variable that does not exist here.
    if (operator === undefined) return values ?? [name === context.target ? '' : unknown(part)];
    const result = (values ?? [undefined]).flatMap((value) =>
      value === undefined || (value === '' && colon === ':')
        ? this.#expand(byDefault, inner)
        : [value],
    );
    if (operator === '=') context.assign(name, result);
    return result;
  }
}

/** Returns the value of a variable; null if only a shell can evaluate it. */
export function certainValueOf({ values }: ShellVariable): string | null {
  const [value, ...others] = values;
  return value === undefined || others.length > 0 || value.includes(UNKNOWN) ? null : value;
}

function withHome(word: string): string {
  return word.replace(/^~(?=\/|$)/, '$HOME');
}

function unknown(text: string): string {
  return UNKNOWN + text.replace(/\s+/g, ` ${UNKNOWN}`);
}

function bounded(values: readonly string[]): readonly string[] {
  const all = [...new Set(values.map((it) => (it.length > MAX_VALUE_LENGTH ? UNKNOWN : it)))];
  return all.length > MAX_VALUES ? [UNKNOWN, ...all.slice(1 - MAX_VALUES)] : all;
}

/** A simple command of a shell script. */
type ShellCommand = {
  /** Words as written, with their quotes, without keywords such as `then`. */
  readonly words: readonly string[];
  /** Whether it runs in any case: not in a condition, a loop, a function or a subshell. */
  readonly isCertain: boolean;
};

/** Splits a shell script into simple commands, in linear time. Any text is accepted. */
function shellCommandsOf(script: string): readonly ShellCommand[] {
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
  for (let at = 0; at < text.length;) {
    const start = at;
    const blank = matchAt(BLANK, at);
    const operator = blank ?? matchAt(OPERATOR, at);
    if (operator !== undefined) at += operator.length;
    else while (at < text.length && !WORD_END.test(text[at]!)) at = endOfPart(text, at) ?? Infinity;
    if (blank === undefined) yield { text: text.slice(start, at), isWord: operator === undefined };
  }
  yield { text: '\n', isWord: false };
}

/**
 * Returns the index after the part of a word that begins at `start`: a quotation, an escape,
 * `$(…)`, `${…}`, or one character. Null if the part is not closed.
 */
function endOfPart(text: string, start: number): number | null {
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
