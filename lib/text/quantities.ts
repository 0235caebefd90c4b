const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'] as const;

/** Formats a number of bytes for people, in powers of 1000: `512 B`, `4.1 kB`, `67 MB`. */
export function toBytesText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 999.5 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  const digits = unit === 0 || value >= 9.95 ? 0 : 1;
  return `${value.toFixed(digits)} ${UNITS[unit]}`;
}

/** Formats a count with separated thousands: `1,234,567`. */
export function toCountText(count: number): string {
  return String(count).replace(/\B(?=(?:\d{3})+$)/g, ',');
}

/** Returns a count with its unit: `1 znode`, `2 znodes`. */
export function toPlural(count: number, one: string, many: string = `${one}s`): string {
  return `${toCountText(count)} ${count === 1 ? one : many}`;
}
