import assert from 'node:assert';

/** Sizes of the buffers for short output. Thousands of connections can each have a frame. */
const SMALL_BYTES = 1 << 10;
export const SLAB_BYTES: number = 16 << 10;
/** Memory that is kept for the next output, in buffers that are longer than a slab. */
const MAX_FREE_BYTES = 16 << 20;
/** The same as a number of small buffers, and again of slabs. */
const MAX_FREE_COUNT = 1024;

/** A buffer with output. It counts once, however many connections send it. */
export class Block {
  readonly buffer: Buffer;
  /** Whether other output may overwrite it when it has no users. */
  isReusable: boolean;
  /** Like `key`, for the OutputPool alone. */
  userCount = 0;
  /** Key of the shared reply in it; null if it has none. */
  key: string | null = null;
  /** Identifies its content from when a second reply uses it; 0 before. */
  sharedId = 0;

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
  readonly #small: Block[] = [];
  readonly #slabs: Block[] = [];
  /** Free blocks that are longer than a slab, the most recently used one last. */
  readonly #long: Block[] = [];
  #longBytes = 0;
  /** Bodies of long replies by their key, until their block is overwritten or dropped. */
  readonly #bodies = new Map<string, Chunk>();
  #lastSharedId = 0;

  constructor(ports: OutputPoolPorts) {
    this.#ports = ports;
  }

  /** Returns a block of at least `bytes`, with any content, of which the caller is a user. */
  take(bytes: number): Block {
    const size = bytes <= SMALL_BYTES ? SMALL_BYTES : Math.max(bytes, SLAB_BYTES);
    const free = size > SLAB_BYTES ? this.#takeLong(size) : this.#freeOf(size).pop();
    const block = free ?? new Block(Buffer.allocUnsafeSlow(size), true);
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
    if (!block.isReusable || length > MAX_FREE_BYTES) {
      this.#forget(block);
      if (length > SLAB_BYTES) this.#ports.onGarbage(length);
    } else if (length > SLAB_BYTES) {
      this.#keepLong(block);
    } else if (this.#freeOf(length).length < MAX_FREE_COUNT) {
      this.#freeOf(length).push(block);
    }
  }

  /** Offers the body of a reply to those with the same key. No more is written to its block. */
  offer(key: string, body: Chunk): void {
    assert(body.block.key === null && !this.#bodies.has(key), 'a body is offered once');
    body.block.key = key;
    this.#bodies.set(key, body);
  }

  /** Returns the body with this key, of whose block the caller becomes a user; else null. */
  find(key: string): Chunk | null {
    const body = this.#bodies.get(key);
    if (body === undefined) return null;
    if (body.block.userCount === 0) this.#removeLong(this.#long.lastIndexOf(body.block));
    this.retain(body.block);
    body.block.sharedId ||= ++this.#lastSharedId;
    return { ...body };
  }

  /** Drops the long blocks that have no user, and returns their size. */
  clear(): number {
    const bytes = this.#longBytes;
    while (this.#long.length > 0) this.#forget(this.#removeLong(0));
    return bytes;
  }

  #freeOf(size: number): Block[] {
    return size === SMALL_BYTES ? this.#small : this.#slabs;
  }

  #takeLong(bytes: number): Block | undefined {
    const at = this.#long.findLastIndex(
      ({ buffer }) => buffer.length >= bytes && buffer.length <= 1.5 * bytes,
    );
    if (at < 0) return undefined;
    const block = this.#removeLong(at);
    this.#forget(block);
    return block;
  }

  #keepLong(block: Block): void {
    this.#long.push(block);
    this.#longBytes += block.buffer.length;
    while (this.#longBytes > MAX_FREE_BYTES) {
      const oldest = this.#removeLong(0);
      this.#forget(oldest);
      this.#ports.onGarbage(oldest.buffer.length);
    }
  }

  #removeLong(at: number): Block {
    assert(at >= 0, 'a long block without users is in the pool');
    const block = this.#long.splice(at, 1)[0]!;
    this.#longBytes -= block.buffer.length;
    return block;
  }

  #forget(block: Block): void {
    if (block.key !== null) this.#bodies.delete(block.key);
    block.key = null;
    block.sharedId = 0;
  }
}
