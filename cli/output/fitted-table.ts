import stringWidth from 'fast-string-width';
import type { TextStyle } from './output.ts';

export type TableLayout = {
  /** The output that the table must fit. Without it, all columns are complete, as in a pipe. */
  readonly style?: TextStyle;
  /** Prefix of each line. */
  readonly indent?: string;
  /** Columns that are aligned to the right. */
  readonly right?: readonly number[];
  /** Columns that a narrow terminal omits, the least important first. */
  readonly optional?: readonly number[];
  /** Column that is shortened if that is not enough. Without one, long lines wrap. */
  readonly elastic?: number;
  /** Whether that column loses its middle, as suits paths, instead of its end. */
  readonly keepsEnd?: boolean;
};

const GAP = '  ';
/** A shorter cell says too little. */
const MIN_ELASTIC_WIDTH = 16;

/**
 * Returns the lines of a table that fits the terminal, also with wide characters. In a pipe, all
 * columns are complete. The cells must have no control characters other than colours.
 */
export function fittedTable(
  rows: readonly (readonly string[])[],
  { style, indent = '', right = [], optional = [], elastic, keepsEnd }: TableLayout = {},
): string[] {
  const widths = new Map<number, number>();
  for (const row of rows) {
    for (const [at, cell] of row.entries()) {
      widths.set(at, Math.max(widths.get(at) ?? 0, textWidth(cell)));
    }
  }
  if (style?.isTerminal === true) {
    for (const [at, width] of widths) if (width === 0) widths.delete(at);
    const excess = (): number =>
      [...widths.values()].reduce((sum, it) => sum + it + GAP.length, indent.length - GAP.length) -
      style.width;
    for (const at of optional) if (excess() > 0) widths.delete(at);
    const width = widths.get(elastic ?? -1) ?? 0;
    if (excess() > 0 && width > MIN_ELASTIC_WIDTH) {
      widths.set(elastic!, Math.max(width - excess(), MIN_ELASTIC_WIDTH));
    }
  }
  const columns = [...widths];
  return rows.map((row) => {
    const cells = columns.map(([at, width]) => {
      const cell = (keepsEnd ? withoutMiddle : shortened)(row[at] ?? '', width);
      const padding = ' '.repeat(width - textWidth(cell));
      return right.includes(at) ? padding + cell : cell + padding;
    });
    return (indent + cells.join(GAP)).trimEnd();
  });
}

/** Returns the columns that a terminal needs for a line. */
export function textWidth(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : stringWidth(text);
}

/** Breaks a text at spaces into lines of at most `width` columns. Longer words stay whole. */
export function wrapLines(text: string, width: number, indent = ''): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(word);
    else if (textWidth(`${last} ${word}`) > width) lines.push(indent + word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}

/** Returns a line of at most `width` columns: if it is too long, without colours and with `…`. */
export function shortened(text: string, width: number): string {
  if (textWidth(text) <= width) return text;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: a colour must not be cut in two
  const plain = text.replace(/\u001b\[\d+m/g, '');
  let kept = '';
  for (const character of plain) {
    if (textWidth(kept + character) >= width) break;
    kept += character;
  }
  return `${kept}…`;
}

/** Like `shortened`, for a text without colours, of which it keeps the start and the end. */
function withoutMiddle(text: string, width: number): string {
  if (textWidth(text) <= width) return text;
  const reversed = (it: string): string => [...it].reverse().join('');
  const end = reversed(shortened(reversed(text), Math.ceil(width / 2)).slice(0, -1));
  return shortened(text, width - textWidth(end)) + end;
}
