import assert from 'node:assert';

/** Number of writes that a socket thread keeps. Each is one record, so they have up to 16 MiB. */
const SLOT_COUNT = 64;
/** Time after which they are forgotten, in ms. */
const KEEP_MS = 10_000;

/**
 * The main thread's index of the shared writes that a socket thread keeps, so that the reply of a
 * herd passes through the ring once. Both threads fill their slots in turn, in the order of the
 * records KEPT_DATA, and begin again after FORGET_DATA.
 */
export class KeptWriteIndex {
  readonly #onForget: () => void;
  /** The oldest first. */
  readonly #slots = new Map<string, number>();
  #count = 0;

  /** @param onForget must send FORGET_DATA */
  constructor(onForget: () => void) {
    this.#onForget = onForget;
  }

  slotOf(key: string): number | undefined {
    return this.#slots.get(key);
  }

  /** Called when KEPT_DATA was sent for a key without a slot. */
  add(key: string): void {
    if (this.#count === 0) setTimeout(() => this.#forget(), KEEP_MS).unref();
    if (this.#slots.size === SLOT_COUNT) this.#slots.delete(this.#slots.keys().next().value!);
    this.#slots.set(key, this.#count++ % SLOT_COUNT);
  }

  #forget(): void {
    this.#slots.clear();
    this.#count = 0;
    this.#onForget();
  }
}

/** The writes themselves, on the socket thread. Their bytes never change. */
export class KeptWrites {
  #slots: Buffer[] = [];
  #count = 0;

  add(bytes: Buffer): Buffer {
    this.#slots[this.#count++ % SLOT_COUNT] = bytes;
    return bytes;
  }

  at(slot: number): Buffer {
    const bytes = this.#slots[slot];
    assert(bytes !== undefined, 'the main thread repeats only writes that are kept');
    return bytes;
  }

  /** Returns the size of the writes that were kept. */
  forget(): number {
    const bytes = this.#slots.reduce((sum, { length }) => sum + length, 0);
    this.#slots = [];
    this.#count = 0;
    return bytes;
  }
}
