import type { Diagnostics } from './diagnostics.ts';
import { parseRepetition } from './repetition.ts';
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
