/** Returns a time in ISO 8601: `2026-12-18T04:15:30.123Z`. An invalid time remains a number. */
export function isoUtcTime(msSince1970: number): string {
  const date = new Date(msSince1970);
  return Number.isNaN(date.getTime()) ? String(msSince1970) : date.toISOString();
}

/** Returns a time as file names have it: `20261218T041530Z`. */
export function compactUtcTime(msSince1970: number): string {
  return isoUtcTime(msSince1970).replace(/[-:]|\.\d+/g, '');
}

/** Parses the output of `compactUtcTime` into ms since 1970. Null if `text` is no such time. */
export function parseCompactUtcTime(text: string): number | null {
  const parts = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/.exec(text) ?? [];
  const [, year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = parts.map(Number);
  if (month < 1 || month > 12) return null;
  // `Date.UTC` would take the years up to 99 for those from 1900.
  const dayMs = new Date(0).setUTCFullYear(year, month - 1, day);
  return dayMs + (hour * 3600 + minute * 60 + second) * 1000;
}
