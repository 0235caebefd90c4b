/** A line that is repeated, each time with other values of its parameters. */
export type Repetition = {
  readonly rounds: Iterable<readonly (readonly [name: string, value: string])[]>;
  readonly text: string;
};

/**
 * Parses `~SEQ(var, start, step, end) text`, `~SEQx(…) text` in hexadecimal,
 * `~LST(var, a, b) text` and `~LST({v,w}, {1,2}, {3,4}) text`. Null for other lines.
 */
export function parseRepetition(line: string): Repetition | null {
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
