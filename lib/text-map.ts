/**
 * Collections whose keys can be long, as paths and ACLs can. V8 hashes a string of more than 16,383
 * characters by its length alone, so a Map compares such a key with all others of that length.
 */
import { createHash } from 'node:crypto';

const MAX_HASHED_LENGTH = 16_383;

/** Returns a string that V8 hashes well, and that is equal only for equal texts without U+0000. */
function shortKey(text: string): string {
  if (text.length <= MAX_HASHED_LENGTH) return text;
  return `\0${createHash('sha256').update(text).digest('base64')}`;
}

export class TextMap<Value> {
  readonly #values = new Map<string, Value>();
  /** The texts that are not their own key. */
  #texts: Map<string, string> | undefined;

  get size(): number {
    return this.#values.size;
  }

  has(text: string): boolean {
    return this.size > 0 && this.#values.has(shortKey(text));
  }

  get(text: string): Value | undefined {
    return this.size > 0 ? this.#values.get(shortKey(text)) : undefined;
  }

  set(text: string, value: Value): this {
    const key = shortKey(text);
    this.#values.set(key, value);
    if (key !== text) this.#texts = (this.#texts ?? new Map()).set(key, text);
    return this;
  }

  delete(text: string): boolean {
    if (this.size === 0) return false;
    const key = shortKey(text);
    this.#texts?.delete(key);
    return this.#values.delete(key);
  }

  clear(): void {
    this.#values.clear();
    this.#texts?.clear();
  }

  *keys(): Generator<string> {
    for (const key of this.#values.keys()) yield this.#texts?.get(key) ?? key;
  }

  values(): Iterable<Value> {
    return this.#values.values();
  }

  *[Symbol.iterator](): Generator<[string, Value]> {
    for (const [key, value] of this.#values) yield [this.#texts?.get(key) ?? key, value];
  }
}

/** `keys` yields its texts. */
export class TextSet extends TextMap<true> {
  constructor(texts: Iterable<string> = []) {
    super();
    for (const text of texts) this.add(text);
  }

  add(text: string): this {
    return this.set(text, true);
  }
}
