const COUNT = 'count';
const BYTES = 'bytes';
const COUNT_HARD_LIMIT = 'countHardLimit';
const BYTE_HARD_LIMIT = 'byteHardLimit';
/** Numbers that Long.parseLong accepts. */
const INTEGER = /^[+-]?[0-9]+$/;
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
 * deviates: Apache's server exits at a text that it cannot parse, although any client can write
 * one. Here the parts that cannot be parsed are ignored, and so are those beyond MAX_BYTES.
 */
export class StatsTrack {
  readonly #values: Map<string, string> = new Map();

  /** Parses the data of the node; empty data and null are equal. */
  constructor(data: Uint8Array | null = null) {
    if (data === null) return;
    const pairs = Buffer.from(data.subarray(0, MAX_BYTES)).toString('utf8').split(/[,;]+/);
    if (data.length > MAX_BYTES) pairs.pop();
    for (const pair of pairs) {
      const [key, value] = pair.split('=');
      if (key === undefined || key === '' || value === undefined) continue;
      if (value === '') this.#values.set(key, '-1');
      else if (INTEGER.test(value)) this.#values.set(key, canonical(value));
    }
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

/** Returns the number as Java prints it: without plus sign and leading zeros. */
function canonical(digits: string): string {
  const sign = digits.startsWith('-') ? '-' : '';
  const magnitude = digits.replace(/^[+-]?0*/, '');
  return magnitude === '' ? '0' : sign + magnitude;
}
