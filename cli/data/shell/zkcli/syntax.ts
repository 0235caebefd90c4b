/** The words, options and numbers of a line, as zkCli 3.10 reads them. */
import { OptionError, ZkCliCrash } from './zkcli-error.ts';

/** The options of a command by name, and whether each takes a value. */
export type OptionSet = {
  readonly flags?: readonly string[];
  readonly values?: readonly string[];
  /** Whether at most one of the options can be given; default false. */
  readonly isExclusive?: boolean;
};

export type ParsedLine = {
  readonly operands: readonly string[];
  /** By name without the dash; a flag has an empty value. */
  readonly options: ReadonlyMap<string, string>;
};

/** An option that the command does not have. */
export class UnknownOptionError extends OptionError {
  constructor(word: string) {
    super('UnrecognizedOption', `Unrecognized option: ${word}`);
  }
}

/**
 * Splits a line at blanks. Quotes count only at the start of a word, nothing is escaped, and a
 * quote without its partner is dropped.
 */
export function splitScriptLine(line: string): readonly string[] {
  const words = line.matchAll(/[ \t-\r]*(?:([^"'][^ \t-\r]*)|"([^"]*)"|'([^']*)')[ \t-\r]*/g);
  return Array.from(words, ([, plain, double, single]) => plain ?? double ?? single ?? '');
}

/**
 * Separates options from operands, as Apache Commons CLI does: options stand anywhere before `--`,
 * letters can be joined (`-es`, `-v3`), and the first of repeated values counts.
 *
 * @param words the words after the name of the command
 * @throws ZkCliError
 */
export function parseOptions(words: readonly string[], set: OptionSet): ParsedLine {
  const { flags = [], values = [] } = set;
  const isKnown = (name: string): boolean => flags.includes(name) || values.includes(name);
  const operands: string[] = [];
  const options = new Map<string, string>();
  /** The option that waits for its value. */
  let open: string | null = null;
  const checkNoneIsOpen = (): void => {
    if (open === null) return;
    throw new OptionError('MissingArgument', `Missing argument for option: ${open}`);
  };
  const add = (name: string, value: string | null): void => {
    checkNoneIsOpen();
    const [other = name] = options.keys();
    if (set.isExclusive === true && other !== name) {
      const text = `The option '${name}' was specified but an option from this group has already been selected: '${other}'`;
      throw new OptionError('AlreadySelected', text);
    }
    if (value === null) open = name;
    else if (!options.has(name)) options.set(name, value);
  };
  for (const [at, word] of words.entries()) {
    if (word === '--') {
      operands.push(...words.slice(at + 1));
      break;
    }
    const body = word.startsWith('-') ? word.slice(1) : '';
    const [name = '', ...assigned] = body.split('=');
    if (open !== null && !isKnown(name) && !isKnown(name.charAt(0))) {
      const waiting: string = open;
      open = null;
      add(waiting, word.replace(/^"([^"]*)"$/, '$1'));
    } else if (body === '') operands.push(word);
    else if (assigned.length > 0) {
      if (name.length !== 1 || !values.includes(name)) throw new UnknownOptionError(word);
      add(name, assigned.join('='));
    } else if (isKnown(name)) add(name, values.includes(name) ? null : '');
    else {
      for (const [index, letter] of name.split('').entries()) {
        if (!isKnown(letter)) throw new UnknownOptionError(word);
        add(letter, values.includes(letter) ? name.slice(index + 1) || null : '');
        if (values.includes(letter)) break;
      }
    }
  }
  checkNoneIsOpen();
  return { operands, options };
}

/** Parses a decimal number of Java with so many bits; null if it is invalid or too large. */
export function parseInteger(text: string, bits: 32 | 64): bigint | null {
  if (!/^[+-]?\d+$/.test(text)) return null;
  const value = BigInt(text);
  return BigInt.asIntN(bits, value) === value ? value : null;
}

/** Parses an `int`. @throws ZkCliCrash */
export function intOrCrash(text: string): number {
  const value = parseInteger(text, 32);
  if (value !== null) return Number(value);
  throw new ZkCliCrash(`java.lang.NumberFormatException: For input string: "${text}"`);
}

/** Returns the message with which Apache's client refuses a path; null if the path is valid. */
export function pathProblem(path: string): string | null {
  if (path === '') return 'Path length must be > 0';
  if (!path.startsWith('/')) return 'Path must start with / character';
  if (path === '/') return null;
  if (path.endsWith('/')) return 'Path must not end with / character';
  const found = /(\0)|((?<=\/)\/)|((?<=\/\.?)\.(?=\/|$))|[^ -~\u00a0-\ud7ff\uf900-\uffef]/.exec(
    path,
  );
  if (found === null) return null;
  const [, zero, slash, dot] = found;
  let reason = 'invalid character';
  if (zero !== undefined) reason = 'null character not allowed';
  if (slash !== undefined) reason = 'empty node name specified';
  if (dot !== undefined) reason = 'relative paths not allowed';
  return `Invalid path string "${path}" caused by ${reason} @${found.index}`;
}
