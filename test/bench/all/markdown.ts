import { median } from '../../../cli/bench/figures.ts';
import { RefusalError } from './results.ts';

/** Formats a number with three significant digits: `0.134`, `12.0`, `105,000`. */
function numberText(value: number): string {
  if (value === 0) return '0';
  return value.toLocaleString('en-US', {
    minimumSignificantDigits: 3,
    maximumSignificantDigits: 3,
  });
}

/** Formats the median with the lowest and the highest value: `1.20 s (1.10–1.50)`. */
export function spread(values: readonly number[], unit = ''): string {
  const middle = `${numberText(median(values))} ${unit}`.trimEnd();
  if (values.length === 1) return `${middle} (one run)`;
  return `${middle} (${numberText(Math.min(...values))}–${numberText(Math.max(...values))})`;
}

/** Formats a table. The first row is its head. */
export function markdownTable([head = [], ...rows]: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows]
    .map((cells) => `|${cells.map((cell) => (cell === '' ? ' ' : ` ${cell} `)).join('|')}|`)
    .join('\n');
}

/**
 * Replaces what stands between `<!-- NAME -->` and `<!-- /NAME -->`.
 *
 * @throws RefusalError unless the page has each of the two exactly once, in this order
 */
export function replaceBlock(page: string, name: string, text: string): string {
  const [open, close] = [`<!-- ${name} -->`, `<!-- /${name} -->`];
  const [from, to] = [page.indexOf(open), page.indexOf(close)];
  if (from < 0 || to < from || from !== page.lastIndexOf(open) || to !== page.lastIndexOf(close)) {
    throw new RefusalError(`there is no place for a table: write ${open} and ${close} once each`);
  }
  return `${page.slice(0, from)}${open}\n\n${text}\n\n${page.slice(to)}`;
}
