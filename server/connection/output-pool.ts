import assert from 'node:assert';

/** Size of the buffers for short output. */
export const SLAB_BYTES: number = 16 << 10;
/** Memory that is kept for the next output: in slabs, and again in longer buffers. */
const MAX_FREE_BYTES = 16 << 20;
/** Bytes at the end of a reply that tell most replies apart: those of a Stat. */
const KEY_BYTES = 68;

/** A buffer with output. It counts once, however many connections send it. */
export class Block {
  readonly buffer: Buffer;
  /** Whether other output may overwrite it when it has no users. */
  isReusable: boolean;
  /** Like `key`, for the OutputPool alone. */
  userCount = 0;
  /** Key of the shared reply in it; null if it has none. */
  key: string | null = null;

  constructor(buffer: Buffer, isReusable: boolean = false) {
    this.buffer = buffer;
    this.isReusable = isReusable;
  }
}

/** The bytes `block.buffer[start, end)`. */
export type Chunk = { readonly block: Block; start: number; end: number };

export type OutputPoolPorts = {
  /** Called with the size of a block that gets its first user; negative when its last one ends. */
  readonly onUsed: (bytes: number) => void;
  /** Called with the size of a block that is left to the garbage collector. */
  readonly onGarbage: (bytes: number) => void;
};

/** Memory for the replies and watch events of all connections. */
export class OutputPool {
  readonly #ports: OutputPoolPorts;
  readonly #slabs: Block[] = [];
  /** Free blocks that are longer than a slab, the most recently used one last. */
  readonly #long: Block[] = [];
  #longBytes = 0;
  /** Bodies of the long replies that are not sent yet. */
  readonly #bodies = new Map<string, Chunk>();

  constructor(ports: OutputPoolPorts) {
    this.#ports = ports;
  }

  /** Returns a block of at least `bytes`, with any content, of which the caller is a user. */
  take(bytes: number): Block {
    const free = bytes <= SLAB_BYTES ? this.#slabs.pop() : this.#takeLong(bytes);
    const block = free ?? new Block(Buffer.allocUnsafeSlow(Math.max(bytes, SLAB_BYTES)), true);
    this.retain(block);
    return block;
  }

  /** Adds a user, who must call `release`. */
  retain(block: Block): void {
    if (block.userCount++ === 0) this.#ports.onUsed(block.buffer.length);
  }

  release(block: Block): void {
    assert(block.userCount > 0, 'only a user releases a block');
    if (--block.userCount > 0) return;
    const { length } = block.buffer;
    this.#ports.onUsed(-length);
    if (block.key !== null) {
      if (this.#bodies.get(block.key)?.block === block) this.#bodies.delete(block.key);
      block.key = null;
    }
    if (!block.isReusable || length > MAX_FREE_BYTES) {
      if (length > SLAB_BYTES) this.#ports.onGarbage(length);
    } else if (length > SLAB_BYTES) {
      this.#keepLong(block);
    } else if (this.#slabs.length < MAX_FREE_BYTES / SLAB_BYTES) {
      this.#slabs.push(block);
    }
  }

  /**
   * Returns an unsent reply whose body equals this one, and makes the caller a user of its block.
   * If there is none, returns null, and offers this body to later replies. The bytes are compared,
   * so no rule about versions or permissions can be wrong.
   */
  share(body: Chunk): Chunk | null {
    const { block, start, end } = body;
    const key = `${end - start} ${block.buffer.toString('latin1', end - KEY_BYTES, end)}`;
    const known = this.#bodies.get(key);
    if (known?.block.buffer.compare(block.buffer, start, end, known.start, known.end) === 0) {
      this.retain(known.block);
      return { ...known };
    }
    assert(block.key === null, 'a block has at most one shared reply');
    block.key = key;
    this.#bodies.set(key, { ...body });
    return null;
  }

  /** Drops the long blocks that have no user, and returns their size. */
  clear(): number {
    const bytes = this.#longBytes;
    this.#long.length = 0;
    this.#longBytes = 0;
    return bytes;
  }

  #takeLong(bytes: number): Block | undefined {
    const at = this.#long.findLastIndex(
      ({ buffer }) => buffer.length >= bytes && buffer.length <= 1.5 * bytes,
    );
    const block = at < 0 ? undefined : this.#long.splice(at, 1)[0];
    this.#longBytes -= block?.buffer.length ?? 0;
    return block;
  }

  #keepLong(block: Block): void {
    this.#long.push(block);
    this.#longBytes += block.buffer.length;
    while (this.#longBytes > MAX_FREE_BYTES) {
      const { length } = this.#long.shift()!.buffer;
      this.#longBytes -= length;
      this.#ports.onGarbage(length);
    }
  }
}
