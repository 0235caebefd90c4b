/** Reads the moments that people type or paste, for the commands, the API and the console. */

/** Describes what {@link readMoment} reads. */
export const MOMENT_FORM = 'as in 1h (ago), 14:05, 2026-03-01T12:00:00Z or the zxid 0x10000a3b';

/** What the reader knows about the writer. A form that needs an absent part is refused. */
export type MomentContext = {
  readonly nowMs?: number;
  /** Formats a time in the local zone, as `2026-03-01 13:00:00`. */
  readonly formatLocal?: (ms: number) => string;
};

export type ReadMoment =
  /** In lower case, with `0x`. */
  | { readonly kind: 'zxid'; readonly zxid: string }
  /** Milliseconds since 1970. `isTimeOfDay`: no day was named, so it is today's. */
  | { readonly kind: 'time'; readonly ms: number; readonly isTimeOfDay?: boolean }
  | { readonly kind: 'refused'; readonly why: string; readonly remedy: string };

const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000];
/** Start of the year 10000, from which ISO 8601 has no plain form. */
const MAX_MS = 253_402_300_800_000;
const MAX_LENGTH = 100;
/** By the first letter of a unit other than `ms`. */
const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  m: MINUTE_MS,
  h: HOUR_MS,
  d: DAY_MS,
  w: 7 * DAY_MS,
};
const DURATION_PART =
  /(\d+(?:\.\d+)?) ?(ms|(?:sec(?:ond)?|min(?:ute)?|hour|day|week)s?|[smhdw]) ?/g;
const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
/** As `java.util.Date` and date(1) write it: `Tue Dec 29 03:13:48 UTC 2026`. */
const JAVA_DATE = /^(?:mon|tue|wed|thu|fri|sat|sun) ([a-z]{3}) (\d\d?) (\d.+) (\d{4})$/i;
const DAY = /^(?:(\d{4})([-./])(\d\d)\2(\d\d)|today|yesterday)/;
const CLOCK = /^,?[ t]?(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])m\b)?/i;
const OFFSET = /^ ?(?:UTC|GMT)?([+-])([01]?\d)(?::?([0-5]\d))?$/;
/** Hours east of Greenwich. CST, IST, BST and others have several meanings. */
const ZONES: Readonly<Record<string, number>> = {
  ...{ Z: 0, UT: 0, UTC: 0, GMT: 0, WET: 0, WEST: 1, CET: 1, CEST: 2, EET: 2, EEST: 3 },
  ...{ MSK: 3, TRT: 3, SAST: 2, PKT: 5, ICT: 7, WIB: 7, SGT: 8, HKT: 8, JST: 9, KST: 9 },
  ...{ AEST: 10, AEDT: 11, NZST: 12, NZDT: 13, BRT: -3, ART: -3, HST: -10 },
  ...{ EST: -5, EDT: -4, CDT: -5, MST: -7, MDT: -6, PST: -8, PDT: -7 },
};
const INVALID = refused('expected a zxid or a time', `write it ${MOMENT_FORM}`);

/**
 * Reads a zxid with `0x`; `now`; an age (`90s`, `1h30m`, `2 days ago`); seconds or milliseconds
 * since 1970; or a day, a time of day, or both, with or without a zone: `yesterday 14:05`, ISO
 * 8601, `[2026-03-01 05:33:39,123]`, `2026.03.01 05:33:39.123456`, `Tue Dec 29 03:13:48 UTC 2026`.
 */
export function readMoment(typed: string, context: MomentContext = {}): ReadMoment {
  if (typed.length > MAX_LENGTH) return INVALID;
  const text = typed
    .trim()
    .replace(/^\[|\]$/g, '')
    .replace(/\s+/g, ' ')
    .trim();
  if (/^0x[\da-f]{1,16}$/i.test(text)) return { kind: 'zxid', zxid: text.toLowerCase() };
  // Fewer digits could be a date, or a zxid. So could 4294967296 and more.
  const [, seconds, fraction] = /^([1-3]\d{9})(?:\.(\d{1,9}))?$/.exec(text) ?? [];
  if (seconds !== undefined) return timeAt(Number(seconds) * 1000 + fractionMs(fraction));
  if (/^\d{12,15}$/.test(text)) return timeAt(Math.min(Number(text), MAX_MS - 1));
  const ageMs = text === 'now' ? 0 : parseDuration(text.replace(/^-|ago$/, ''));
  if (ageMs !== null) return timeAt((context.nowMs ?? Number.NaN) - ageMs);
  const iso = text.replace(
    JAVA_DATE,
    (_, month: string, day: string, rest: string, year: string) => {
      const number = String(MONTHS.indexOf(month.toLowerCase()) + 1);
      return `${year}-${number.padStart(2, '0')}-${day.padStart(2, '0')} ${rest}`;
    },
  );
  return readCalendar(iso, context);
}

/** Returns the milliseconds since 1970 of a time; null for any other text. */
export function parseTime(text: string, context: MomentContext = {}): number | null {
  const moment = readMoment(text, context);
  return moment.kind === 'time' ? moment.ms : null;
}

/** Returns the milliseconds of a duration such as `500ms`, `10s` or `1h30m`; null if invalid. */
export function parseDuration(text: string): number | null {
  if (text === '' || text.replace(DURATION_PART, '') !== '') return null;
  const parts = [...text.matchAll(DURATION_PART)];
  const unitMs = (unit: string): number => (unit === 'ms' ? 1 : UNIT_MS[unit[0]!]!);
  const ms = parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitMs(unit!), 0);
  return Number.isSafeInteger(Math.round(ms)) ? Math.round(ms) : null;
}

function readCalendar(text: string, { nowMs, formatLocal }: MomentContext): ReadMoment {
  const [day = '', year, , month, date] = DAY.exec(text) ?? [];
  const [clock = '', hours = 0, minutes = 0, seconds = 0, fraction, half] =
    CLOCK.exec(text.slice(day.length)) ?? [];
  const zone = text.slice(day.length + clock.length).toUpperCase();
  const hour = half === undefined ? +hours : (+hours % 12) + (/p/i.test(half) ? 12 : 0);
  const clockMs = hour * HOUR_MS + +minutes * MINUTE_MS + +seconds * 1000 + fractionMs(fraction);
  if (clockMs > DAY_MS || +minutes > 59 || +seconds > 59 || (half && +hours > 12)) return INVALID;
  if (clock === '' && (day === '' || /\d/.test(zone))) return INVALID;
  const fixedMs = offsetOf(zone);
  if (zone !== '' && fixedMs === null) {
    if (!/^ [A-Z]{3,5}$/.test(zone)) return INVALID;
    const remedy = `write its offset instead, as in +08:00${formatLocal ? ', or omit it for local time' : ''}`;
    return refused(`the zone${zone} is ambiguous or unknown`, remedy);
  }
  if (fixedMs === null && formatLocal === undefined) {
    return refused('the time has no zone', 'add Z for UTC, or an offset as in +08:00');
  }
  const offsetAt = (ms: number): number => {
    const whole = Math.min(Math.max(ms - (ms % 1000), DAY_MS), MAX_MS - DAY_MS);
    return fixedMs ?? (parseTime(`${formatLocal!(whole)}Z`) ?? Number.NaN) - whole;
  };
  let dayMs: number;
  if (year !== undefined) {
    dayMs = Date.UTC(+year, Number(month) - 1, Number(date));
    // February 30 does not survive the way back.
    if (!new Date(dayMs).toISOString().startsWith(`${year}-${month}-${date}`)) return INVALID;
  } else if (nowMs === undefined) return INVALID;
  else
    dayMs = (Math.floor((nowMs + offsetAt(nowMs)) / DAY_MS) - Number(day === 'yesterday')) * DAY_MS;
  // When summer time ends, the first of two equal times is meant.
  const wallMs = dayMs + clockMs;
  const offsets = [offsetAt(wallMs - DAY_MS), offsetAt(wallMs + DAY_MS)];
  const moment = timeAt(
    wallMs - (offsets.find((it) => offsetAt(wallMs - it) === it) ?? offsets[0]!),
  );
  return moment.kind === 'time' && day === '' ? { ...moment, isTimeOfDay: true } : moment;
}

function offsetOf(zone: string): number | null {
  const [, sign, hours, minutes = 0] = OFFSET.exec(zone) ?? [];
  if (hours !== undefined)
    return (sign === '-' ? -1 : 1) * (+hours * HOUR_MS + +minutes * MINUTE_MS);
  const known = ZONES[zone.trim()];
  return known === undefined ? null : known * HOUR_MS;
}

function fractionMs(digits = ''): number {
  return Number(digits.padEnd(3, '0').slice(0, 3));
}

/** No log is older than 1970. */
function timeAt(ms: number): ReadMoment {
  return ms < MAX_MS ? { kind: 'time', ms: Math.max(ms, 0) } : INVALID;
}

function refused(why: string, remedy: string): ReadMoment {
  return { kind: 'refused', why, remedy };
}
