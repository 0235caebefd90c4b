/** Moments in the browser's zone, and as an address has them. */
import { parseTime, type ReadMoment, readMoment } from '../../lib/text/moment.ts';

/**
 * Returns the moment of the API for a typed one; null if it is refused. A time of day is the last
 * one that is not in the future.
 */
export function toMoment(typed: string, nowMs: number): string | null {
  const moment = read(typed, nowMs);
  if (moment.kind !== 'time') return moment.kind === 'zxid' ? moment.zxid : null;
  if (moment.isTimeOfDay && moment.ms > nowMs)
    return toMoment(`yesterday ${typed.replace('[', '')}`, nowMs);
  return new Date(moment.ms).toISOString().replace('.000Z', 'Z');
}

/** Returns why a typed moment is refused, and what to write; empty if it is accepted. */
export function momentProblem(typed: string): string {
  const moment = read(typed, Date.now());
  return moment.kind === 'refused' ? `Cannot parse this: ${moment.why}; ${moment.remedy}` : '';
}

/** Returns a moment in local time, in a form that {@link toMoment} reads. */
export function toTyped(moment: string, nowMs: number): string {
  const ms = parseTime(moment);
  if (ms === null) return moment;
  const text = formatLocal(ms).replace(/:00$/, '');
  return ms <= nowMs && text.startsWith(formatLocal(nowMs).slice(0, 10)) ? text.slice(11) : text;
}

/** As in `2026-03-01 13:00:00`. */
export function formatLocal(ms: number): string {
  const shifted = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return shifted.toISOString().slice(0, 19).replace('T', ' ');
}

function read(typed: string, nowMs: number): ReadMoment {
  return readMoment(typed, { nowMs, formatLocal });
}
