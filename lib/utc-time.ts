/**
 * Returns the Gregorian date of a day counted from 1 January 1970. Months count from 0, days from
 * 1.
 */
export function civilDate(days: number): {
  readonly year: number;
  readonly month: number;
  readonly day: number;
} {
  let year = 1970 + Math.floor(days / 365.2425);
  while (daysBefore(year) > days) year -= 1;
  while (daysBefore(year + 1) <= days) year += 1;
  let day = days - daysBefore(year);
  let month = 0;
  while (day >= daysIn(month, year)) {
    day -= daysIn(month, year);
    month += 1;
  }
  return { year, month, day: day + 1 };
}

/** Returns a time in ISO 8601: `2026-12-18T04:15:30.123Z`. */
export function isoUtcTime(msSince1970: number): string {
  const ms = Math.floor(msSince1970) % 1000;
  return compactUtcTime(msSince1970).replace(
    /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/,
    `$1-$2-$3T$4:$5:$6.${String(ms).padStart(3, '0')}Z`,
  );
}

/** Returns a time as file names have it: `20261218T041530Z`. */
export function compactUtcTime(msSince1970: number): string {
  const seconds = Math.floor(msSince1970 / 1000);
  const days = Math.floor(seconds / DAY_SECONDS);
  const secondOfDay = seconds - days * DAY_SECONDS;
  const { year, month, day } = civilDate(days);
  const date = [String(year).padStart(4, '0'), twoDigits(month + 1), twoDigits(day)];
  const time = [secondOfDay / 3600, (secondOfDay / 60) % 60, secondOfDay % 60];
  return `${date.join('')}T${time.map((part) => twoDigits(Math.floor(part))).join('')}Z`;
}

/** Parses the output of `compactUtcTime` into ms since 1970. Null if `text` is no such time. */
export function parseCompactUtcTime(text: string): number | null {
  const parts = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/.exec(text)?.slice(1).map(Number);
  if (parts === undefined) return null;
  const [year, month, day, hour, minute, second] = parts as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  if (month < 1 || month > 12) return null;
  let days = daysBefore(year) + day - 1;
  for (let earlier = 0; earlier < month - 1; earlier++) days += daysIn(earlier, year);
  return ((days * 24 + hour) * 3600 + minute * 60 + second) * 1000;
}

const DAY_SECONDS = 86_400;

function twoDigits(n: number): string {
  return `${n}`.padStart(2, '0');
}

/** Returns the days from 1 January 1970 to 1 January of `year`. */
function daysBefore(year: number): number {
  const past = year - 1;
  const leapDays = Math.floor(past / 4) - Math.floor(past / 100) + Math.floor(past / 400);
  return 365 * (year - 1970) + leapDays - 477;
}

function daysIn(month: number, year: number): number {
  if (month === 1) return (year % 4 === 0 && year % 100 !== 0) || year % 400 === 0 ? 29 : 28;
  return month === 3 || month === 5 || month === 8 || month === 10 ? 30 : 31;
}
