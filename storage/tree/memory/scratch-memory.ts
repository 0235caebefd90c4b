/// <reference lib="es2024.arraybuffer" />

/**
 * Large arrays for a short time. The memory of usual ones stays in the process after they were
 * collected, because the C library keeps it. That of a resizable buffer has pages of its own.
 */
export class ScratchMemory {
  readonly #memory: ArrayBuffer;
  readonly #length: number;

  /** Allocates `count` arrays of `length` int32s. */
  constructor(count: number, length: number) {
    const bytes = 4 * count * length;
    this.#memory = new ArrayBuffer(bytes, { maxByteLength: bytes });
    this.#length = length;
  }

  array(index: number): Int32Array {
    return new Int32Array(this.#memory, 4 * index * this.#length, this.#length);
  }

  /** Returns the memory to the system. The arrays are empty afterwards. */
  free(): void {
    this.#memory.resize(0);
  }
}
