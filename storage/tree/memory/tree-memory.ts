/** What a part of the memory of a tree contains. */
export const MemoryKind = {
  /** The blocks of an Arena. */
  BLOCKS: 0,
  /** Records of a ZnodeTable. */
  RECORDS: 1,
  /** Buckets of a PathIndex. */
  BUCKETS: 2,
} as const;

export type MemoryKind = (typeof MemoryKind)[keyof typeof MemoryKind];

/** A part that was added or replaced, or freed if `memory` is null. */
export type MemoryPart = {
  readonly kind: MemoryKind;
  /** Number of the part among those of its kind. */
  readonly index: number;
  readonly memory: SharedArrayBuffer | null;
  /** Size of the memory that the part had before. */
  readonly freedBytes: number;
  /** Number of changes up to this one; see `TreeMemory.version`. */
  readonly version: number;
};

/**
 * The memory of a tree.
 *
 * It is shared memory. Other threads can read it; see TreeSharing. And V8 does not count it when it
 * decides about the next garbage collection. If it did, a tree that grows would cause a major
 * collection every 7 MB or so, although the heap has hardly changed.
 */
export class TreeMemory {
  readonly #parts: (SharedArrayBuffer | null)[][] = [[], [], []];
  #onChange: ((part: MemoryPart) => void) | null = null;
  /** Number of parts that were ever added or freed. */
  version = 0;
  /** Size of all parts that were ever freed, in bytes. */
  freedBytes = 0;

  /** Adds or replaces a part, and returns it. */
  add(kind: MemoryKind, index: number, memory: SharedArrayBuffer): SharedArrayBuffer {
    this.#set(kind, index, memory);
    return memory;
  }

  free(kind: MemoryKind, index: number): void {
    this.#set(kind, index, null);
  }

  /** Calls `onChange` with later changes; null ends that. */
  watch(onChange: ((part: MemoryPart) => void) | null): void {
    this.#onChange = onChange;
  }

  /** All parts in use. */
  get parts(): MemoryPart[] {
    const { version } = this;
    return Object.values(MemoryKind).flatMap((kind) =>
      (this.#parts[kind] ?? []).flatMap((memory, index) =>
        memory === null ? [] : [{ kind, index, memory, freedBytes: 0, version }],
      ),
    );
  }

  #set(kind: MemoryKind, index: number, memory: SharedArrayBuffer | null): void {
    const freedBytes = this.#parts[kind]![index]?.byteLength ?? 0;
    this.freedBytes += freedBytes;
    this.#parts[kind]![index] = memory;
    this.version = (this.version + 1) | 0;
    this.#onChange?.({ kind, index, memory, freedBytes, version: this.version });
  }
}
