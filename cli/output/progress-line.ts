import { toBytesText, toCountText } from '../../lib/text/quantities.ts';

export type ProgressState = {
  readonly what: string;
  /** What the numbers count, if not bytes. */
  readonly unit?: string | undefined;
  readonly doneBytes: number;
  readonly totalBytes: number | null;
  readonly elapsedMs: number;
  /** Width of the terminal. */
  readonly columns: number;
};

const BAR_CELLS = 24;

/**
 * Returns one line that fits the terminal: the operation, a bar, the bytes, the speed and the
 * remaining time.
 */
export function progressLine(state: ProgressState): string {
  const { what, doneBytes, totalBytes, elapsedMs, columns } = state;
  const amount = (count: number): string =>
    state.unit === undefined
      ? toBytesText(count)
      : `${toCountText(Math.round(count))} ${state.unit}`;
  const perSecond = elapsedMs > 0 ? (doneBytes * 1000) / elapsedMs : 0;
  const speed = `${amount(perSecond)}/s`;
  const parts: string[] = [];
  if (totalBytes === null || totalBytes === 0) {
    parts.push(what, amount(doneBytes), speed);
  } else {
    const share = Math.min(doneBytes / totalBytes, 1);
    const full = Math.round(share * BAR_CELLS);
    const bar = `[${'#'.repeat(full)}${'.'.repeat(BAR_CELLS - full)}]`;
    const percent = `${Math.floor(share * 100)}`.padStart(3);
    parts.push(
      what,
      `${bar} ${percent} %`,
      `${amount(doneBytes)} of ${amount(totalBytes)}`,
      speed,
      secondsLeft(totalBytes - doneBytes, perSecond),
    );
  }
  const width = Math.max(columns - 1, 1);
  const line = parts.filter((part) => part !== '').join('  ');
  if (line.length <= width) return line;
  // On a narrow terminal only the bar and the beginning of the name remain.
  const rest = parts.slice(1, 2).join('  ');
  const name = what.slice(0, Math.max(width - rest.length - 2, 0));
  return `${name}  ${rest}`.slice(0, width);
}

function secondsLeft(bytes: number, perSecond: number): string {
  if (perSecond <= 0) return '';
  const seconds = Math.ceil(Math.max(bytes, 0) / perSecond);
  if (seconds < 120) return `${seconds} s left`;
  return `${Math.ceil(seconds / 60)} min left`;
}
