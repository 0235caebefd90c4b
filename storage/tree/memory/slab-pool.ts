/**
 * Empty slabs that arenas pass on to each other. V8 does not count shared memory, so slabs that
 * were only dropped would stay in the process while new ones are allocated.
 */
export class SlabPool {
  #slabs: SharedArrayBuffer[] = [];

  put(slab: SharedArrayBuffer): void {
    this.#slabs.push(slab);
  }

  /** Returns a slab with arbitrary content; undefined if there is none. */
  take(): SharedArrayBuffer | undefined {
    return this.#slabs.pop();
  }

  /** Leaves all slabs to the garbage collector, and returns their size in bytes. */
  release(): number {
    const bytes = this.#slabs.reduce((sum, slab) => sum + slab.byteLength, 0);
    this.#slabs = [];
    return bytes;
  }
}
