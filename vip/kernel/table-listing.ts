/** What `nft list table` shows of a fence's table. */
export type TableListing = {
  /** Whether the table is switched off. */
  readonly isDormant: boolean;
  /** The text of each rule. */
  readonly rules: readonly string[];
  /** The elements of the sets `open4` and `open6`. */
  readonly open: readonly { readonly ip: string; readonly remainingMs: number }[];
};

const UNIT_MS: Readonly<Record<string, number>> = {
  d: 86_400_000,
  h: 3_600_000,
  m: 60_000,
  s: 1000,
  ms: 1,
};

/** Reads the reply to `list table`. An error reads as a table without rules. */
export function parseTableListing(text: string): TableListing {
  const blocks = [...text.matchAll(/^\t(chain|set) (\S+) \{\n(.*?)^\t\}/gms)];
  const rules = blocks
    .filter(([, kind]) => kind === 'chain')
    .flatMap(([, , , body = '']) => body.split('\n').map((line) => line.trim()))
    .filter((line) => line !== '' && !line.startsWith('type '));
  const open = blocks
    .filter(([, kind, name]) => kind === 'set' && (name === 'open4' || name === 'open6'))
    .flatMap(([, , , body = '']) => /elements = \{(.*?)\}/s.exec(body)?.[1]?.split(',') ?? [])
    .map((element) => {
      return { ip: element.trim().split(/\s/)[0]!, remainingMs: remainingMsOf(element) };
    });
  return { isDormant: /^\tflags .*dormant/m.test(text), rules, open };
}

function remainingMsOf(element: string): number {
  if (!element.includes(' timeout ')) return Number.POSITIVE_INFINITY;
  // In its last millisecond, an element is listed without `expires`.
  const [, time = ''] = / expires (\S+)/.exec(element) ?? [];
  const parts = [...time.matchAll(/(\d+)(ms|[dhms])/g)];
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit!]!, 0);
}
