import type { Diagnostics } from './diagnostics.ts';
import type { SourceLine } from './source-lines.ts';

/** Limits of what a small file can grow to: lines, their length, parameters within parameters. */
const MAX_LINES = 100_000;
const MAX_LENGTH = 10_000;
const MAX_DEPTH = 50;

/**
 * Replaces parameters (`$NAME=value`, then `$NAME` or `${NAME}`), and repeats lines that begin with
 * `~SEQ` or `~LST`.
 */
export function replaceParameters(
  lines: readonly SourceLine[],
  options: {
    readonly configId: string;
    /** Returns an environment variable, for `${_ENV NAME}`. */
    readonly environmentVariable: (name: string) => string | undefined;
    readonly diagnostics: Diagnostics;
  },
): readonly SourceLine[] {
  const { diagnostics, environmentVariable, configId } = options;
  const parameters = new Map([
    ['_HASH', '#'],
    ['_BANG', '!'],
    ['_INSTANCE', configId],
  ]);
  const result: SourceLine[] = [];
  /** Name of the parameter whose value goes on in the next line. */
  let open: string | null = null;
  let isFull = false;

  const parameterValue = (name: string, argument: string): string | undefined => {
    if (name === '_ENV') return environmentVariable(argument);
    // A random number would differ at every reload.
    if (name === '_RANDOM') return argument.split(/\s+/)[0] || '0';
    return parameters.get(name);
  };

  const add = ({ text, place }: SourceLine, depth: number): void => {
    if (isFull || result.length >= MAX_LINES || text.length > MAX_LENGTH || depth > MAX_DEPTH) {
      if (!isFull) {
        diagnostics.error(place, {
          what: 'parameters or repetitions produce lines without end',
          instead: 'the rest of the configuration is not read',
          remedy: 'check for a parameter that contains itself',
        });
      }
      isFull = true;
      return;
    }
    const definition = /^\$([A-Za-z_]\w*)=\s*(.*)$/.exec(text);
    if (definition !== null) {
      const [, name = '', value = ''] = definition;
      const goesOn = value.endsWith('\\');
      parameters.set(name, goesOn ? value.slice(0, -1).trimEnd() : value);
      open = goesOn ? name : null;
      return;
    }
    const repetition = parseRepetition(text);
    if (repetition !== null) {
      for (const values of repetition.rounds) {
        if (isFull) return;
        for (const [name, value] of values) parameters.set(name, value);
        add({ text: repetition.text, place }, depth + 1);
      }
      return;
    }
    const replaced = text.replace(
      /\$(?:\{([A-Za-z_]\w*)(?:\s+([^}]*))?\}|([A-Za-z_]\w*)(?=[\s,)]|$))/g,
      (found, braced?: string, argument = '', plain?: string) =>
        parameterValue(braced ?? plain ?? '', argument) ?? found,
    );
    if (replaced === text) result.push({ text, place });
    else for (const line of replaced.split('\n')) add({ text: line.trim(), place }, depth + 1);
  };

  for (const line of lines) {
    if (open === null) {
      if (line.text !== '') {
        parameters.set('_PWD', line.place.file.replace(/\/?[^/]*$/, '') || '.');
        add(line, 0);
      }
      continue;
    }
    const goesOn = line.text.endsWith('\\');
    const text = goesOn ? line.text.slice(0, -1).trimEnd() : line.text;
    const before: string = parameters.get(open) ?? '';
    parameters.set(open, before === '' ? text : `${before}\n${text}`);
    if (!goesOn) open = null;
  }
  return result;
}

/** A line that is repeated, each time with other values of its parameters. */
type Repetition = {
  readonly rounds: Iterable<readonly (readonly [name: string, value: string])[]>;
  readonly text: string;
};

/**
 * Parses `~SEQ(var, start, step, end) text`, `~SEQx(…) text` in hexadecimal,
 * `~LST(var, a, b) text` and `~LST({v,w}, {1,2}, {3,4}) text`. Null for other lines.
 */
function parseRepetition(line: string): Repetition | null {
  const match = /^~(SEQx?|LST)\s*\(([^)]*)\)\s*(.*)$/.exec(line);
  if (match === null) return null;
  const [, kind = '', inside = '', text = ''] = match;
  const sets = (inside.match(/\{[^}]*\}|[^,{}]+/g) ?? [])
    .map((set) =>
      set
        .replace(/[{}]/g, '')
        .split(',')
        .map((item) => item.trim()),
    )
    .filter((set) => set.some((item) => item !== ''));
  const [names = [], ...values] = sets;
  if (kind === 'LST') {
    return { text, rounds: values.map((set) => names.map((name, at) => [name, set[at] ?? ''])) };
  }
  const numbers = values.map(([value = '']) => Number(value));
  if (numbers.length === 0 || !numbers.every(Number.isInteger)) return null;
  return { text, rounds: sequence(names[0]!, numbers, kind === 'SEQx' ? 16 : 10) };
}

/** Counts from 1 to the only number, from the first to the second, or with a step between them. */
function* sequence(
  name: string,
  numbers: readonly number[],
  radix: number,
): Iterable<readonly (readonly [string, string])[]> {
  const [one = 0, two, three] = numbers;
  const [first, last] = two === undefined ? [Math.sign(one) || 1, one] : [one, three ?? two];
  const step = three === undefined ? Math.sign(last - first) || 1 : two!;
  if (step === 0 || Math.sign(last - first) === -Math.sign(step)) return;
  for (let at = first; step > 0 ? at <= last : at >= last; at += step) {
    yield [[name, at.toString(radix)]];
  }
}
