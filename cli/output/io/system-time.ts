import { parseTime } from '../../../lib/text/moment.ts';
import { isoUtcTime } from '../../../lib/utc-time.ts';
import type { WallClock } from '../output.ts';

/** Wall clock and time zone of this machine. */
export const SYSTEM_TIME: WallClock = {
  nowMs: () => Date.now(),
  format: isoUtcTime,
  formatLocal,
  parse: (text) => parseTime(text, { formatLocal }),
};

function formatLocal(ms: number): string {
  const shifted = isoUtcTime(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return /^\d{4}-/.test(shifted) ? shifted.slice(0, 19).replace('T', ' ') : String(ms);
}
