import { parseTime } from '../../../lib/text/moment.ts';
import type { WallClock } from '../output.ts';

/** Wall clock and time zone of this machine. */
export const SYSTEM_TIME: WallClock = {
  nowMs: () => Date.now(),
  format: formatTime,
  formatLocal,
  parse: (text) => parseTime(text, { formatLocal }),
};

function formatTime(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? String(ms) : date.toISOString();
}

function formatLocal(ms: number): string {
  const shifted = formatTime(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return /^\d{4}-/.test(shifted) ? shifted.slice(0, 19).replace('T', ' ') : String(ms);
}
