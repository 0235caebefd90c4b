/** Reads a file of big-endian numbers and counted strings from the front. */
export class ByteCursor {
  #rest: Buffer;
  readonly #truncated: () => Error;

  /** @param truncated creates the error for a value that goes beyond the end */
  constructor(bytes: Buffer, truncated: () => Error) {
    this.#rest = bytes;
    this.#truncated = truncated;
  }

  get remaining(): number {
    return this.#rest.length;
  }

  take(count: number): Buffer {
    if (count > this.#rest.length) throw this.#truncated();
    const taken = this.#rest.subarray(0, count);
    this.#rest = this.#rest.subarray(count);
    return taken;
  }

  uint32(): number {
    return this.take(4).readUInt32BE();
  }

  /** Takes a length of 16 bits, and as many bytes. */
  counted16(): Buffer {
    return this.take(this.take(2).readUInt16BE());
  }

  /** Takes a length of 32 bits, and as many bytes. */
  counted32(): Buffer {
    return this.take(this.uint32());
  }
}
