import assert from 'node:assert';
import { Fifo } from '../../../lib/fifo.ts';
import type { Chunk, OutputPool } from './output-pool.ts';

/** Output in its order. Each chunk is a user of its block. */
export class ChunkQueue {
  readonly #pool: OutputPool;
  readonly #chunks = new Fifo<Chunk>();
  #bytes = 0;

  constructor(pool: OutputPool) {
    this.#pool = pool;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Adds a chunk that is not empty, and takes over the use of its block. */
  push(chunk: Chunk): void {
    this.#chunks.push(chunk);
    this.#bytes += chunk.end - chunk.start;
  }

  /** Removes the first chunk, or its first `maxBytes`. The caller must release its block. */
  take(maxBytes: number): Chunk {
    const { first } = this.#chunks;
    assert(first !== undefined, 'only bytes that were written are taken');
    const { block, start, end } = first;
    if (end - start <= maxBytes) {
      this.#bytes -= end - start;
      this.#chunks.shift();
      return first;
    }
    this.#bytes -= maxBytes;
    first.start += maxBytes;
    this.#pool.retain(block);
    return { block, start, end: first.start };
  }

  /** @param isReusable false if a transport may still read the bytes */
  clear(isReusable: boolean = true): void {
    this.#bytes = 0;
    for (let chunk = this.#chunks.shift(); chunk !== undefined; chunk = this.#chunks.shift()) {
      chunk.block.isReusable &&= isReusable;
      this.#pool.release(chunk.block);
    }
  }
}
