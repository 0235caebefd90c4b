import { isUtf8 } from 'node:buffer';
import { type StructuredPatchHunk, structuredPatch } from 'diff';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { equalData } from '../../../lib/text/equal-data.ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { shortened, textWidth } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { sizeText } from '../../output/value-text.ts';
import { paint, visibleText } from '../../output/visible-text.ts';

export type DifferenceOptions = {
  /** Unchanged lines around a change; default 3. */
  readonly context?: number;
  /** Further lines are only counted. Default: no limit. */
  readonly maxLines?: number;
  /** Longer lines are shortened to these columns, around their first change. Default: no limit. */
  readonly width?: number;
};

/** The comparison can take quadratic time. After this time, all lines count as replaced. */
const TIMEOUT_MS = 1000;
/** Covers the characters without a width. Measuring a line of a megabyte would take long. */
const CHARACTERS_PER_COLUMN = 20;

/**
 * Returns the difference of two values as the lines of a unified diff, safe for a terminal. Has no
 * lines if the values are equal, and one line if one is binary.
 */
export function valueDifference(
  before: Uint8Array | null,
  after: Uint8Array | null,
  style: TextStyle,
  { context = 3, maxLines = Number.POSITIVE_INFINITY, width }: DifferenceOptions = {},
): string[] {
  if (equalData(before, after)) return [];
  const [old, now] = [textOf(before), textOf(after)];
  if (old === null || now === null || old === now) {
    const sizes = [before, after].map((data) => sizeText(data?.length ?? null)).join(' -> ');
    return [`${old === now && old !== null ? '' : 'binary '}data: ${sizes}`];
  }
  // Most values have no final line feed, which is then not worth a remark.
  const hasEnd = old.endsWith('\n') || now.endsWith('\n');
  const [a, b] = [old, now].map((text) => (hasEnd || text === '' ? text : `${text}\n`));
  const patch = structuredPatch('', '', a!, b!, '', '', { context, timeout: TIMEOUT_MS });
  const hunks = patch?.hunks ?? [replacement(a!, b!)];
  const needsPlaces = Math.max(linesOf(a!).length, linesOf(b!).length) > 1;
  const lines = hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => {
    const place = `@@ -${range(oldStart, oldLines)} +${range(newStart, newLines)} @@`;
    const visible = lines.map(visibleText);
    const shown = width === undefined ? visible : excerpts(visible, width);
    return [...(needsPlaces ? [paint(place, 'cyan', style)] : []), ...painted(shown, style)];
  });
  if (lines.length <= maxLines + 1) return lines;
  return [...lines.slice(0, maxLines), `… ${toPlural(lines.length - maxLines, 'more line')}`];
}

/** Returns null for binary data. */
function textOf(data: Uint8Array | null): string | null {
  if (data === null) return '';
  return isUtf8(data) && !data.includes(0) ? asBuffer(data).toString() : null;
}

function linesOf(text: string): string[] {
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}

function range(start: number, count: number): string {
  return `${count === 0 ? start - 1 : start},${count}`;
}

function replacement(old: string, now: string): StructuredPatchHunk {
  const removed = linesOf(old).map((line) => `-${line}`);
  const added = linesOf(now).map((line) => `+${line}`);
  const lines = [...removed, ...added];
  return { oldStart: 1, oldLines: removed.length, newStart: 1, newLines: added.length, lines };
}

/** Shortens the lines of a hunk, so that a line and its replacement still differ. */
function excerpts(hunk: readonly string[], width: number): string[] {
  const lines = hunk.map((line) => line.replaceAll('\t', '  '));
  const signs = lines.map((line) => line[0]).join('');
  const beginning = (line: string): string => line.slice(0, CHARACTERS_PER_COLUMN * width);
  for (const { index, 1: removed, 2: added } of signs.matchAll(/(-+)(\+*)/g)) {
    for (let i = 0; i < Math.min(removed!.length, added!.length); i++) {
      const pair = [index + i, index + removed!.length + i];
      const [old, now] = pair.map((at) => lines[at]!) as [string, string];
      if ([old, now].every((line) => textWidth(beginning(line)) <= width)) continue;
      let change = 1;
      while (change < old.length && old[change] === now[change]) change++;
      // A character can take two columns, and the change needs the rest of the line.
      let start = change - Math.floor(width / 3);
      if (/[\udc00-\udfff]/.test(old[start] ?? '')) start--;
      if (start <= 2) continue;
      for (const at of pair) lines[at] = `${signs[at]}…${lines[at]!.slice(start)}`;
    }
  }
  return lines.map((line) => shortened(beginning(line), width));
}

/** Colours the lines of a hunk. Where one line replaces one, the changed part is bold. */
function painted(lines: readonly string[], style: TextStyle): string[] {
  const signs = lines.map((line) => line[0]).join('');
  const partners = new Map<number, number>();
  for (const { index } of signs.matchAll(/(?<!-)-\+(?!\+)/g)) {
    partners.set(index, index + 1).set(index + 1, index);
  }
  return lines.map((line, at) => {
    if (!style.hasColor || (line[0] !== '-' && line[0] !== '+')) return line;
    const colour = line[0] === '-' ? 'red' : 'green';
    const other = lines[partners.get(at) ?? -1];
    if (other === undefined) return paint(line, colour, style);
    const [own, others] = [[...line], [...other]];
    const shorter = Math.min(own.length, others.length);
    let start = 1;
    while (start < shorter && own[start] === others[start]) start++;
    let same = 0;
    while (start + same < shorter && own.at(-1 - same) === others.at(-1 - same)) same++;
    const end = own.length - same;
    return [own.slice(0, start), own.slice(start, end), own.slice(end)]
      .map((part, i) => (i === 1 ? paint(part.join(''), 'bold', style) : part.join('')))
      .map((part) => paint(part, colour, style))
      .join('');
  });
}
