/** Java's abbreviations of populous zones that are not the initials of their English names. */
const ABBREVIATIONS: Readonly<Record<string, string>> = {
  'Coordinated Universal': 'UTC',
  'Central European': 'CET',
  'Eastern European': 'EET',
  'Western European': 'WET',
  Moscow: 'MSK',
  Türkiye: 'TRT',
  Turkey: 'TRT',
  Alaska: 'AKST',
  'Alaska Daylight': 'AKDT',
  'Hawaii-Aleutian': 'HST',
  'Mexican Pacific': 'MST',
  Brasilia: 'BRT',
  Amazon: 'AMT',
  Argentina: 'ART',
  Chile: 'CLT',
  'Chile Summer': 'CLST',
  Colombia: 'COT',
  Peru: 'PET',
  Uruguay: 'UYT',
  Venezuela: 'VET',
  Iran: 'IRST',
  Pakistan: 'PKT',
  Bangladesh: 'BDT',
  Nepal: 'NPT',
  Indochina: 'ICT',
  'Western Indonesia': 'WIB',
  'Central Indonesia': 'WITA',
  'Eastern Indonesia': 'WIT',
  Malaysia: 'MYT',
  Singapore: 'SGT',
  'Hong Kong': 'HKT',
  Macao: 'CST',
  Taiwan: 'CST',
  Taipei: 'CST',
};

/** Returns a function that formats a time as `java.util.Date`: `Sun Mar 01 13:00:00 CET 2026`. */
export function javaDateFormat(timeZone?: string): (ms: number) => string {
  let format: Intl.DateTimeFormat | undefined;
  return (ms) => {
    if (Number.isNaN(new Date(ms).getTime())) return String(ms);
    // Loading the names of the zones takes as long as a short command.
    format ??= new Intl.DateTimeFormat('en-US', {
      ...({ weekday: 'short', month: 'short', day: '2-digit', year: 'numeric' } as const),
      ...({ hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' } as const),
      timeZoneName: 'long',
      timeZone,
    });
    const { weekday, month, day, hour, minute, second, year, timeZoneName } = Object.fromEntries(
      format.formatToParts(ms).map(({ type, value }) => [type, value]),
    );
    const zone = abbreviate(timeZoneName ?? 'UTC');
    return `${weekday} ${month} ${day} ${hour}:${minute}:${second} ${zone} ${year}`;
  };
}

function abbreviate(name: string): string {
  if (/^GMT[+-]00:00$/.test(name)) return 'UTC';
  const known = ABBREVIATIONS[name.replace(/( Standard)? Time$/, '')];
  return known ?? (name.includes(' ') ? name.replace(/[^A-Z]/g, '') : name);
}
