const COUNT = 'count';
const BYTES = 'bytes';
const COUNT_HARD_LIMIT = 'countHardLimit';
const BYTE_HARD_LIMIT = 'byteHardLimit';
/** Form of the numbers that Long.parseLong accepts. */
const INTEGER = /^[+-]?[0-9]+$/;
const MAX_LONG = '9223372036854775807';
const MIN_LONG = '-9223372036854775808';
/** Length of the data that is parsed, at each write below a quota. Four values take 130 bytes. */
const MAX_BYTES = 512;

/**
 * Content of the two nodes of a quota, limits and usage (StatsTrack):
 *
 *   count=<n>,bytes=<n>            and, if there are further keys, sorted,
 *   count=<n>,bytes=<n>=;<key>=<n>;<key>=<n>
 *
 * The `=` after bytes prevents servers before 3.5.8 from reading further. Missing values are −1.
 *
 * Servers refuse to write other texts, but older ones did not. So the parts that cannot be parsed
 * are ignored.
 *
 * deviates: the parts beyond MAX_BYTES are ignored, too.
 */
export class StatsTrack {
  readonly #values: Map<string, string> = new Map();

  /** Parses the data of the node; empty data and null are equal. */
  constructor(data: Uint8Array | null = null) {
    if (data === null) return;
    for (const pair of pairsOf(data)) if (pair !== null) this.#values.set(...pair);
  }

  /** Number of nodes, including the root of the quota. */
  get count(): number {
    return this.#get(COUNT);
  }

  set count(value: number) {
    this.#values.set(COUNT, String(value));
  }

  /** Bytes of data, without paths and Stats. */
  get bytes(): number {
    return this.#get(BYTES);
  }

  set bytes(value: number) {
    this.#values.set(BYTES, String(value));
  }

  get countHardLimit(): number {
    return this.#get(COUNT_HARD_LIMIT);
  }

  get byteHardLimit(): number {
    return this.#get(BYTE_HARD_LIMIT);
  }

  toString(): string {
    const further = [...this.#values.keys()].filter((key) => key !== COUNT && key !== BYTES).sort();
    const tail = further.map((key) => `;${key}=${this.#values.get(key)}`).join('');
    const head = `${COUNT}=${this.#text(COUNT)},${BYTES}=${this.#text(BYTES)}`;
    return tail === '' ? head : `${head}=${tail}`;
  }

  toBytes(): Buffer {
    return Buffer.from(this.toString(), 'utf8');
  }

  /** Exact below 2^53; a larger limit has no effect. */
  #get(key: string): number {
    return Number(this.#text(key));
  }

  #text(key: string): string {
    return this.#values.get(key) ?? '-1';
  }
}

/** Whether data may be written to a node of a quota (StatsTrack.isValidStatsData). */
export function isValidStatsData(data: Uint8Array | null): boolean {
  return data !== null && data.length <= MAX_BYTES && !pairsOf(data).includes(null);
}

type Pair = readonly [key: string, value: string];

/** Returns the pairs of a text; null for each that is malformed. */
function pairsOf(data: Uint8Array): (Pair | null)[] {
  const texts = Buffer.from(data.subarray(0, MAX_BYTES)).toString('utf8').split(/[,;]+/);
  if (data.length > MAX_BYTES) texts.pop();
  return withoutEmptyEnd(texts).map(toPair);
}

function toPair(text: string): Pair | null {
  const [key = '', value] = withoutEmptyEnd(text.split('='));
  if (key === '' || value === undefined) return null;
  if (value === '') return [key, '-1'];
  if (!INTEGER.test(value)) return null;
  const number = canonical(value);
  const bound = number.startsWith('-') ? MIN_LONG : MAX_LONG;
  const isLong = number.length === bound.length ? number <= bound : number.length < bound.length;
  return isLong ? [key, number] : null;
}

/** Java's `split` omits the empty parts at the end. */
function withoutEmptyEnd(parts: readonly string[]): readonly string[] {
  return parts.slice(0, parts.findLastIndex((part) => part !== '') + 1);
}

/** Returns the number as Java prints it: without plus sign and leading zeros. */
function canonical(digits: string): string {
  const sign = digits.startsWith('-') ? '-' : '';
  const magnitude = digits.replace(/^[+-]?0*/, '');
  return magnitude === '' ? '0' : sign + magnitude;
}
